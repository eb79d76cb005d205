/* Events: each change of a state records an event, and clients read the events. struct event_log in
 * record.h says how they are kept. */
#ifndef HOLDFAST_GROUPMGR_STATE_EVENT_H
#define HOLDFAST_GROUPMGR_STATE_EVENT_H

#include "groupmgr/state/record.h"

/* Record an event. `text` and `candidates` (may be NULL) are copied; `name` is borrowed from the
 * object. The author of the current command, if there is one, replaces `by`. */
void event_record(struct cluster *c, const struct event *e);
/* Record an event of the cluster as a whole. `text` may be NULL. */
void cluster_note(struct cluster *c, enum cause cause, const char *text);
/* Reserve memory for the events of one command, `count` at most. Call this whenever that maximum
 * grows. */
void events_reserve(struct event_log *log, unsigned count);
/* Free the name of an object that is deleted or renamed. The name is kept until no event uses
 * it. */
void event_name_free(struct event_log *log, char *name);
void events_archive_latest(struct event_log *log);
void events_release(struct event_log *log);
/* Get event number `n`, counted over all events ever recorded. The event must not have been dropped
 * yet. */
const struct event *event_by_number(const struct event_log *log, uint64_t n);

#endif
