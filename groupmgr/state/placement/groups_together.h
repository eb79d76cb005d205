/* The groups that start on one node together, and the directories that they mount. Pure. */
#ifndef HOLDFAST_GROUPMGR_STATE_PLACEMENT_GROUPS_TOGETHER_H
#define HOLDFAST_GROUPMGR_STATE_PLACEMENT_GROUPS_TOGETHER_H

#include "groupmgr/state/objects.h"

enum { GROUPS_TOGETHER_MAX = 32 };

/* A group, and the groups that run on the same node because it needs them, directly or not. */
struct groups_together {
    const struct group *items[GROUPS_TOGETHER_MAX];
    unsigned count;
};

struct groups_together find_groups_together(const struct group *g);
/* Get the directory at which `r` mounts a file system; NULL: it mounts none. */
const char *resource_mount_point(const struct resource *r);

#endif
