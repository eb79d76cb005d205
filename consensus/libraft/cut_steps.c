/* The blocking steps of a truncation of the Raft log (a "cut", see cut.h).
 *
 * A thread runs the steps, because the loop renews the lease. Their order on the disk is:
 *
 * 1. The acknowledged index is lowered, and the truncation is recorded.
 * 2. raft_uv truncates the log.
 * 3. The directory shows the truncation and is synced, and the record is cleared.
 *
 * Invariant: nothing new is written to the log from before step 1 until after step 3, since cut.h
 * holds all calls. Earlier writes may still finish, but log_ends_at() keeps them from raising the
 * acknowledged index beyond the truncation point. */
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"

enum { POLL_PAUSE_MS = 5, SLOW_DISK_MS = 1000 };

struct cut_step {
    uv_work_t work;
    struct guard *guard;
    struct cut cut; /* The worker thread's copy of the log truncation's state. */
    enum cut_state state;
    uint32_t code;
    void (*recorded)(void *data); /* Called to start the truncation. NULL: poll for its end. */
    void *data;
};

static void record_truncation(struct cut_step *s)
{
    s->code = acked_lower(s->guard->acked, s->cut.index - 1);
    if (s->code == 0)
        s->code = acked_set_cut(s->guard->acked, s->cut.index);
}

static void poll_truncation(struct cut_step *s)
{
    s->state = cut_look(&s->cut, clock_boot_ms());
    if (s->state == CUT_DONE)
        s->code = acked_set_cut(s->guard->acked, 0);
    if (s->state != CUT_UNDER_WAY || s->guard->loop == NULL)
        return;
    nanosleep(&(struct timespec){.tv_nsec = POLL_PAUSE_MS * 1000000L}, NULL);
    /* Keep a slow disk from timing out the log truncation: block on a redundant write until the
     * disk responds. cut_look() counts only a little of one long wait toward the timeout. */
    if (s->cut.waited_ms >= SLOW_DISK_MS)
        (void)acked_set_cut(s->guard->acked, s->cut.index);
}

static void run_truncation_step(uv_work_t *work)
{
    struct cut_step *s = work->data;

    if (s->recorded != NULL)
        record_truncation(s);
    else
        poll_truncation(s);
}

static void finish_truncation_step(const struct cut_step *s)
{
    struct guard *g = s->guard;

    if (s->code != 0)
        guard_die(g, "recording a Raft log truncation", RAFT_IOERR);
    if (s->state == CUT_FAILED)
        guard_die(g, "truncating the Raft log to match the leader's", RAFT_IOERR);
    INVARIANT(s->recorded == NULL || acked_index(g->acked) < g->cut.index);
    g->cut.looked_ms = s->cut.looked_ms;
    g->cut.waited_ms = s->cut.waited_ms;
    if (s->recorded != NULL)
        s->recorded(s->data);
    if (s->state == CUT_DONE) {
        g->stored_last = g->cut.index - 1;
        cut_end(&g->cut);
    }
}

static void on_truncation_step_done(uv_work_t *work, int)
{
    struct guard *g = ((struct cut_step *)work->data)->guard;
    struct cut_step step = *g->cut_step;

    free(g->cut_step);
    g->cut_step = NULL;
    finish_truncation_step(&step);
    guard_go_on_closing(g);
}

static void start_truncation_step(struct guard *g, void (*recorded)(void *data), void *data)
{
    struct cut_step step = {.guard = g, .cut = g->cut, .recorded = recorded, .data = data};

    INVARIANT(g->cut_step == NULL && g->cut.index != 0);
    if (g->loop == NULL) {
        step.work.data = &step;
        run_truncation_step(&step.work);
        finish_truncation_step(&step);
        return;
    }
    g->cut_step = xmalloc(sizeof step);
    *g->cut_step = step;
    g->cut_step->work.data = g->cut_step;
    if (uv_queue_work(g->loop, &g->cut_step->work, run_truncation_step, on_truncation_step_done) !=
        0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

void guard_begin_truncation(struct guard *g, uint64_t index, void (*recorded)(void *data),
                            void *data)
{
    cut_begin(&g->cut, index);
    start_truncation_step(g, recorded, data);
}

void guard_poll_truncation(struct guard *g)
{
    if (g->cut_step == NULL && g->cut.flying == 0)
        start_truncation_step(g, NULL, NULL);
}
