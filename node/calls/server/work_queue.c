#include "node/calls/server/work_queue.h"

#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "net/rpc/rpc.h"

enum { RUNNING_MAX = 2 };

struct queued_work {
    uv_work_t own;
    struct work_queue *queue;
    uv_loop_t *loop;
    const struct rpc_request *request;
    uv_work_t *work;
    uv_work_cb run;
    uv_after_work_cb done;
    struct queued_work *prev, *next;
};

static void start_queued_work(struct work_queue *q);

static void run_work_in_thread(uv_work_t *own)
{
    const struct queued_work *w = own->data;

    w->run(w->work);
}

static void on_queued_work_done(uv_work_t *own, int status)
{
    struct queued_work *w = own->data;
    struct work_queue *q = w->queue;

    w->done(w->work, status);
    free(w);
    q->running--;
    start_queued_work(q);
}

static void start_queued_work(struct work_queue *q)
{
    while (q->waiting != NULL && q->running < RUNNING_MAX) {
        struct queued_work *w = q->waiting;

        DL_DELETE(q->waiting, w);
        if (w->request != NULL && rpc_request_conn(w->request) == NULL) {
            w->done(w->work, UV_ECANCELED);
            free(w);
            continue;
        }
        q->running++;
        if (uv_queue_work(w->loop, &w->own, run_work_in_thread, on_queued_work_done) != 0)
            abort(); /* uv_queue_work() fails only without a function to call. */
    }
}

void work_queue_add(struct work_queue *q, uv_loop_t *loop, const struct rpc_request *request,
                    uv_work_t *work, uv_work_cb run, uv_after_work_cb done)
{
    struct queued_work *w = xmalloc(sizeof *w);

    *w = (struct queued_work){
        .queue = q, .loop = loop, .request = request, .work = work, .run = run, .done = done};
    w->own.data = w;
    DL_APPEND(q->waiting, w);
    start_queued_work(q);
}
