/* Makes the definition that puts a group's directories on a mirror (docs/how-to/mirror.md). Pure.
 * All results are in the arena, and borrow from the arguments.
 *
 *     GROUP-mirror  a set, and in it the Mirror of the same name
 *     GROUP         GROUP-primary <- GROUP-disk <- a bind mount GROUP-NAME for each directory
 *                                               <- the group's other resources, except addresses
 *
 * A function that can fail returns null, or the cause and the remedy. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_MIRROR_H
#define HOLDFAST_CLIENTS_DEFINITION_MIRROR_H

#include "base/value.h"
#include "resources/schema/given_mirror.h"

struct mirror_request {
    const char *group;
    const char *name;            /* The name of the set, and of the Mirror in it. */
    struct value directories;    /* A map from the names of the copies to the paths. */
    struct mirror_disk disks[2]; /* The caller may replace the paths by stable ones. */
    struct value settings;       /* A map of further properties of the Mirror. */
    bool binds;                  /* Each copy is mounted over its directory. */
    const char *seed_node;       /* The caller sets it before it asks for a definition. */
};

/* Read the words that follow the group on the command line: [NAME=]DIRECTORY, NODE:DISK and
 * PROP=VALUE. */
const char *mirror_parse_request(struct arena *a, const char *group, const char *const words[],
                                 unsigned count, struct mirror_request *ret);
/* Return whether `path` is in one of the request's directories. */
bool mirror_request_covers(const struct mirror_request *q, const char *path);

/* The functions below take the export of the whole cluster as `cluster`. */

/* Get the table of the Mirror that an earlier run has created; nil if there is none. */
struct value mirror_find_existing(const struct mirror_request *q, const struct value *cluster);
/* Get the properties of a new Mirror, with a Port and a Minor that no other mirror has. */
struct value mirror_make_properties(struct arena *a, const struct mirror_request *q,
                                    const struct value *cluster);

struct mirror_definition {
    struct value stopped; /* The present group, but offline; nil if it does not exist. */
    /* The stopped group and the mirror's set, for a dry run. The group lacks its new resources,
     * because a running group would refuse the promotion. */
    struct value trial;
    struct value online; /* The set, and the group with its new resources, both online. */
    bool adds_storage;   /* The group lacks one of the resources for the storage. */
    bool changes_group;  /* The group lacks a resource or a dependency, and so must stop. */
};

const char *mirror_make_definition(struct arena *a, const struct mirror_request *q,
                                   const struct value *cluster, struct mirror_definition *ret);

#endif
