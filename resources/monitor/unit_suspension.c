/* Suspends and resumes one resource, as suspension.c decides for its group. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/monitor/unit_private.h"

struct monitor_suspension unit_suspension_settings(const struct unit *u)
{
    return unit_is_live(u) ? u->life->suspension : (struct monitor_suspension){0};
}

void unit_set_suspension(struct unit *u, const struct monitor_suspension *terms)
{
    if (u->waiting != NULL)
        life_set_suspension(u->waiting, terms);
    if (!unit_is_live(u))
        return;
    life_set_suspension(u->life, terms);
    u->env->changed(u, u->env->data);
}

const char *unit_why_not_suspendable(const struct unit *u)
{
    const struct life *l = u->life;

    if (u->state != MONITOR_ONLINE || l->suspension.limit_ms == 0)
        return NULL;
    if (l->self_fencing)
        return "the node's watchdog guards it";
    if (u->copy.promoted && !l->context.type->suspends_promoted)
        return "it is promoted";
    if (l->unsuspendable != NULL)
        return l->unsuspendable;
    if (l->ops->suspendability == NULL)
        return NULL;
    return why_rating_forbids_suspension(l->ops->suspendability(u->handler),
                                         l->suspension.requested);
}

bool unit_is_suspended(const struct unit *u)
{
    return u->suspension.phase == PHASE_FROZEN || u->suspension.phase == PHASE_RESUMING;
}

bool unit_stays_suspended(const struct unit *u)
{
    return unit_is_suspended(u) && u->suspension.allowed_ms != 0;
}

/* Never suspend a resource whose stop instructions were sent in advance: a client expects that
 * stop. */
bool unit_can_suspend(const struct unit *u)
{
    if (unit_suspension_settings(u).limit_ms == 0)
        return false;
    return unit_is_suspended(u) ||
           (u->state == MONITOR_ONLINE && !u->life->is_instructed && u->copy.running == COPY_IDLE &&
            unit_why_not_suspendable(u) == NULL);
}

bool unit_resumes_first(const struct unit *u)
{
    return u->suspension.phase != PHASE_RUNNING && u->life->context.type->resumes_first;
}

bool unit_runs_without_lease(const struct unit *u)
{
    return u->suspension.allowed_ms == GUARDIAN_CONTINUES && u->life->suspension.continues;
}

/* A resource that already runs without a lease keeps that right, so that it can stop gracefully. */
static bool may_run_without_lease(const struct unit *u)
{
    return unit_runs_without_lease(u) ||
           (u->life->suspension.continues && u->state == MONITOR_ONLINE &&
            u->suspension.phase == PHASE_RUNNING && !u->life->self_fencing);
}

void unit_allow_suspension(struct unit *u, bool allowed)
{
    uint32_t limit_ms = may_run_without_lease(u) ? GUARDIAN_CONTINUES
                        : allowed                ? u->life->suspension.limit_ms
                                                 : 0;

    if (limit_ms == u->suspension.allowed_ms)
        return;
    if (u->life->ops->allow_suspension != NULL)
        u->life->ops->allow_suspension(u->handler, limit_ms);
    u->suspension.allowed_ms = limit_ms;
    if (limit_ms == GUARDIAN_CONTINUES)
        u->env->changed(u, u->env->data);
}

bool unit_adopt_surviving_run(struct unit *u, const struct life *life)
{
    if (u->state != MONITOR_ONLINE || !unit_runs_without_lease(u) || !life_is_like(life, u->life))
        return false;
    log_info("resource", "%s: kept running without a lease, and is adopted", u->name);
    u->operation = u->life->operation = life->operation;
    u->code = 0; /* Forget the code of a refused stop. */
    u->state_lost = false;
    u->env->changed(u, u->env->data);
    return true;
}

void unit_suspend(struct unit *u, uint64_t late_ms)
{
    struct unit_suspension *s = &u->suspension;

    if (s->phase == PHASE_FROZEN)
        return;
    if (s->phase == PHASE_RUNNING) {
        s->since_ms = clock_boot_ms() - MIN(late_ms, clock_boot_ms());
        s->is_news = true;
    }
    s->phase = PHASE_FROZEN;
    u->life->context.suspended = true;
    u->life->ops->suspend(u->handler);
    unit_stop_timers(u);
    unit_abort_controls(u);
    if (u->copy.promotion != NULL && u->copy.promotion->check == CHECK_PROBE) {
        unit_reset_checks(u->copy.promotion); /* The freeze killed the promotion's check, too. */
        unit_plan_checks(u->copy.promotion);
    }
}

static void log_transition(struct unit *u, enum log_level level, const char *what, uint32_t ms)
{
    const struct log_about about = {u->group, u->name, u->env->node, u->operation};

    log_write_about(level, "resource", &about, "%s: %s %" PRIu32 " ms", u->name, what, ms);
    u->env->changed(u, u->env->data);
}

void unit_report_suspension(struct unit *u)
{
    if (!u->suspension.is_news || !unit_is_suspended(u))
        return;
    u->suspension.is_news = false;
    log_transition(u, LOG_WARN_, "suspended; it is killed unless the lease is renewed within",
                   u->life->suspension.limit_ms);
}

void unit_resume(struct unit *u)
{
    if (u->suspension.phase != PHASE_FROZEN)
        return;
    u->suspension.phase = PHASE_RESUMING;
    u->life->ops->resume(u->handler);
}

static void on_resumed(struct unit *u)
{
    struct unit_suspension *s = &u->suspension;

    s->phase = PHASE_RUNNING;
    s->lasted_ms = (uint32_t)MIN(clock_boot_ms() - s->since_ms + 1, UINT32_MAX);
    u->life->context.suspended = false;
    log_transition(u, LOG_INFO_, "resumed after", s->lasted_ms);
    if (u->state == MONITOR_ONLINE) {
        unit_plan_checks(u);
        unit_start_next_copy_action(u);
        return;
    }
    unit_arm_timeout(u);
    unit_request_stop(u);
}

static char *format_not_resumed_message(const char *why)
{
    return xasprintf("lease expired; the resource was not resumed: %s", why);
}

void unit_fail_suspended(struct unit *u, const char *why)
{
    char *text = format_not_resumed_message(why);

    unit_end(u, MONITOR_FAILED, ERROR_CLUSTER_NODE_DOWN, text);
    free(text);
}

void unit_kill_suspended(struct unit *u, uint64_t now_ms, const char *why)
{
    if (u->suspension.phase == PHASE_RUNNING || u->expired || u->hard_ms != 0)
        return;
    char *text = unit_is_suspended(u) ? format_not_resumed_message(why) : xstrdup(u->end_text);

    unit_expire(u, now_ms, ERROR_CLUSTER_NODE_DOWN, text);
    free(text);
}

void unit_on_suspension_event(enum suspension_news news, const char *text, void *data)
{
    struct unit *u = data;

    if (u->state == MONITOR_TERMINATING) {
        if (news == SUSPENSION_ABANDONED && !u->terminated) /* Give up the graceful stop. */
            unit_kill_overdue(u);
        return;
    }
    if (news == SUSPENSION_ABANDONED) {
        u->suspension.phase = PHASE_KILLED;
        unit_fail_suspended(u, text);
    } else if (news == SUSPENSION_RESUMED) {
        if (u->suspension.phase == PHASE_RESUMING)
            on_resumed(u);
    } else if (news == SUSPENSION_RATED) {
        u->env->changed(u, u->env->data);
    } else if (u->suspension.phase == PHASE_RESUMING ||
               (u->suspension.phase == PHASE_RUNNING && u->state == MONITOR_ONLINE)) {
        unit_suspend(u, 0);
        u->env->changed(u, u->env->data);
    }
}
