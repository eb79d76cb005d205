/* Stores the desired state of a group: one setting for the group and one for each resource. A
 * cancelled call undoes its changes, so each resource keeps its former setting until the call is
 * over. Restoring or settling a set also covers its members and their copies. */
#ifndef HOLDFAST_GROUPMGR_RULES_WANTED_STATE_H
#define HOLDFAST_GROUPMGR_RULES_WANTED_STATE_H

#include "groupmgr/state/record.h"

/* Set the desired state of `r`: 1 Online, 0 Offline, -1 follow the group's setting. The former
 * setting is kept until the call is over. */
void desired_set(struct cluster *c, struct resource_record *r, int persistent);
/* Set the desired state of the group, and drop the settings of its resources. The online `cmd` of
 * `cluster start` skips the resources that are kept offline. */
void desired_set_online(struct cluster *c, struct group_record *g, const struct command *cmd);
void desired_set_offline(struct cluster *c, struct group_record *g);
/* Return whether `cmd`, an online of `g` or of its resource `r`, comes from `cluster start` and
 * must be refused because it would undo a later offline (cluster_stop.h). */
bool online_is_overruled_by_offline(struct cluster *c, struct group_record *g,
                                    struct resource_record *r, const struct command *cmd);
/* Restore the desired states that the client's cancelled operation `op` has changed. */
void desired_restore(struct cluster *c, struct group_record *g, const struct operation *op);
/* Keep the current desired state of the member `g` even if an API call for its set is undone. */
void desired_exempt_from_undo(struct cluster *c, struct group_record *g);
/* Forget the saved desired states, because the API call can no longer be undone. */
void desired_commit(struct cluster *c, struct group_record *g);

#endif
