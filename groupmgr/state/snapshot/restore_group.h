/* Reads the groups and resources of a snapshot. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESTORE_GROUP_H
#define HOLDFAST_GROUPMGR_STATE_RESTORE_GROUP_H

#include "groupmgr/state/record.h"

bool group_read(struct cluster *c, const struct value *v);
bool resource_read(struct cluster *c, const struct value *v);
/* Read a resource's dependencies. Call this only after all resources have been read. */
bool providers_read(struct cluster *c, const struct value *v);

#endif
