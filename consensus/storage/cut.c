#include "consensus/storage/cut.h"

#include <assert.h>

#include "base/invariant.h"
#include "consensus/storage/segments.h"

/* If two calls of cut_look() are further apart, this process stood still. */
enum { LOOK_MS_MAX = 100 };

void cut_init(struct cut *c)
{
    c->held_tail = &c->held;
}

static void go(struct cut_call *call)
{
    call->gone = true; /* Set it first: go() may free the call. */
    call->go(call, false);
}

static bool has_turn(const struct cut *c, const struct cut_call *call)
{
    bool writes = call->bytes > 0;

    return !c->paused && c->index == 0 && (!call->cuts || c->taking == 0) &&
           (!writes || c->writing < CUT_WRITING_BYTES) && (!c->unclosed || !(writes || call->cuts));
}

static bool may_go(const struct cut *c, const struct cut_call *call)
{
    return has_turn(c, call) && !(call->removes && c->needs_check);
}

void cut_do(struct cut *c, struct cut_call *call)
{
    assert(!call->gone && call->go != NULL);
    if (c->held == NULL && may_go(c, call)) {
        go(call);
        return;
    }
    call->next = NULL;
    *c->held_tail = call;
    c->held_tail = &call->next;
}

static struct cut_call *take(struct cut *c)
{
    struct cut_call *call = c->held;

    c->held = call->next;
    if (c->held == NULL)
        c->held_tail = &c->held;
    return call;
}

void cut_begin(struct cut *c, uint64_t index)
{
    assert(c->index == 0 && index > 0);
    INVARIANT(c->taking == 0);
    c->index = index;
    c->looked_ms = c->waited_ms = 0;
}

void cut_hold_until_closed(struct cut *c)
{
    if (c->index == 0 && !c->unclosed)
        c->looked_ms = c->waited_ms = 0;
    c->unclosed = true;
}

/* Count the time in which nothing else was under way. */
static void count(struct cut *c, uint64_t now_ms)
{
    uint64_t ms = c->looked_ms != 0 ? now_ms - c->looked_ms : 0;

    c->looked_ms = now_ms;
    if (c->flying == 0)
        c->waited_ms += ms < LOOK_MS_MAX ? ms : LOOK_MS_MAX;
}

static enum cut_state look_for_unclosed(struct cut *c, uint64_t now_ms)
{
    count(c, now_ms);
    c->unclosed = !segments_are_closed(c->dir);
    if (!c->unclosed)
        return CUT_NONE;
    return c->waited_ms < CUT_PATIENCE_MS ? CUT_UNDER_WAY : CUT_UNCLOSED;
}

enum cut_state cut_look(struct cut *c, uint64_t now_ms)
{
    if (c->index == 0)
        return c->unclosed ? look_for_unclosed(c, now_ms) : CUT_NONE;
    count(c, now_ms);
    if (c->flying > 0 || (c->dir != NULL && !segments_end_before(c->dir, c->index)))
        return c->waited_ms < CUT_PATIENCE_MS ? CUT_UNDER_WAY : CUT_FAILED;
    return c->dir == NULL || segments_sync(c->dir) ? CUT_DONE : CUT_FAILED;
}

void cut_end(struct cut *c)
{
    assert(c->index != 0);
    INVARIANT(c->flying == 0);
    c->index = 0;
    c->looked_ms = c->waited_ms = 0; /* Waiting for unclosed segments has its own time limit. */
}

void cut_go_on(struct cut *c)
{
    while (c->held != NULL && may_go(c, c->held))
        go(take(c));
}

bool cut_awaits_check(const struct cut *c, bool whole)
{
    return c->held != NULL && has_turn(c, c->held) && (whole || !c->held->cuts);
}

void cut_go_on_checked(struct cut *c, bool whole)
{
    while (cut_awaits_check(c, whole))
        go(take(c));
}

void cut_cancel(struct cut *c)
{
    while (c->held != NULL) {
        struct cut_call *call = take(c);
        call->go(call, true);
    }
}
