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
/* Store a copy of `text` in `*field`. If `text` is NULL, store "" and return false. */
bool replace_string_field(char **field, const char *text);
void read_change_reason(struct field_reader *r, const char *key, struct why *ret);
/* Read an array of at most `max` numbers; returns how many. The caller frees *ret. */
unsigned numbers_read(struct field_reader *r, const char *key, unsigned max, uint32_t **ret);
void numbers_write(struct field_writer *w, const char *key, const uint32_t *numbers,
                   unsigned count);

#endif
