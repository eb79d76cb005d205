/* Encodes the candidate nodes of placement decisions in a snapshot. Each group has one candidate
 * per node. With many groups they would be most of the snapshot, so they are packed. */
#ifndef HOLDFAST_GROUPMGR_STATE_CANDIDATES_H
#define HOLDFAST_GROUPMGR_STATE_CANDIDATES_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

void candidates_write(struct field_writer *w, const struct candidate *candidates, unsigned count);
/* Read the field "candidates"; returns how many there are. The caller frees *ret, which is NULL if
 * the field is missing. */
unsigned candidates_read(struct field_reader *r, struct candidate **ret);

#endif
