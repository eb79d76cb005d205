/* Parses the properties of a "Mirror", as far as that needs no machine. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_MIRROR_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_MIRROR_H

#include "resources/schema/types.h"

/* The directory at the top of a mirror's file system into which the seed is copied. */
#define MIRROR_DATA_DIRECTORY "data"

struct mirror_disk {
    const char *node, *path;
};

/* Parse an item of Disks, NODE:/PATH, into the arena. Both members are null if it is none. */
struct mirror_disk given_parse_mirror_disk(const char *text, struct arena *a);

/* Validate an item of Disks, an item of Seed, and the properties together. Each returns an error,
 * or null. */
const char *given_check_mirror_disk(const char *text, struct arena *a);
const char *given_check_mirror_seed(const char *text, struct arena *a);
const char *given_check_mirror(const struct type *t, const struct value *properties,
                               struct arena *a);

#endif
