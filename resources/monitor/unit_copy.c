/* Runs promote, demote and notify on an online clone instance (resources/schema/copy.h). These
 * actions reach the handler one at a time, never during a health check or control request. They go
 * before queued checks and control requests, because the whole clone set waits for them. */
#include <stdlib.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/monitor/unit_private.h"

/* OCF agents set promotion scores in their monitor action, so check soon after a role change. */
enum { CHECK_SOON_MS = 1000 };

/* Return whether `u` has outlived its kill, and is of a type whose former primary does no harm. */
static bool is_harmless_remnant(const struct unit *u)
{
    return u->life->context.type->suspends_promoted && u->terminated && u->obstacle != nullptr;
}

bool unit_is_promoted(const struct unit *u)
{
    return unit_is_live(u) && u->life->ops->is_promoted != NULL &&
           u->life->ops->is_promoted(u->handler) && !is_harmless_remnant(u);
}

bool unit_takes_notifications(const struct unit *u)
{
    if (u->state != MONITOR_ONLINE || u->life->context.copy.instance == NULL)
        return false;
    const struct handler_ops *ops = u->life->ops;

    return ops->act != NULL && (ops->listens == NULL || ops->listens(u->handler));
}

void unit_update_role(struct unit *u)
{
    if (u->copy.promoted == unit_is_promoted(u))
        return;
    u->copy.promoted = !u->copy.promoted;
    promotion_schedule_reconcile(u->copy.promotion);
    u->env->changed(u, u->env->data);
}

static bool can_start_clone_action(const struct unit *u)
{
    return u->state == MONITOR_ONLINE && u->copy.running == COPY_IDLE && !unit_is_suspended(u) &&
           !unit_is_running_control(u) &&
           (u->check == CHECK_NONE || u->check == CHECK_PROBE || u->check_waits);
}

/* Get the demote instruction for `copy`'s type from its promotion resource's stop instructions; 0:
 * none. */
static uint32_t find_demote_option(const struct unit *copy, const struct bytes *list)
{
    struct proplist_property found;
    uint32_t number = 0;

    if (list->len > 0 &&
        type_find_instruction(copy->life->context.type, list->data, list->len, &found) == 0)
        (void)proplist_value_dword(&found.value, &number);
    return number;
}

static void promote_or_demote_instance(struct unit *u)
{
    struct unit_copy *c = &u->copy;
    struct copy_terms terms = {.keeps_role = unit_is_promoted(u)};

    if (c->promotion != NULL) {
        terms.lists = c->promotion->life->context.copy.lists;
        terms.budget_ms = c->promotion->life->context.kill_after_ms;
        terms.instruction = find_demote_option(u, &c->promotion->life->stop_instructions);
        terms.heeds_locks = c->promotion->state == MONITOR_OFFLINE_PENDING &&
                            c->promotion->life->context.heeds_locks &&
                            !c->promotion->life->context.must_stop;
    }
    c->running = c->wanted;
    c->wanted = COPY_IDLE;
    u->life->ops->act(u->handler, c->running, &terms);
    unit_update_role(u);
}

void unit_start_next_copy_action(struct unit *u)
{
    struct unit_copy *c = &u->copy;

    if (!can_start_clone_action(u) || (c->notified == c->notification && c->wanted == COPY_IDLE))
        return;
    if (u->check == CHECK_PROBE) { /* A probe that hangs must not delay a failover. */
        unit_kill_probe(u);
        resource_timer_stop(&u->limit);
        loop_timer_stop(&u->overdue);
        u->check_waits = true;
    }
    if (c->notified != c->notification) {
        c->running = COPY_NOTIFY;
        c->notifying = c->notification;
        u->life->ops->act(u->handler, COPY_NOTIFY, &(struct copy_terms){.lists = c->lists});
    } else {
        promote_or_demote_instance(u);
    }
}

void unit_request_role_change(struct unit *u, enum copy_action action)
{
    if (u->copy.running == action || u->state != MONITOR_ONLINE)
        return;
    u->copy.wanted = action;
    if (action == COPY_DEMOTE) /* Like a stop, a demote never waits for a control request. */
        unit_abort_controls(u);
    unit_start_next_copy_action(u);
}

void unit_on_demote_deviation(uint32_t code, const char *text, void *data)
{
    const struct unit *u = data;

    promotion_on_demote_deviation(u->copy.promotion, code, text);
}

void unit_on_action_done(uint32_t code, const char *text, void *data)
{
    struct unit *u = data;
    struct unit_copy *c = &u->copy;
    enum copy_action action = c->running;

    if (action == COPY_IDLE)
        return;
    c->running = COPY_IDLE;
    if (action == COPY_DEMOTE && code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS) {
        promotion_on_demote_refused(c->promotion, text);
    } else if (action == COPY_DEMOTE && code != 0) {
        unit_end(u, MONITOR_FAILED, code, text);
        return;
    }
    if (action == COPY_NOTIFY) {
        if (code != 0)
            log_warn("resource", "%s: ignoring a failed notification: %s", u->name, text);
        c->notified = c->notifying;
    } else if (action == COPY_PROMOTE) {
        promotion_on_promoted(c->promotion, code, text);
    }
    u->env->changed(u, u->env->data); /* The clone instance may be suspendable again. */
    unit_update_role(u);
    promotion_schedule_reconcile(c->promotion);
    if (action != COPY_NOTIFY)
        unit_check_within(u, CHECK_SOON_MS);
    unit_start_queued_work(u);
}

void unit_queue_notify_action(struct unit *u, uint64_t number, const char *lists)
{
    struct unit_copy *c = &u->copy;

    if (number == c->notification || !unit_takes_notifications(u))
        return;
    c->notification = number;
    free(c->lists);
    c->lists = xstrdup(lists);
    unit_start_next_copy_action(u);
}

void unit_demote(struct unit *u)
{
    if (u->copy.promotion != NULL || !unit_is_promoted(u))
        return;
    if (u->state == MONITOR_ONLINE && u->copy.running != COPY_DEMOTE && u->copy.wanted == COPY_IDLE)
        log_warn("resource",
                 "%s: promoted, but its promotion resource does not run on this node; demoting it",
                 u->name);
    unit_request_role_change(u, COPY_DEMOTE);
}

void unit_clear_copy_actions(struct unit *u)
{
    struct unit_copy *c = &u->copy;

    c->running = c->wanted = COPY_IDLE;
    c->notified = c->notification;
    free(c->lists);
    c->lists = NULL;
    c->promoted = unit_is_promoted(u);
    if (c->promotion != NULL)
        promotion_on_copy_state_change(c->promotion);
}
