/* The events of a cluster, and the changes of its registry, over a connection that outlives the
 * node that it talks to.
 *
 * Invariant: the stream hands out the events in the cluster's order, each once. Where it cannot,
 * it first says STREAM_GAP. That holds because events have gapless numbers that all nodes agree on:
 * the stream asks each new node for what follows the last number, and checks every number. Changes
 * of the registry have numbers too, but no node keeps them, so a reconnection may give
 * STREAM_REGISTRY_GAP.
 *
 * A node that is frozen or cut off sends nothing, just as a quiet cluster does. So after a silence,
 * the stream makes a read that needs a quorum, and leaves the node if that fails.
 *
 * One thread, except for stream_stop(). */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_STREAM_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_STREAM_H

#include "clients/clusapi/call_encode.h"
#include "clients/clusapi/object.h"

enum stream_item {
    STREAM_EVENT,    /* One cluster event. */
    STREAM_REGISTRY, /* The changes of one registry write. */
    STREAM_GAP,
    STREAM_REGISTRY_GAP,
    STREAM_RECONNECTED,
    STREAM_UNAVAILABLE, /* No node was reachable within the call timeout. The stream goes on. */
    STREAM_STOPPED,
};

struct stream;

/* Open a stream of the cluster's future events. `s` must outlive the stream. Returns
 * RPC_S_PROCNUM_OUT_OF_RANGE if the node's release does not number its events. */
[[nodiscard]] uint32_t stream_open(struct session *s, struct stream **ret);
void stream_free(struct stream *s); /* NULL is fine. */
/* Make stream_next() return STREAM_STOPPED, now or soon. Any thread. */
void stream_stop(struct stream *s);

/* Wait for the stream's next item. *ret is allocated in the arena, which must be empty. */
enum stream_item stream_next(struct stream *s, struct arena *a, const struct value **ret);
/* Get the number of the last event that was handed out or skipped. */
uint64_t stream_position(const struct stream *s);
void stream_skip_events_up_to(struct stream *s, uint64_t number);

/* The API call that gets the newest event, whose number newest_event_number_in_reply() extracts. */
#define STREAM_NEWEST_CALL \
    ((struct call){.method = "events.list", .fields = TREE_OF(TREE_PAIR("limit", tree_uint(1)))})
uint64_t newest_event_number_in_reply(const struct value *answer);

#endif
