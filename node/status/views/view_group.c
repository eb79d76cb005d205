/* Groups and their operations, as the API shows them. */
#include "base/array.h"
#include "base/password.h"
#include "groupmgr/state/access/limited_operator.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/set_state.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/services/executor/suspension.h"
#include "node/status/views/attributes.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/group_dependencies.h"
#include "node/status/views/locks.h"
#include "node/status/views/move_blockers.h"
#include "node/status/views/next_steps.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"
#include "node/status/views/view_set.h"

static const struct bit_name status_names[] = {
    {GROUP_STATUS_LOCKED_MODE, "locked-mode"},
    {GROUP_STATUS_PREEMPTED, "preempted"},
    {GROUP_STATUS_WAITING_IN_QUEUE_FOR_MOVE, "waiting-in-queue-for-move"},
    {GROUP_STATUS_PHYSICAL_RESOURCES_LACKING, "physical-resources-lacking"},
    {GROUP_STATUS_WAITING_TO_START, "waiting-to-start"},
    {GROUP_STATUS_EMBEDDED_FAILURE, "embedded-failure"},
    {GROUP_STATUS_OFFLINE_DUE_TO_ANTIAFFINITY_CONFLICT, "offline-due-to-antiaffinity-conflict"},
};

/* ----------------------------------------------------------------- operations */

/* Write `op`: the operation of `g`, or the next one, which waits until the first has finished. */
static void write_operation(const struct view *v, const struct group *g, const struct operation *op,
                            struct sink *s)
{
    const struct why why = {.index = op->id, .cause = op->cause};
    const struct resource *r =
        op->resource == 0 ? NULL : cluster_resource(v->cluster, op->resource);
    struct phrase phrase;

    sink_kv_str(s, "kind", operation_kind_name(op->kind));
    sink_kv_uint(s, "id", op->id);
    sink_kv_uint(s, "since_ms", op->since_ms);
    sink_kv_str(s, "target", view_node_name(v, op->target));
    sink_kv_str(s, "source", view_node_name(v, op->source));
    sink_kv_str(s, "resource", r != NULL ? r->name : NULL);
    sink_kv_str(s, "cause", cause_name(op->cause));
    sink_kv_str(s, "cause_text",
                g != NULL ? view_group_cause(v, g, &why, NULL, &phrase)
                          : cause_text(op->cause, view_node_name(v, op->source), &phrase));
    sink_kv_uint(s, "flags", op->flags & ~(uint32_t)QUEUED_MOVE_MUST_NOT_PREEMPT);
    sink_kv_bool(s, "queued", op->queued);
    sink_kv_str(s, "wait", op->queued ? cause_name(op->wait) : NULL);
    sink_kv_str(s, "wait_text", op->queued ? describe_operation_wait(g, op, &phrase) : NULL);
    sink_kv_bool(s, "returning", op->returning);
    sink_kv_bool(s, "cancelled", op->cancelled);
    view_authorship(v, "by", op->by, s);
}

static void view_operation_of(const struct view *v, const struct group *g, const char *key,
                              const struct operation *op, struct sink *s)
{
    sink_str(s, key);
    if (op->kind == OPERATION_NONE) {
        sink_nil(s);
        return;
    }
    sink_map_begin(s);
    write_operation(v, g, op, s);
    sink_end(s);
}

void view_open_call(const struct view *v, const struct group *g, const struct operation *op,
                    bool watched, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_bool(s, "ended", false);
    sink_kv_bool(s, "watched", watched);
    sink_kv_bool(s, "stands_by",
                 g != NULL && op == &g->operation && member_is_queued_but_not_expected(g));
    sink_kv_str(s, "group", g != NULL ? g->name : "");
    sink_kv_str(s, "state", g != NULL ? group_state_name(g->state) : "");
    sink_kv_str(s, "owner", view_node_name(v, g != NULL ? g->owner : op->source));
    write_operation(v, g, op, s);
    sink_end(s);
}

void view_operation(const struct view *v, const struct group *g, const struct operation *op,
                    struct sink *s)
{
    view_open_call(v, g, op, false, s);
}

/* The operation of a set stands for the parts that its members have in it. */
static bool is_listed(const struct group *g, const struct operation *op)
{
    return op->kind != OPERATION_NONE &&
           (g->set == NULL || (op->id != g->set->operation.id && op->id != g->set->next.id));
}

static void list_operations_of(const struct view *v, const struct group *g, struct sink *s)
{
    if (is_listed(g, &g->operation))
        view_operation(v, g, &g->operation, s);
    if (is_listed(g, &g->next))
        view_operation(v, g, &g->next, s);
}

void view_operations(const struct view *v, struct sink *s)
{
    sink_array_begin(s);
    for (const struct group *set = NULL; (set = cluster_next_set(v->cluster, set)) != NULL;)
        list_operations_of(v, set, s);
    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;)
        list_operations_of(v, g, s);
    sink_end(s);
}

/* --------------------------------------------------------------------- groups */

static void view_placement(const struct view *v, const struct group *g, const char *key,
                           const struct placement *p, struct sink *s)
{
    sink_kv_map(s, key, 3);
    if (p->chosen == 0)
        view_why_nowhere(v, g, s);
    else
        view_why_group_is(v, "why", g, &p->why, NULL, s);
    sink_kv_str(s, "chosen", view_node_name(v, p->chosen));
    view_candidates(v, "candidates", p->candidates, p->candidate_count, g->owner, p->chosen == 0,
                    s);
}

/* An owner that is down may still be stopping the services of `g`. Get the cluster's time until
 * which `g` waits for them to stop, or 0 if `g` does not wait. */
uint64_t view_ending_at_ms(const struct group *g)
{
    return g->ending_ms == 0 ? 0 : g->ending_since_ms + g->ending_ms;
}

bool view_group_may_still_run(const struct view *, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_may_still_run(find_instance_in_worst_state(g->resources[i])))
            return true;
    return false;
}

/* Write the failovers of `g` if they are used up, or nil if some are left. With no failover left,
 * `g` stays on its node if it fails again and restarts do not help. */
static void view_failovers_used_up(const struct view *v, const struct group *g, struct sink *s)
{
    uint64_t until_ms;

    if (!group_failovers_used_up(v->cluster, g, &until_ms)) {
        sink_str(s, "failovers_used_up");
        sink_nil(s);
        return;
    }
    sink_kv_map(s, "failovers_used_up", 3);
    sink_kv_uint(s, "count", g->failovers);
    sink_kv_uint(s, "since_ms", g->failovers_since_ms);
    sink_kv_uint(s, "until_ms", until_ms);
}

const struct resource *view_obstructed_resource(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->obstacle != NULL)
            return g->resources[i];
    return NULL;
}

static void view_obstacle(const struct group *g, struct sink *s)
{
    const struct resource *r = view_obstructed_resource(g);

    sink_str(s, "obstacle");
    if (r == NULL) {
        sink_nil(s);
        return;
    }
    sink_map(s, 2);
    sink_kv_str(s, "resource", r->name);
    sink_kv_str(s, "text", r->obstacle);
}

uint64_t view_cold_start_at_ms(const struct view *v, const struct group *g)
{
    const struct node *owner = cluster_node(v->cluster, g->owner);

    return owner != NULL && owner->state == NODE_DOWN ? cold_start_wait_deadline_ms(v->cluster) : 0;
}

static void view_unsuspendable(const struct group *g, struct sink *s)
{
    const struct resource *r;
    const char *why = why_group_cannot_suspend(g, &r);

    sink_str(s, "unsuspendable");
    if (why == NULL) {
        sink_nil(s);
        return;
    }
    sink_map(s, 2);
    sink_kv_str(s, "resource", r->name);
    sink_kv_str(s, "text", why);
}

/* Write the extra pairs in the view of a single group. Lists leave them out, so that a list of
 * thousands of groups stays cheap. */
static void view_whole(const struct view *v, const struct group *g, struct sink *s)
{
    const struct resource *ending = cluster_resource(v->cluster, g->ending_resource);
    struct arena a = {0};

    sink_kv_str(s, "cause", cause_name(g->why.cause));
    view_why_group_is(v, "why", g, &g->why, group_state_name(g->state), s);
    view_placement(v, g, "placement", &g->placement, s);
    view_placement(v, g, "nowhere", &g->nowhere, s);
    view_operation_of(v, g, "next_operation", &g->next, s);
    view_bits("status", group_status(g), status_names, COUNT(status_names), s);
    sink_kv_uint(s, "failovers", g->failovers);
    sink_kv_uint(s, "failovers_since_ms", g->failovers_since_ms);
    sink_kv_bool(s, "preempted", g->preempted);
    sink_kv_str(s, "drained_from", view_node_name(v, g->drained_from));
    sink_kv_uint(s, "start_at_ms", g->start_at_ms);
    sink_kv_uint(s, "rescue_at_ms", g->rescue_at_ms);
    sink_kv_bool(s, "awaits_owner", group_awaits_owner(v->cluster, g));
    sink_kv_bool(s, "awaits_fencing", group_awaits_fencing(g));
    sink_kv_str(s, "fencing_reason", explain_disk_fencing_wait(v->cluster, g, &a));
    sink_kv_str(s, "awaited_data", explain_wait_for_data(v->cluster, g, &a));
    arena_release(&a);
    view_unmet_requirements(v, g, s);
    view_tracked_check(v, g, s);
    sink_kv_uint(s, "dead_port_at_ms", g->dead_port_at_ms);
    sink_kv_uint(s, "failback_at_ms", g->failback_at_ms);
    sink_kv_uint(s, "refusals_until_ms", g->refusals_until_ms);
    sink_kv_uint(s, "cold_start_at_ms", view_cold_start_at_ms(v, g));
    sink_kv_str(s, "ending_resource", ending != NULL ? ending->name : NULL);
    view_next_steps(v, g, s);
    view_move_blockers(v->cluster, g, s);
    view_unsuspendable(g, s);
    sink_kv_bool(s, "continues", group_runs_without_lease(g));
    sink_kv_bool(s, "recovers", view_group_recovers(v, g));
    view_number_or_nil("changed_index", g->changed_index, s);
    view_number_or_nil("wanted_index", g->wanted_index, s);
    view_properties(OBJECT_GROUP, g, s);
    sink_str(s, "resources");
    view_resources(v, g, VIEW_ALL, s);
}

void view_group(const struct view *v, const struct group *g, bool whole, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_uint(s, "id", g->id);
    sink_kv_str(s, "name", g->name);
    sink_kv_str(s, "state", group_state_name(g->state));
    sink_kv_uint(s, "state_code", g->state);
    sink_kv_str(s, "owner", view_node_name(v, g->owner));
    sink_kv_str(s, "persistent", g->persistent_online ? "Online" : "Offline");
    sink_kv_uint(s, "since_ms", g->since_ms);
    sink_kv_uint(s, "token", g->token);
    [[gnu::cleanup(arena_release)]] struct arena shown = {};

    sink_kv_str(s, "description", password_mask("Description", g->description, &shown));
    sink_kv_uint(s, "FailoverThreshold", g->failover_threshold);
    sink_kv_uint(s, "FailoverPeriod", g->failover_period_h);
    sink_kv_uint(s, "Priority", g->priority);
    sink_kv_uint(s, "status_code", group_status(g));
    sink_kv_uint(s, "ending_at_ms", view_ending_at_ms(g));
    sink_kv_bool(s, "may_still_run",
                 view_group_may_still_run(v, g) || group_may_run_on_lost_node(g));
    sink_kv_bool(s, "saved", group_is_saved(g));
    view_failovers_used_up(v, g, s);
    view_obstacle(g, s);
    if (find_primary_with_waiting_commits(v->cluster, g) != nullptr)
        sink_kv_bool(s, "commits_wait", true);
    view_group_locks(v, g, s);
    view_node_names(v, "preferred", g->preferred, g->preferred_count, s);
    view_dependencies(g, s);
    view_operation_of(v, g, "operation", &g->operation, s);
    view_set(v, g, s);
    if (whole)
        view_whole(v, g, s);
    sink_end(s);
}

void view_group_brief(const struct view *v, const struct group *g, enum view_detail detail,
                      struct sink *s)
{
    if (detail != VIEW_NAME) {
        view_group(v, g, false, s);
        return;
    }
    sink_map_begin(s);
    sink_kv_uint(s, "id", g->id);
    sink_kv_str(s, "name", g->name);
    if (g->set != NULL)
        sink_kv_str(s, "set", g->set->name);
    sink_end(s);
}

void view_groups(const struct view *v, struct sink *s)
{
    sink_array_begin(s);
    for (const struct group *set = NULL; (set = cluster_next_set(v->cluster, set)) != NULL;)
        view_group(v, set, false, s);
    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;)
        view_group(v, g, false, s);
    sink_end(s);
}
