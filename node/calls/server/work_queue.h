/* Lets calls of one kind use two threads of libuv's pool at most; the others wait in a queue. The
 * same pool writes the log. If callers could fill it, nothing would be committed, and leases would
 * expire. A zeroed struct is empty. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_WORK_QUEUE_H
#define HOLDFAST_NODE_CALLS_SERVER_WORK_QUEUE_H

#include <uv.h>

struct rpc_request;
struct queued_work;

struct work_queue {
    struct queued_work *waiting;
    unsigned running;
};

/* Do what uv_queue_work() does. If the connection of `request` (may be NULL) closes before the work
 * begins, `run` is skipped, and `done` gets UV_ECANCELED. */
void work_queue_add(struct work_queue *q, uv_loop_t *loop, const struct rpc_request *request,
                    uv_work_t *work, uv_work_cb run, uv_after_work_cb done);

#endif
