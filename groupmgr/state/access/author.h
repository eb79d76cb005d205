/* Encodes, decodes and copies the author (the caller's identity) of a command. author_permissions.c
 * says what an author may do. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_AUTHOR_H
#define HOLDFAST_GROUPMGR_STATE_AUTHOR_H

#include "groupmgr/state/fields.h"

/* Write the caller identity `who` as the field "author"; omit it for the cluster's own commands. */
void author_write(struct field_writer *w, const struct author *who);
/* Read the field "author". The result points into the reader's tree and into the arena `a`. */
void author_read(struct field_reader *r, struct arena *a, struct author *ret);

/* Return whether the caller identity `who` is within the limits of access.h and printable. */
bool author_is_valid(const struct author *who);
/* Get a deep copy of the caller identity `who`; free it with author_release(). */
struct author author_copy(const struct author *who);
void author_release(struct author *who);

#endif
