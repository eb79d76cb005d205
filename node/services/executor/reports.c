/* Queues the executor's reports, sends them to the leader in batches, and follows their answers. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/peers/relay/relay.h"
#include "node/services/executor/executor_private.h"

/* Reconcile the resources in `g` whose start was deferred until a provider has stopped. No change
 * of the replicated state may come to trigger that. */
static void retry_deferred_starts_in_group(struct executor *x, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        struct local *l = executor_local(x, g->resources[i]->id);

        if (l == NULL || !l->held)
            continue;
        local_set_start_deferred(x, l, false);
        executor_reconcile(x, l->id);
    }
}

static void retry_deferred_starts(struct executor *x, const struct resource *ended)
{
    struct group_walk w = {.from = ended != NULL ? ended->group : NULL};

    for (const struct group *g = w.from; x->held > 0 && g != NULL; g = group_next_dependent(&w))
        retry_deferred_starts_in_group(x, g);
}

static void reconcile_reported_resources(struct executor *x, const struct sent_reports *s)
{
    for (unsigned i = 0; i < s->count; i++) {
        executor_reconcile(x, s->ids[i]);
        retry_deferred_starts(x, cluster_resource(executor_state(x), s->ids[i]));
    }
    executor_schedule_pending_work(x);
}

/* Reports were applied, refused or lost: reconcile their resources. A forwarded report is answered
 * before this replica has applied it, so reconcile again once it has. Only failures are reported in
 * between: a replica whose disk hangs never applies the report. */
static void on_reports_answered(uint32_t code, const struct reply *reply, void *data)
{
    struct sent_reports *s = data;
    struct executor *x = s->executor;
    bool applied = code == 0 && cluster_index(executor_state(x)) >= reply->index;

    for (unsigned i = 0; i < s->count; i++) {
        struct local *l = executor_local(x, s->ids[i]);
        if (l == NULL)
            continue;
        if (l->reporting > 0)
            l->reporting--;
        local_set_outcome_unreported(x, l, false);
        l->reported = code == 0 ? reply->index : 0;
        if (code != 0)
            l->embedded_told = TOLD_NOTHING;
    }
    if (code == 0 && !applied) {
        s->index = reply->index;
        LL_APPEND2(x->unapplied, s, next);
        reconcile_reported_resources(x, s);
        return;
    }
    if (code != ERROR_CLUSTER_NODE_SHUTTING_DOWN)
        reconcile_reported_resources(x, s);
    free(s);
}

/* Reconcile the resources whose reports this replica has applied by now, and no others: this runs
 * after each command, and thousands of resources may be starting. */
void executor_on_reports_applied(struct executor *x)
{
    struct sent_reports *s;

    while ((s = x->unapplied) != NULL && cluster_index(executor_state(x)) >= s->index) {
        LL_DELETE2(x->unapplied, s, next);
        reconcile_reported_resources(x, s);
        free(s);
    }
}

void executor_send_reports(struct executor *x)
{
    struct report reports[REPORTS_PER_COMMAND_MAX];

    if (x->queued == 0)
        return;
    struct sent_reports *sent = xcalloc(1, sizeof *sent);
    sent->executor = x;
    sent->count = x->queued;
    for (unsigned i = 0; i < x->queued; i++) {
        reports[i] = x->queue[i].report;
        reports[i].text = x->queue[i].text;
        sent->ids[i] = reports[i].resource;
    }
    struct command cmd = {.kind = COMMAND_REPORT,
                          .report = {.node = x->self,
                                     .incarnation = x->incarnation,
                                     .reports = {reports, x->queued}}};
    relay_change(x->relay, &cmd, REPORT_TIMEOUT_MS, on_reports_answered, sent);
    for (unsigned i = 0; i < x->queued; i++)
        free(x->queue[i].text);
    x->queued = 0;
}

static void on_pending_work_timer(void *data)
{
    struct executor *x = data;

    if (executor_has_queued_passes(x))
        executor_run_queued_passes(x);
    executor_send_reports(x);
}

/* A timer of 1 ms runs in the next loop iteration. A timer of 0 ms would not do: if another timer
 * starts it, libuv before 1.48 runs it in the same iteration. */
enum { NEXT_TURN_MS = 1 };

/* Send reports and run queued reconcile passes at the end of this loop iteration. The monitor
 * process reports each resource separately, but a whole group within one iteration. One command
 * with all these reports costs the nodes little more than a command with a single report. */
void executor_schedule_pending_work(struct executor *x)
{
    if (x->closing || loop_timer_is_pending(&x->later))
        return;
    if (executor_has_queued_passes(x)) {
        /* Refresh libuv's cached time, or after a slow command the timer would fire at once. */
        uv_update_time(x->later.handle.loop);
        loop_timer_start(&x->later, on_pending_work_timer, NEXT_TURN_MS, 0);
    } else if (x->queued > 0) {
        loop_timer_start(&x->later, on_pending_work_timer, 0, 0);
    }
}

/* Return whether a pending group operation or a failover waits for a report of `event`. */
static bool is_outcome_event(enum report_event event)
{
    return event == REPORT_ONLINE || event == REPORT_OFFLINE || event == REPORT_FAILED ||
           event == REPORT_CANNOT_ONLINE_HERE || event == REPORT_CANNOT_ONLINE_ANYWHERE ||
           event == REPORT_EMBEDDED_FAILURE || event == REPORT_STAYS_ONLINE ||
           event == REPORT_ENDED || event == REPORT_STOPPED_BY_DEMOTE;
}

bool report_is_failure(enum report_event event)
{
    return is_outcome_event(event) && event != REPORT_ONLINE && event != REPORT_OFFLINE &&
           event != REPORT_STAYS_ONLINE;
}

void executor_hold_outcome(struct executor *x, uint64_t resource, bool is_held)
{
    struct local *l = executor_local(x, resource);
    const struct resource *r = cluster_resource(executor_state(x), resource);

    if (l == nullptr)
        return;
    /* A copy pins nothing, and its failure must be reported before its notifications are. */
    l->awaits_observer = is_held && r != nullptr && r->original == nullptr;
    if (!is_held)
        executor_queue_pass(x, resource);
    executor_schedule_pending_work(x);
}

bool local_has_unapplied_report(const struct executor *x, const struct local *l)
{
    return l->reported > cluster_index(executor_state(x));
}

void local_enqueue_report(struct executor *x, struct local *l, struct report report)
{
    bool has_text = report.text != NULL && report.text[0] != '\0';

    l->reporting++;
    x->queue[x->queued++] = (struct queued_report){report, has_text ? xstrdup(report.text) : NULL};
}

bool local_report(struct executor *x, struct local *l, enum report_event event, uint32_t code,
                  const char *text, uint64_t operation)
{
    /* A node whose disk hangs never applies its last report, but must still report a failure. */
    bool is_urgent = report_is_failure(event) && event != l->told;

    if (x->incarnation == 0 || (local_has_unapplied_report(x, l) && !is_urgent))
        return false;
    bool says_it_runs = event == REPORT_ONLINE || event == REPORT_STAYS_ONLINE;

    if (is_outcome_event(event) && !says_it_runs && executor_promotion_awaits_demote(x, l->id))
        return false;
    if (is_outcome_event(event))
        local_set_outcome_unreported(x, l, true);
    if (l->reporting > 0 || (l->awaits_observer && is_outcome_event(event) && !says_it_runs))
        return false;
    l->told = event;
    /* Report a clone instance's role and notify support in the command that first shows it running
     * (REPORT_ONLINE, or a refused stop after an interrupted start), so that none is lost alone. */
    bool has_facts = says_it_runs && (l->listens || l->promoted);
    bool has_files = is_outcome_event(event) && l->guest_files != GUEST_FILES_UNKNOWN &&
                     l->operation == operation &&
                     cluster_level(executor_state(x)) >= GUEST_FILES_LEVEL;

    executor_enqueue_data_places(x, l, (has_facts ? 3U : 1U) + has_files);
    if (has_files)
        local_enqueue_report(
            x, l, (struct report){l->id, operation, REPORT_GUEST_FILES, l->guest_files, nullptr});
    if (has_facts && l->listens)
        local_enqueue_report(x, l, (struct report){l->id, operation, REPORT_LISTENS, 0, NULL});
    if (has_facts && l->promoted)
        local_enqueue_report(x, l,
                             (struct report){l->id, operation, REPORT_FOUND_PROMOTED, 0, NULL});
    local_enqueue_report(x, l, (struct report){l->id, operation, event, code, text});
    return true;
}
