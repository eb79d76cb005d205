#include "node/checks/verdict_report.h"

#include "base/log/log.h"
#include "node/checks/prerequisites.h"
#include "node/checks/standby_state.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "node/services/disk_settings.h"
#include "node/services/executor/executor.h"

enum { REPORT_TIMEOUT_MS = 10000, EARLY_RETRIES_MAX = 2 };

bool start_was_refused_on(const struct resource *r, uint32_t node)
{
    for (unsigned i = 0; i < r->refused_count; i++)
        if (r->refused[i] == node)
            return true;
    return false;
}

/* A disk's path can fail and return between two checks. The resource must run elsewhere, or retries
 * and refusals could alternate forever. */
bool start_refusal_may_be_cleared(const struct resource *r, uint32_t node)
{
    return resource_has_disk(r) && r->state == RESOURCE_ONLINE && start_was_refused_on(r, node) &&
           r->group->state != GROUP_FAILED;
}

static void report_resource_can_start(const struct standby *s, const struct resource *r)
{
    const struct node *self = cluster_node(replica_cluster(s->config.replica), s->config.self);
    const struct report report = {.resource = r->id, .event = REPORT_STARTABLE};

    if (self == nullptr || (r->state == RESOURCE_ONLINE && !start_was_refused_on(r, self->id)))
        return;
    const struct command cmd = {
        .kind = COMMAND_REPORT,
        .report = {.node = self->id, .incarnation = self->incarnation, .reports = {&report, 1}}};
    /* Ignore the reply: if the report is lost, the cluster retries the start on its timer. */
    relay_change(s->config.relay, &cmd, REPORT_TIMEOUT_MS, nullptr, nullptr);
}

/* If checks pass only while the group is elsewhere, unlimited retries would move it forever. */
static bool may_request_early_retry(struct standby *s, const struct resource *r)
{
    struct check_job *job = queue_find(s, CHECK_PREREQUISITES, r->id);
    struct prerequisites_state *state = job != nullptr ? (void *)job->state : nullptr;
    const struct group *g = r->group;
    bool stays_here = g->owner == s->config.self && g->operation.kind == OPERATION_NONE;

    return state != nullptr &&
           (stays_here || g->resource_count == 1 || state->early_retries++ < EARLY_RETRIES_MAX);
}

void verdict_report(struct standby *s, const struct resource *r, enum start_verdict,
                    enum start_verdict after, bool is_checked)
{
    executor_set_defect(s->config.executor, r->id, after != VERDICT_FIT);
    if (after != VERDICT_FIT || !is_checked)
        return;
    log_info("standby", "takeover check: %s can start on this node again", r->name);
    if (may_request_early_retry(s, r))
        report_resource_can_start(s, r);
    else
        log_info(
            "standby",
            "not retrying resource %s before its scheduled retry: previous early retries failed",
            r->name);
}

void verdict_report_pass(struct standby *s, const struct resource *r)
{
    if (start_refusal_may_be_cleared(r, s->config.self))
        report_resource_can_start(s, r);
}
