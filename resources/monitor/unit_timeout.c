/* Limits how long a resource may report no progress during a start, a stop or a health check. A
 * resource that takes longer is terminated, and becomes Failed. */
#include <inttypes.h>

#include "base/error.h"
#include "base/value.h"
#include "resources/monitor/unit_private.h"

static void unit_on_timeout(uv_timer_t *timer)
{
    struct unit *u = timer->data;
    struct arena a = {0};
    const char *doing = u->state == MONITOR_ONLINE_PENDING    ? "coming online"
                        : u->state == MONITOR_OFFLINE_PENDING ? "going offline"
                                                              : "running a health check";
    const struct handler_ops *ops = u->life->ops;
    const char *awaited = unit_describe_pending_probe(u, &a);

    if (awaited == NULL && ops->waits_for != NULL)
        awaited = ops->waits_for(u->handler, &a);
    unit_end(u, MONITOR_FAILED, ERROR_RESOURCE_CALL_TIMED_OUT,
             arena_printf(&a, "%s: timed out after %" PRId64 " ms without progress while %s%s%s",
                          u->name, u->pending_ms, doing, awaited != NULL ? ": " : "",
                          awaited != NULL ? awaited : ""));
    arena_release(&a);
}

void unit_arm_timeout(struct unit *u)
{
    if (u->pending_ms == NEVER)
        return;
    /* The loop's clock may be old after a long callback. */
    uv_update_time(u->env->loop);
    uv_timer_start(&u->limit, unit_on_timeout, (uint64_t)u->pending_ms, 0);
}

void unit_set_start_timeout(struct unit *u, uint32_t pending_timeout_ms)
{
    u->pending_ms = pending_timeout_ms == UINT32_MAX ? NEVER : (int64_t)pending_timeout_ms;
}

void unit_set_stop_timeout(struct unit *u, uint32_t pending_timeout_ms)
{
    const struct handler_ops *ops = u->life->ops;

    unit_set_start_timeout(u, pending_timeout_ms);
    if (u->pending_ms != NEVER && ops->stop_ms != NULL)
        u->pending_ms += (int64_t)ops->stop_ms(u->handler);
}
