/* Deduplicates the resource control requests that this daemon sends to its monitor process. A
 * client repeats a call whose answer it has not got; the repetition gets the first answer, and does
 * not reach the handler.
 *
 * A client has one call at a time, so only its newest is kept.
 *
 * Invariant: a call that may have reached a handler is known for CONTROL_DEDUP_MS after its
 * answer, twice as long as clients repeat it. If there is no space, new clients are refused; no
 * call is forgotten early. Only its output may be, and a repetition then gets an error.
 *
 * No I/O and no clock. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_CONTROL_DEDUP_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_CONTROL_DEDUP_H

#include "resources/schema/control.h"

enum {
    CONTROL_DEDUP_MS = 60000,
    CONTROL_DEDUP_CLIENTS_MAX = 16384,
    CONTROL_DEDUP_BYTES_MAX = 16 << 20, /* Limit for all cached outputs together. */
    CONTROL_DEDUP_WAITERS_MAX = 4,      /* Retries of one call that wait for its answer. */
};

struct control_record;

/* A zeroed struct is an empty cache. */
struct control_dedup {
    struct control_record *by_client;
    struct control_record *answered;    /* Oldest answer first. */
    struct control_record *with_output; /* Oldest answer first. */
    size_t output_bytes;
};

struct control_caller {
    uint64_t client, seq; /* The client's id, never 0, and the number of its call. */
    control_done done;
    void *data;
};

/* If the client has sent this call or a later one before, handle the retry and return true. `done`
 * is then called once, perhaps from inside this call. */
bool control_dedup_handle_retry(struct control_dedup *m, const struct control_caller *caller,
                                uint64_t now_ms);
/* Record a new control request (control_dedup_handle_retry() has returned false). `done` is called
 * once: by control_dedup_finish(), or at once with a refusal, and then the result is NULL. */
struct control_record *control_dedup_begin(struct control_dedup *m,
                                           const struct control_caller *caller);
/* Answer the call and all its retries. A refusal is not cached: the next retry is a new attempt. */
void control_dedup_finish(struct control_dedup *m, struct control_record *r,
                          const struct control_answer *answer, uint64_t now_ms);
/* Free the cache. All calls must have finished. */
void control_dedup_release(struct control_dedup *m);

#endif
