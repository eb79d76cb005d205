/* The messages that wait for one peer, and the callbacks that libraft waits for.
 *
 * The entries and the snapshot of a message are not copied: libraft keeps them until its callback.
 * A message without either needs nothing of libraft's, and is answered at once.
 *
 * Invariant: each request is answered exactly once, and never from inside libraft's send(). A
 * message that cannot be kept is lost, which raft allows for. Pure; loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_SEND_QUEUE_H
#define HOLDFAST_CONSENSUS_TRANSPORT_SEND_QUEUE_H

#include <raft.h>
#include <stdint.h>

#include "base/bytes.h"

/* libraft's send requests whose callbacks are due. A zeroed struct is an empty list. */
struct completions {
    struct bytes due;
};

void completions_add(struct completions *r, struct raft_io_send *req); /* NULL is fine. */
/* Run the callbacks of libraft's finished send requests. libraft ignores the send status. */
void completions_run(struct completions *r);
void completions_release(struct completions *r);

enum {
    SEND_QUEUE_MESSAGES_MAX = 4096, /* Four times the limit of unacknowledged Raft entries. */
    SEND_QUEUE_KEPT_MAX = 3,        /* See send_queue_drop_stale(). */
};

struct queued_message {
    struct raft_message message; /* Its server_address is NULL. */
    struct raft_io_send *req;    /* libraft's send request; NULL: already completed. */
    uint64_t put_ms;
    struct queued_message *next;
};

/* One peer's unsent Raft messages. To initialize, zero the struct and set `completions`. */
struct send_queue {
    struct completions *completions;
    struct queued_message *first, *last;
    unsigned count;
    bool has_snapshot; /* A queue keeps at most one snapshot. */
};

void send_queue_put(struct send_queue *o, const struct raft_message *m, struct raft_io_send *req,
                    uint64_t now_ms);
/* Take out the oldest message; false if there is none. The caller must complete `ret->req`. */
bool send_queue_take(struct send_queue *o, struct queued_message *ret);
/* Drop the messages queued for an unreachable peer, or libraft could never free their entries (see
 * send_queue.c). Keep the newest SEND_QUEUE_KEPT_MAX other messages queued after `since_ms`, so
 * that a peer that is just starting gets a pending vote request at once. */
void send_queue_drop_stale(struct send_queue *o, uint64_t since_ms);

#endif
