/* Stores the desired state of a group: one setting for the group and one for each resource. A
 * cancelled call undoes its changes, so each resource keeps its former setting until the call is
 * over. Restoring or settling a set also covers its members and their copies. */
#ifndef HOLDFAST_GROUPMGR_RULES_WANTED_STATE_H
#define HOLDFAST_GROUPMGR_RULES_WANTED_STATE_H

#include "groupmgr/state/record.h"

/* Set the desired state of `r`: 1 Online, 0 Offline, -1 follow the group's setting. The former
 * setting is saved until the API call finishes, so that a cancel can restore it. */
void desired_set(struct cluster *c, struct resource_record *r, int persistent);
/* Set the group's desired state to Online, and clear its resources' own settings. If `cmd` is from
 * `cluster start`, skip the resources that a user took offline after `cluster stop`. */
void desired_set_online(struct cluster *c, struct group_record *g, const struct command *cmd);
void desired_set_offline(struct cluster *c, struct group_record *g);
/* Return whether to refuse the online command `cmd` for `g` or its resource `r`: it comes from
 * `cluster start`, but a user took the object offline after `cluster stop` (cluster_stop.h). */
bool online_is_overruled_by_offline(struct cluster *c, struct group_record *g,
                                    struct resource_record *r, const struct command *cmd);
/* Restore the desired states that the client's cancelled operation `op` has changed. */
void desired_restore(struct cluster *c, struct group_record *g, const struct operation *op);
/* Keep the current desired state of the member `g` even if an API call for its set is undone. */
void desired_exempt_from_undo(struct cluster *c, struct group_record *g);
/* Forget the saved desired states, because the API call can no longer be undone. */
void desired_commit(struct cluster *c, struct group_record *g);

#endif
