/* When the settings of an object were changed last: its `changed_index`, by which editors avoid
 * lost updates (commands/condition.h). Below CHANGED_LEVEL these functions do nothing.
 *
 * Each accepted command that sets something counts, even if the values stay equal. Where a group
 * runs, its DefaultOwner, states, pauses and maintenance do not count.
 *
 * Invariant: no object of a name ever has the same `changed_index` with other settings. An object
 * that is created again has the index of its creation. A recovered cluster uses the indices of lost
 * commands again, so the epoch is a part of the number: index_in_epoch(). */
#ifndef HOLDFAST_GROUPMGR_STATE_CHANGED_H
#define HOLDFAST_GROUPMGR_STATE_CHANGED_H

#include "groupmgr/state/record.h"

/* Note that the present command changes the settings. Those of the cluster include fence devices
 * and networks; those of a group include its resources'. */
void cluster_settings_changed(struct cluster *c);
void node_settings_changed(struct cluster *c, struct node_record *n);
void group_settings_changed(struct cluster *c, struct group_record *g);
void resource_settings_changed(struct cluster *c, struct resource_record *r);
/* Note a change of all settings: when counting begins, and when a recovery may have undone any. */
void all_settings_changed(struct cluster *c);

/* Note that the name of a group is free again, since no object is left to record that. */
void group_name_freed(struct cluster *c);
/* Note a change of the desired state of `g`, or of a resource of it. */
void desired_state_changed(struct cluster *c, struct group_record *g);

/* Read one of these indices from a snapshot, after the cluster's index, level and epoch. */
struct field_reader;
uint64_t changed_index_read(const struct cluster *c, struct field_reader *r, const char *key);

#endif
