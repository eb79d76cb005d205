/* The author of a command: its coding, and copies of it. author_permissions.c says what an author
 * may do. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_AUTHOR_H
#define HOLDFAST_GROUPMGR_STATE_AUTHOR_H

#include "groupmgr/state/fields.h"

/* Write the field "author", unless `who` is the cluster. A web user has three more fields. */
void author_write(struct field_writer *w, const struct author *who);
/* Read the field "author". The result points into the reader's tree and into `a`. */
void author_read(struct field_reader *r, struct arena *a, struct author *ret);

/* Return whether `who` is within the limits of access.h, and its texts can be shown. */
bool author_is_valid(const struct author *who);
/* Get a copy that owns its texts and groups, for author_release(). */
struct author author_copy(const struct author *who);
void author_release(struct author *who);

#endif
