/* The values of the attribute outdated-RESOURCE, by which a DRBD replica *marks* its peer as
 * lacking acknowledged writes. A marked replica is never promoted, and cannot mark another one. */
#ifndef HOLDFAST_RESOURCES_DRBD_MARKS_H
#define HOLDFAST_RESOURCES_DRBD_MARKS_H

#include "base/value.h"

enum drbd_mark {
    MARK_NONE,
    MARK_BEHIND,   /* The peer has all acknowledged writes. A resync ends the mark. */
    MARK_DIVERGED, /* The peer was promoted by force, and may lack writes that this replica has. */
    MARK_BY_HAND,  /* An operator has set the attribute. */
};

/* Make a value for MARK_BEHIND or MARK_DIVERGED that differs from all earlier ones. A removal names
 * the value that it removes, so one that arrives late cannot undo a newer mark. `index` is that of
 * the writer's view of the cluster. */
const char *drbd_format_mark(enum drbd_mark mark, const char *writer, uint64_t index,
                             struct arena *a);
enum drbd_mark drbd_parse_mark(const char *value); /* "" gives MARK_NONE. */

#endif
