/* The alive checks of an online resource: the cheap check runs often, the is-alive check seldom. If
 * the cheap check fails, the is-alive check runs at once. If that fails, it is repeated at short
 * intervals, until it passes or has failed CheckFailures times. A handler that is certain of a
 * failure reports HANDLER_FAILED instead of answering the check. */
#include <inttypes.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/log/log.h"
#include "resources/monitor/unit_private.h"

static bool has_is_alive(const struct unit *u)
{
    const struct handler_ops *ops = u->life->ops;

    return ops->is_alive != NULL && (ops->has_is_alive == NULL || ops->has_is_alive(u->handler));
}

void unit_begin_check(struct unit *u, enum unit_check check)
{
    u->check = check;
    u->check_waits = unit_runs_control(u) || u->copy.running != COPY_IDLE;
    if (u->check_waits)
        return;
    unit_arm_limit(u);
    if (check == CHECK_LOOKS_ALIVE)
        u->life->ops->looks_alive(u->handler);
    else
        u->life->ops->is_alive(u->handler);
}

static void unit_on_looks_alive(void *data)
{
    struct unit *u = data;

    if (u->check == CHECK_NONE)
        unit_begin_check(u, CHECK_LOOKS_ALIVE);
}

static void unit_on_is_alive(void *data)
{
    struct unit *u = data;

    if (u->check == CHECK_NONE)
        unit_begin_check(u, CHECK_IS_ALIVE);
    else /* The cheap check is under way; this one is next. */
        loop_timer_start(&u->is_alive, unit_on_is_alive, 1, 0);
}

static uint32_t looks_alive_ms(const struct unit *u)
{
    const struct unit *other = u->copy.promotion != NULL ? u->copy.promotion : u;

    return MIN(u->life->looks_alive_ms, other->life->looks_alive_ms);
}

void unit_check_within(struct unit *u, uint32_t ms)
{
    if (loop_timer_is_pending(&u->looks_alive))
        loop_timer_start(&u->looks_alive, unit_on_looks_alive, MIN(ms, looks_alive_ms(u)), 0);
}

/* Set the time of the next checks. The interval counts from the end of the last check, so that slow
 * checks do not pile up. */
void unit_plan_checks(struct unit *u)
{
    const struct life *l = u->life;

    if (u->unwatched)
        return;
    if (l->ops->looks_alive != NULL && !loop_timer_is_pending(&u->looks_alive))
        loop_timer_start(&u->looks_alive, unit_on_looks_alive, looks_alive_ms(u), 0);
    if (has_is_alive(u) && !loop_timer_is_pending(&u->is_alive))
        loop_timer_start(&u->is_alive, unit_on_is_alive, l->is_alive_ms, 0);
}

/* A handler runs one check at a time. So a check that has begun goes on until the handler answers,
 * but without a time limit. */
void unit_pause_checks(struct unit *u)
{
    u->unwatched = u->life->context.unwatched = true;
    u->life->failed_checks = 0;
    loop_timer_stop(&u->looks_alive);
    loop_timer_stop(&u->is_alive);
    if (u->check != CHECK_NONE)
        uv_timer_stop(&u->limit);
}

void unit_resume_checks(struct unit *u)
{
    u->unwatched = u->life->context.unwatched = false;
    if (u->check != CHECK_NONE && !u->check_waits)
        unit_arm_limit(u);
    u->probing = has_is_alive(u) || u->life->ops->looks_alive != NULL;
    if (has_is_alive(u))
        loop_timer_start(&u->is_alive, unit_on_is_alive, 0, 0);
    else if (u->probing)
        loop_timer_start(&u->looks_alive, unit_on_looks_alive, 0, 0);
    unit_plan_checks(u);
}

/* Count a failed check, and plan the next one. Returns false if the resource has to fail. */
static bool plan_recheck(struct unit *u, const char *text)
{
    struct life *l = u->life;
    const struct handler_context *c = &l->context;

    if (!has_is_alive(u) || type_find_property(c->type, "CheckFailures") == NULL)
        return false;
    uint32_t limit = type_get_dword(c->type, c->properties, "CheckFailures");
    uint32_t pause_ms = type_get_dword(c->type, c->properties, "RecheckInterval");
    if (++l->failed_checks >= limit)
        return false;
    log_warn("resource", "%s: health check failure %" PRIu32 " of %" PRIu32 ", checking again: %s",
             u->name, l->failed_checks, limit, text);
    /* A failing cheap check would shorten the pause, and a passing one proves nothing. */
    loop_timer_stop(&u->looks_alive);
    loop_timer_start(&u->is_alive, unit_on_is_alive, MIN(pause_ms, l->is_alive_ms), 0);
    return true;
}

void unit_on_alive(bool alive, const char *text, void *data)
{
    struct unit *u = data;
    enum unit_check answered = u->check;

    if (u->state != MONITOR_ONLINE || answered == CHECK_NONE)
        return;
    u->check = CHECK_NONE;
    uv_timer_stop(&u->limit);
    unit_follow_role(u);
    if (alive || u->unwatched) {
        if (u->life->failed_checks > 0)
            log_info("resource", "%s: the health check passes again", u->name);
        u->life->failed_checks = 0;
        if (u->probing && (answered == CHECK_IS_ALIVE || !has_is_alive(u))) {
            u->probing = false;
            u->env->changed(u, u->env->data);
        }
        unit_plan_checks(u);
        unit_next_control(u);
    } else if (answered == CHECK_LOOKS_ALIVE && has_is_alive(u)) {
        /* The cheap check may be wrong: the thorough one decides, at once. */
        loop_timer_stop(&u->is_alive);
        unit_begin_check(u, CHECK_IS_ALIVE);
    } else if (plan_recheck(u, text)) {
        unit_next_control(u);
    } else {
        unit_end(u, MONITOR_FAILED, ERROR_RESOURCE_FAILED,
                 text[0] == '\0' ? "health check failed: no longer alive" : text);
    }
}
