/* Records the effect of a dry run on each group: where the group was, and a digest of its changes.
 * Pure; any thread. */
#ifndef HOLDFAST_NODE_STATUS_FORECAST_GROUP_CHANGES_H
#define HOLDFAST_NODE_STATUS_FORECAST_GROUP_CHANGES_H

#include "groupmgr/groupmgr.h"

struct group_change {
    uint64_t id;
    uint32_t owner;              /* The group's node before the dry run. */
    enum group_state state;      /* The group's state before the dry run. */
    uint64_t changes;            /* Hash of the changes of the group and its resources; 0: none. */
    uint64_t changes_alone;      /* The same hash for a dry run without the caller's steps. */
    bool ends_maintenance;       /* A resource leaves maintenance as a side effect. */
    bool interrupts_maintenance; /* A resource stops, and stays in maintenance. */
    bool needs_fencing;          /* The owner was lost, and the failover needs fencing. */
};

struct group_changes {
    struct group_change *all; /* An owned array, sorted by group id. */
    size_t count;
};

void group_changes_init(struct group_changes *t, const struct cluster *c);
void group_changes_release(struct group_changes *t);
/* Get the dry run's record of the group `id`; NULL: the dry run has created the group. */
struct group_change *group_changes_find(const struct group_changes *t, uint64_t id);
void group_changes_add_event(const struct group_changes *t, const struct cluster *c,
                             const struct event *e);

#endif
