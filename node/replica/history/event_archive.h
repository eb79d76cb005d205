/* Keeps copies of the newest events, many more than the replicated state does, in this node's
 * memory. Pure. One thread. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_EVENT_ARCHIVE_H
#define HOLDFAST_NODE_REPLICA_HISTORY_EVENT_ARCHIVE_H

#include "base/value.h"
#include "groupmgr/state/events.h"

/* The oldest events are dropped, a block at a time, when either limit is exceeded. */
enum { ARCHIVE_EVENTS_MAX = 32768, ARCHIVE_BYTES_MAX = 8 << 20, ARCHIVE_BLOCK_EVENTS = 256 };

/* A zeroed struct is an empty archive. */
struct archive {
    struct archive_block *blocks[ARCHIVE_EVENTS_MAX / ARCHIVE_BLOCK_EVENTS]; /* A ring; owned. */
    /* Index in `blocks` of the block with the oldest events. */
    unsigned oldest;
    uint64_t first; /* Sequence number of the oldest event, as in cluster_event_total(). */
    unsigned count;
    size_t bytes;
};

/* Archive a copy of the event `e`. Event numbers must have no gaps: if `number` is not the next
 * one, all earlier events are dropped. */
void archive_add(struct archive *a, const struct event *e, uint64_t number);
/* Get an event, valid until the next archive_add(); NULL: it is not kept. */
const struct event *archive_get_event(const struct archive *a, uint64_t number);
void archive_release(struct archive *a);

void event_copy(const struct event *e, struct arena *a, struct event *ret);

#endif
