/* Parses and checks the properties of a "Mirror", without looking at disks or files. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_MIRROR_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_MIRROR_H

#include "resources/schema/types.h"

/* The directory at the top of a mirror's file system into which the seed is copied. */
#define MIRROR_DATA_DIRECTORY "data"
/* `holdfast mirror create` mounts a group's mirror below this directory. */
#define MIRROR_MOUNT_PARENT "/srv/holdfast"

/* Attribute names begin with these prefixes; resources/types/mirror/cluster.h lists them all. */
#define RECORD_PREFIX "mirror-"
#define DISCARD_PREFIX "discard-"

/* The driver begins its findings with these texts when it rehearses a first start.
 * `holdfast mirror create` tells the findings apart by them. */
#define MIRROR_FOUND_DISK "the disk is "
#define MIRROR_FOUND_FILES "there are files in "
#define MIRROR_FOUND_WRITER "a process writes to the data: "

struct mirror_disk {
    const char *node, *path;
};

/* Parse an item of Disks, NODE:/PATH, into the arena. Both members are null if it is invalid. */
struct mirror_disk given_parse_mirror_disk(const char *text, struct arena *a);

/* Validate an item of Disks, an item of Seed, and the properties together. Each returns an error,
 * or null. */
const char *given_check_mirror_disk(const char *text, struct arena *a);
const char *given_check_mirror_seed(const char *text, struct arena *a);
const char *given_check_mirror(const struct type *t, const struct value *properties,
                               struct arena *a);

#endif
