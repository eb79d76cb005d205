/* The handler of the type "promotion". It runs nothing itself: the handler of its copy promotes and
 * demotes (unit_copy.c).
 *
 * Invariant: it reports OFFLINE only when the copy does not count as promoted. Every stop waits for
 * that report, so this holds for failures, too. If the copy cannot be demoted, or not within the
 * promotion's budget, the copy is terminated.
 *
 * All decisions are made from a timer, so that neither unit is called while it changes. */
#include <stdlib.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "resources/monitor/unit_private.h"

/* Poll interval for a stopping clone instance's role: a driver's clean-up does not report it. */
enum { POLL_MS = 20 };

struct handler {
    struct unit *unit;
    struct unit *copy; /* The clone instance to promote; NULL if it is not running. */
    enum { PROMOTION_NEW, PROMOTION_ASKED, PROMOTION_GRANTED, PROMOTION_ONLINE } phase;
    bool stops;
    bool resumes;
    bool gives_up; /* A promote or demote was under way at terminate(). */
    bool has_killed;
    uint32_t code; /* First error of a promote or demote action, or of the clone instance. */
    char *text;
    char *refusal; /* The reason of a lock that has refused the demote; NULL: none. */
    struct loop_timer timer;
};

static void report_status(const struct handler *h, enum handler_status s, uint32_t code,
                          const char *text)
{
    h->unit->life->context.events->status(s, code, text, h->unit);
}

/* Takes ownership of `text`. */
static void record_first_failure(struct handler *h, uint32_t code, char *text)
{
    if (h->code != 0) {
        free(text);
        return;
    }
    h->code = code != 0 ? code : ERROR_RESOURCE_FAILED;
    h->text = text;
}

static void detach_from_clone_instance(struct handler *h)
{
    if (h->copy == NULL)
        return;
    h->copy->copy.promotion = NULL;
    h->copy->copy.wanted = COPY_IDLE;
    h->copy = NULL;
}

/* ----------------------------------------------------------------- deciding */

static void reconcile_promotion(void *data);

/* Kill a clone instance that may still be promoted. Its clean-up keeps its own TerminateBudget. */
static void kill_promoted_instance(struct handler *h)
{
    struct unit *copy = h->copy;

    h->has_killed = true;
    log_warn("resource", "%s: may still be promoted; killing its processes", copy->name);
    if (copy->state != MONITOR_TERMINATING) {
        unit_end(copy, MONITOR_FAILED, ERROR_PROCESS_ABORTED,
                 "its promotion resource was terminated during a promote or demote action");
    } else if (!copy->terminated) {
        copy->terminated = true;
        copy->life->ops->terminate(copy->handler);
    } else if (copy->life->ops->hurry != NULL) {
        copy->life->ops->hurry(copy->handler);
    }
}

static bool is_changing_role(const struct unit *copy)
{
    return copy->copy.running == COPY_PROMOTE || copy->copy.running == COPY_DEMOTE;
}

/* Stay online after a refused demote. Returns false if the stop must go on all the same. */
static bool report_refused_demotion(struct handler *h)
{
    char *reason = h->refusal;
    bool stays = reason != NULL && h->code == 0 && h->unit->state == MONITOR_OFFLINE_PENDING;

    h->refusal = NULL;
    if (stays) {
        h->stops = false;
        report_status(h, HANDLER_STAYS_ONLINE, ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, reason);
    }
    free(reason);
    return stays;
}

static void continue_demotion(struct handler *h)
{
    struct unit *copy = h->copy;

    if (report_refused_demotion(h))
        return;
    if (copy == NULL || (!copy->copy.promoted && !is_changing_role(copy))) {
        bool deviates = h->code != 0 && h->unit->was_online;
        const char *text = h->unit->life->context.releases ? "released" : "demoted";

        report_status(h, HANDLER_OFFLINE, deviates ? h->code : 0, deviates ? h->text : text);
        return;
    }
    if ((h->gives_up || h->unit->expired) && !h->has_killed)
        kill_promoted_instance(h);
    unit_request_role_change(copy, COPY_DEMOTE);
    loop_timer_start(&h->timer, reconcile_promotion, POLL_MS, 0);
}

static void reconcile_promotion(void *data)
{
    struct handler *h = data;

    if (h->resumes) {
        h->resumes = false;
        h->unit->life->context.events->suspension(SUSPENSION_RESUMED, "", h->unit);
    }
    if (h->copy != NULL)
        unit_update_role(h->copy);
    if (h->stops) {
        continue_demotion(h);
    } else if (h->code != 0 || h->copy == NULL) {
        report_status(h, HANDLER_FAILED, h->code, h->text);
    } else if (h->phase == PROMOTION_NEW) {
        h->phase = PROMOTION_ASKED;
        unit_request_role_change(h->copy, COPY_PROMOTE);
    } else if (h->phase != PROMOTION_ASKED && !h->copy->copy.promoted) {
        record_first_failure(h, 0, xasprintf("%s is no longer promoted", h->copy->name));
        report_status(h, HANDLER_FAILED, h->code, h->text);
    } else if (h->phase == PROMOTION_GRANTED) {
        h->phase = PROMOTION_ONLINE;
        report_status(h, HANDLER_ONLINE, 0, "promoted");
    }
}

/* ------------------------------------------------------------ from the copy */

void promotion_schedule_reconcile(struct unit *promotion)
{
    if (promotion != NULL)
        loop_timer_start(&promotion->handler->timer, reconcile_promotion, 0, 0);
}

void promotion_on_promoted(struct unit *promotion, uint32_t code, const char *text)
{
    if (code != 0)
        record_first_failure(promotion->handler, code, xstrdup(text));
    else
        promotion->handler->phase = PROMOTION_GRANTED;
}

void promotion_on_demote_deviation(struct unit *promotion, uint32_t code, const char *text)
{
    if (promotion != NULL && promotion->handler->stops)
        record_first_failure(promotion->handler, code, xstrdup(text));
}

void promotion_on_demote_refused(struct unit *promotion, const char *reason)
{
    if (promotion != NULL && promotion->handler->stops && promotion->handler->refusal == NULL)
        promotion->handler->refusal = xstrdup(reason);
}

void promotion_on_copy_state_change(struct unit *promotion)
{
    struct handler *h = promotion->handler;
    const struct unit *copy = h->copy;

    if (copy->code != 0)
        record_first_failure(h, copy->code, xasprintf("%s has failed: %s", copy->name, copy->text));
    else if (!h->stops)
        record_first_failure(h, ERROR_RESOURCE_NOT_ONLINE,
                             xasprintf("%s is not online", copy->name));
    if (!unit_is_live(copy))
        detach_from_clone_instance(h);
    promotion_schedule_reconcile(promotion);
}

/* ------------------------------------------------------------ from its unit */

static struct handler *promotion_open(const struct handler_context *context)
{
    struct handler *h = xcalloc(1, sizeof *h);

    h->unit = context->data;
    loop_timer_init(&h->timer, context->loop, h);
    return h;
}

static void promotion_online(struct handler *h, const uint8_t *, size_t)
{
    const struct unit_env *env = h->unit->env;
    struct unit *copy = env->find(h->unit->life->promotes, env->data);

    if (copy == NULL || !unit_is_live(copy)) {
        record_first_failure(h, ERROR_RESOURCE_NOT_ONLINE,
                             xstrdup("the copy to promote is not running on this node"));
    } else if (copy->life->ops->act == NULL) {
        record_first_failure(h, ERROR_NOT_SUPPORTED,
                             xasprintf("%s cannot be promoted", copy->name));
    } else if (copy->copy.promotion != NULL) {
        record_first_failure(h, ERROR_INVALID_STATE,
                             xasprintf("%s already has another promotion resource", copy->name));
    } else {
        h->copy = copy;
        copy->copy.promotion = h->unit;
        copy->copy.wanted = COPY_IDLE;
        if (copy->state != MONITOR_ONLINE)
            promotion_on_copy_state_change(h->unit);
    }
    promotion_schedule_reconcile(h->unit);
}

static void promotion_offline(struct handler *h, const uint8_t *, size_t)
{
    h->stops = true;
    if (h->unit->life->context.releases) /* The copy stays promoted. */
        detach_from_clone_instance(h);
    if (h->copy != NULL)
        h->copy->copy.wanted = COPY_IDLE;
    promotion_schedule_reconcile(h->unit);
}

static void promotion_terminate(struct handler *h)
{
    h->gives_up = h->copy != NULL && is_changing_role(h->copy);
    promotion_offline(h, NULL, 0);
}

static void retry_kill_of_promoted_instance(struct handler *h)
{
    h->has_killed = false;
    promotion_schedule_reconcile(h->unit);
}

/* A promotion resource has no process to freeze: its clone instance is suspended separately. */
static void promotion_suspend(struct handler *h)
{
    h->resumes = false;
}

static void promotion_resume(struct handler *h)
{
    h->resumes = true;
    promotion_schedule_reconcile(h->unit);
}

static const char *promotion_describe_wait(const struct handler *h, struct arena *a)
{
    if (h->copy == NULL)
        return NULL;
    return arena_printf(a, "waiting for %s to be %s", h->copy->name,
                        h->stops ? "demoted" : "promoted");
}

static void on_closed(uv_handle_t *handle)
{
    struct handler *h = handle->data;

    free(h->text);
    free(h->refusal);
    free(h);
}

static void promotion_close(struct handler *h)
{
    detach_from_clone_instance(h);
    loop_timer_stop(&h->timer);
    uv_close((uv_handle_t *)&h->timer.handle, on_closed);
}

const struct handler_ops promotion_handler = {
    .open = promotion_open,
    .online = promotion_online,
    .offline = promotion_offline,
    .waits_for = promotion_describe_wait,
    .terminate = promotion_terminate,
    .hurry = retry_kill_of_promoted_instance,
    .suspend = promotion_suspend,
    .resume = promotion_resume,
    .close = promotion_close,
};
