/* Maintains the flags `kept_offline` of groupmgr/cluster_stop.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_CLUSTER_STOP_H
#define HOLDFAST_GROUPMGR_STATE_CLUSTER_STOP_H

#include "groupmgr/cluster_stop.h"
#include "groupmgr/state/record.h"

/* Note that the present command takes `r` offline. Call this before the desired state changes. */
void cluster_stop_note_offline(struct cluster *c, struct resource_record *r);
/* Let the new resource `r` stay offline with its group, if that is kept offline as a whole. */
void cluster_stop_note_created(struct cluster *c, struct resource_record *r);
/* Return whether `set` must get no member before `cluster start`. A set that was stopped member by
 * member is still desired online, so a new member would start at once. */
bool cluster_stop_holds_new_members(const struct cluster *c, const struct group *set);
/* Flag what was taken offline below KEPT_OFFLINE_LEVEL. Call this before that level is entered. */
void cluster_stop_migrate(struct cluster *c);
/* Get ONLINE_AFTER_CLUSTER_STOP, or 0 at a level that lacks this flag. */
uint32_t cluster_stop_online_flag(const struct cluster *c);
/* Return whether `cmd`, an online, belongs to `cluster start`. */
bool command_follows_cluster_stop(const struct cluster *c, const struct command *cmd);
/* Return whether an online of `cluster start` has left `r` Offline: it is kept offline, or needs
 * one that is. */
bool resource_is_left_offline(const struct resource *r);
/* Refuse an online of `cluster start` for the object `name`. */
uint32_t refuse_kept_offline(struct reply *reply, const char *name);

#endif
