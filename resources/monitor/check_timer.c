#include "resources/monitor/check_timer.h"

#include <stdlib.h>

#include "base/memory.h"

#define uthash_malloc(size) xmalloc(size)
#include <uthash.h>
#include <utlist.h>

/* The steps to which an interval is rounded. They divide a second, so that the checks wake the
 * process together with its other work (net/housekeeping.h). */
enum { LONG_STEP_MS = 250, SHORT_STEP_MS = 50, STEPS_PER_INTERVAL_MIN = 20 };

/* A batch fires in slices. The checks of one slice that answer at once then end before the next
 * begins, so their time limits do not fill libuv's heap, and their memory is still in the cache. */
enum { SLICE_TIMERS_MAX = 16 };

/* The timers that are due at one time. A batch is in the table from its first timer until it fires
 * or has none left. */
struct check_batch {
    uv_timer_t handle;
    struct check_timers *all;
    uint64_t due_ms;
    struct check_timer *timers;
    bool is_firing;
    UT_hash_handle hh;
};

static void on_batch_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void on_batch_due(uv_timer_t *handle)
{
    struct check_batch *batch = handle->data;

    /* A callback may start a timer without a delay. That must not join this batch, or the batch
     * might never end. */
    if (!batch->is_firing)
        HASH_DEL(batch->all->batches, batch);
    batch->is_firing = true;
    for (unsigned fired = 0; fired < SLICE_TIMERS_MAX && batch->timers != NULL; fired++) {
        struct check_timer *t = batch->timers;

        check_timer_stop(t);
        t->due(t->data);
    }
    if (batch->timers != NULL)
        uv_timer_start(&batch->handle, on_batch_due, 0, 0);
    else
        uv_close((uv_handle_t *)&batch->handle, on_batch_closed);
}

static struct check_batch *find_or_add_batch(struct check_timers *all, uint64_t due_ms)
{
    struct check_batch *batch;

    HASH_FIND(hh, all->batches, &due_ms, sizeof due_ms, batch);
    if (batch != NULL)
        return batch;
    batch = xcalloc(1, sizeof *batch);
    batch->all = all;
    batch->due_ms = due_ms;
    uv_timer_init(all->loop, &batch->handle);
    batch->handle.data = batch;
    uv_timer_start(&batch->handle, on_batch_due, due_ms - uv_now(all->loop), 0);
    HASH_ADD(hh, all->batches, due_ms, sizeof batch->due_ms, batch);
    return batch;
}

void check_timer_start(struct check_timer *t, void (*due)(void *data), uint64_t ms)
{
    check_timer_stop(t);
    t->due = due;
    t->batch = find_or_add_batch(t->all, uv_now(t->all->loop) + ms);
    DL_APPEND(t->batch->timers, t);
}

void check_timer_start_rounded(struct check_timer *t, void (*due)(void *data), uint64_t ms)
{
    uint64_t step_ms_max = ms / STEPS_PER_INTERVAL_MIN;
    uint64_t step_ms = step_ms_max >= LONG_STEP_MS    ? LONG_STEP_MS
                       : step_ms_max >= SHORT_STEP_MS ? SHORT_STEP_MS
                                                      : 1;

    check_timer_start(t, due, ms - (uv_now(t->all->loop) + ms) % step_ms);
}

void check_timer_stop(struct check_timer *t)
{
    struct check_batch *batch = t->batch;

    if (batch == NULL)
        return;
    DL_DELETE(batch->timers, t);
    t->batch = NULL;
    if (batch->timers != NULL || batch->is_firing)
        return;
    HASH_DEL(batch->all->batches, batch);
    uv_close((uv_handle_t *)&batch->handle, on_batch_closed);
}
