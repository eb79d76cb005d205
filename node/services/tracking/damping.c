#include "node/services/tracking/damping.h"

#include <sys/param.h>

static bool is_confirmed(const struct damping *d, enum track_result single,
                         const struct damping_situation *s)
{
    if (single != TRACK_PASSES)
        return !s->runs_here || d->streak >= s->settings->failures;
    return !d->has_result || (d->streak >= s->settings->passes &&
                              (!s->another_node_passes || s->now_ms - d->streak_ms >= d->hold_ms));
}

/* The first failure after a stable time costs no hold. */
static void lengthen_hold(struct damping *d, uint64_t now_ms)
{
    if (d->result_ms == 0 || now_ms - d->result_ms >= DAMPING_STABLE_MS)
        d->hold_ms = 0;
    else
        d->hold_ms = MIN(MAX(2 * d->hold_ms, DAMPING_HOLD_MS_MIN), DAMPING_HOLD_MS_MAX);
}

bool damping_add(struct damping *d, enum track_result single, const struct damping_situation *s)
{
    bool passed = single == TRACK_PASSES;

    if (d->streak == 0 || passed != d->last_passed) {
        d->streak = 0;
        d->streak_ms = s->now_ms;
    }
    d->last_passed = passed;
    d->streak += d->streak < UINT32_MAX;
    if ((d->has_result && d->result == single) || !is_confirmed(d, single, s))
        return false;
    if (d->has_result && d->result == TRACK_PASSES)
        lengthen_hold(d, s->now_ms);
    d->result_ms = d->has_result ? s->now_ms : 0;
    d->has_result = true;
    d->result = single;
    return true;
}
