/* Translates migration-threshold, failure-timeout and start-failure-is-fatal.
 *
 * Pacemaker leaves a node after one failed start, but Holdfast counts failed starts as restarts. So
 * a start that always fails must use up RestartThreshold soon, and within one RestartPeriod.
 * Otherwise it would be repeated on that node for ever.
 *
 * FailoverThreshold keeps its default. Without a limit, a service that fails everywhere would move
 * from node to node without a pause, and any other limit also stops the moves of retries. */
#include <sys/param.h>

#include "clients/import/private.h"

enum { FAILED_STARTS_MAX = 10, HOUR_MS = 3600000 };
#define LONGEST_PERIOD "49d"
#define LONGEST_PERIOD_MS (49ULL * 24 * HOUR_MS)

static void set_restart_limit(struct import *im, struct service *s, int restarts,
                              uint64_t period_ms)
{
    if (tree_find(&s->table, "RestartThreshold").type == VALUE_NIL) /* on-fail comes first. */
        table_put(im, &s->table, "RestartThreshold", tree_number(restarts));
    if (restarts > 0)
        table_set(im, &s->table, "RestartPeriod",
                  period_ms < LONGEST_PERIOD_MS ? duration_text(im, (uint32_t)period_ms)
                                                : LONGEST_PERIOD);
}

static void report_failure_expiry(struct import *im, struct service *s, struct xml *e,
                                  bool counts_longer)
{
    if (counts_longer)
        report(im, e, FATE_CHANGED,
               "failures count for RestartPeriod, which begins with the first one and outlasts "
               "failed starts");
    if (s->group->copies == 0)
        report(im, e, FATE_CHANGED,
               "after one failover for each other node in FailoverPeriod, a failed resource is "
               "first retried on its node. No group moves back when failures expire");
}

void recovery_translate(struct import *im, struct service *s)
{
    const struct list *meta = &s->primitive->meta;
    int failures = setting_score(im, meta, "migration-threshold", SCORE_INFINITY);
    uint32_t expiry_ms = setting_consume_ms(im, meta, "failure-timeout");
    bool is_fatal = setting_flag(im, &im->options, "start-failure-is-fatal", true);

    if (!setting_flag(im, meta, "critical", true) &&
        tree_find(&s->table, "RestartAction").type == VALUE_NIL)
        table_set(im, &s->table, "RestartAction", "restart");
    s->failures_max = MAX(failures, 0);
    s->failures_expire = expiry_ms > 0;
    failures = failures == 0 ? SCORE_INFINITY : MAX(failures, 1);
    if (is_fatal && failures > FAILED_STARTS_MAX) {
        set_restart_limit(im, s, 1, s->failed_start_ms);
        defaults_apply(im, OF_RESTARTED, meta, s, &s->table);
        if (failures < SCORE_INFINITY)
            report(im, setting_consume(im, meta, "migration-threshold")->xml, FATE_CHANGED,
                   "a failed start would be repeated too often. Instead, restarts have no limit, "
                   "but two failures within RestartPeriod cause a failover");
        return;
    }
    uint64_t period_ms = MAX((uint64_t)(failures - 1) * s->failed_start_ms, expiry_ms);

    set_restart_limit(im, s, failures - 1, expiry_ms > 0 ? period_ms : LONGEST_PERIOD_MS);
    if (expiry_ms == 0 || failures == SCORE_INFINITY)
        return;
    s->expiry_hours = expiry_ms / HOUR_MS + (expiry_ms % HOUR_MS != 0);
    report_failure_expiry(im, s, setting_consume(im, meta, "failure-timeout")->xml,
                          failures > 2 || period_ms > expiry_ms);
}
