/* Health warnings for groups that wait, or do not run as desired, but have not failed. */
#include "base/format/shell_quote.h"
#include "base/password.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/set_state.h"
#include "node/status/views/badge.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/group_dependencies.h"
#include "node/status/views/move_blockers.h"
#include "node/status/views/parts.h"
#include "node/status/warnings/attention_private.h"

static const char *get_owner_node_name(const struct finder *f, const struct fold *fold)
{
    return cluster_node_name(f->facts->cluster, fold->oldest.group->owner);
}

static bool group_may_still_run_on_lost_owner(const struct finder *f, const struct group *g)
{
    return view_group_may_still_run(&(struct view){.cluster = f->facts->cluster}, g);
}

static bool note_resource_found(struct finding *found, const struct resource *r)
{
    if (r != NULL)
        found->since_ms = r->since_ms;
    return r != NULL;
}

static bool group_has_blocked_stop(const struct finder *, struct finding *found)
{
    return note_resource_found(found, view_obstructed_resource(found->group));
}

static void describe_blocked_stop(const struct finder *f, const struct fold *fold,
                                  struct attention_item *item)
{
    const struct resource *r = view_obstructed_resource(fold->oldest.group);
    const char *owner = get_owner_node_name(f, fold);

    item->text = warning_covers_one_group(fold)
                     ? arena_printf(f->a, "resource %s of group %s is being stopped on %s, and %s",
                                    r->name, r->group->name, owner, r->obstacle)
                     : arena_printf(f->a, "resources of %s are stuck stopping on %s",
                                    format_warning_subject(f, fold), owner);
    item->advice = arena_printf(f->a,
                                "read `holdfast resource logs %s` and fix the cause on %s, which "
                                "keeps retrying the stop; if nothing helps, reboot %s",
                                shell_operand(r->name).text, owner, owner);
    item->resource = warning_covers_one_group(fold) ? r->name : NULL;
}

const struct group_rule attention_obstacle_rule = {ATTENTION_GROUP_OBSTACLE, BY_OWNER, true,
                                                   group_has_blocked_stop, describe_blocked_stop};

static bool group_waits_out_terminate_budget(const struct finder *, struct finding *found)
{
    const struct group *g = found->group;

    found->since_ms = g->ending_since_ms;
    found->until_ms = g->ending_since_ms + g->ending_ms;
    return g->ending_ms != 0 && g->fencing_resource == 0;
}

static void describe_terminate_budget_wait(const struct finder *f, const struct fold *fold,
                                           struct attention_item *item)
{
    item->text = arena_printf(f->a,
                              "%s may still run on %s, which is down, and %s nowhere else before "
                              "%s TerminateBudget is over, in %s",
                              format_warning_subject(f, fold), get_owner_node_name(f, fold),
                              warning_covers_one_group(fold) ? "starts" : "start",
                              warning_covers_one_group(fold) ? "its" : "their",
                              attention_format_time_until(f, item->until_ms));
    item->does =
        "continues the failover when the TerminateBudget expires (the time allowed for a stop)";
}

const struct group_rule attention_ending_rule = {ATTENTION_GROUP_ENDING, BY_OWNER, false,
                                                 group_waits_out_terminate_budget,
                                                 describe_terminate_budget_wait};

static bool group_owner_is_not_fenced(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    if ((g->ending_ms != 0 && g->fencing_resource == 0) || !group_may_still_run_on_lost_owner(f, g))
        return false;
    found->since_ms = cluster_node(f->facts->cluster, g->owner)->since_ms;
    return true;
}

/* Get how a fence level has last failed since `n` went down; NULL: none has. */
static const char *find_fence_level_failure(const struct cluster *c, const struct node *n)
{
    for (unsigned i = cluster_event_count(c); i-- > 0;) {
        const struct event *e = cluster_event(c, i);

        if (e->stamp_ms < n->since_ms)
            break;
        if (e->object == OBJECT_NODE && e->id == n->id && e->cause == CAUSE_FENCING_LEVEL_FAILED)
            return e->text;
    }
    return NULL;
}

static void describe_wait_for_owner_fencing(const struct finder *f, const struct fold *fold,
                                            struct attention_item *item)
{
    const struct node *owner = cluster_node(f->facts->cluster, fold->oldest.group->owner);

    item->text = arena_printf(f->a,
                              "%s may still run on %s, which is down, and %s nowhere else before "
                              "that node is known to be off",
                              format_warning_subject(f, fold), get_owner_node_name(f, fold),
                              warning_covers_one_group(fold) ? "starts" : "start");
    if (owner->fencing.state == FENCING_UNDER_WAY)
        item->does = arena_printf(f->a, "fences node %s", owner->name);
    const char *cause = explain_disk_fencing_wait(f->facts->cluster, fold->oldest.group, f->a);
    if (cause != NULL)
        item->text = arena_printf(f->a, "%s, because %s", item->text, cause);
    item->advice = format_why_command_advice(f, fold);
    const char *failure =
        item->does != NULL ? find_fence_level_failure(f->facts->cluster, owner) : NULL;

    if (failure != NULL)
        item->text =
            arena_printf(f->a, "%s; an attempt to fence it has failed: %s", item->text, failure);
    if (failure != NULL || (cause != NULL && item->does == NULL))
        item->advice = arena_printf(f->a,
                                    "start %s again, or make sure that it is powered off and run "
                                    "`holdfast fence confirm %s`; see %s",
                                    owner->name, shell_operand(owner->name).text, item->advice);
}

const struct group_rule attention_unfenced_rule = {ATTENTION_GROUP_UNFENCED, BY_OWNER, false,
                                                   group_owner_is_not_fenced,
                                                   describe_wait_for_owner_fencing};

static bool group_is_offline_but_should_run(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    found->cause = g->why.cause;
    found->since_ms = g->since_ms;
    return g->state == GROUP_OFFLINE && group_should_run(g) &&
           !member_is_queued_but_not_expected(g) && !group_may_still_run_on_lost_owner(f, g) &&
           !group_was_stopped_with_cluster(f->facts->cluster, g);
}

static const struct node *find_paused_candidate_node(const struct finder *f, const struct group *g)
{
    for (unsigned i = 0; i < g->nowhere.candidate_count; i++) {
        const struct node *n = cluster_node(f->facts->cluster, g->nowhere.candidates[i].node);

        if (g->nowhere.candidates[i].rule == PLACEMENT_PAUSED && n != NULL &&
            n->state == NODE_PAUSED)
            return n;
    }
    return NULL;
}

/* If the group waits for its last primary, advise how to force a promotion: set the best instance's
 * promotion score by hand, with its current attribute lifetime, so that the agent can overwrite it
 * later. */
static void describe_awaited_primary(const struct finder *f, const struct fold *fold,
                                     struct attention_item *item)
{
    const struct cluster *c = f->facts->cluster;
    const struct resource *best, *last = group_awaited_primary(fold->oldest.group, &best);
    int64_t score;

    if (last == NULL)
        return;
    const char *name = arena_printf(f->a, SCORE_PREFIX "%s", last->original->name);
    uint32_t node = best->group->owner;

    if (!promotion_score(last->original, node, &score) || score < 0)
        score = 1;
    item->detail = prefix_text_with_group_names(
        f, fold,
        arena_printf(f->a, "%s waits for its last primary, %s: the other instances may lack writes",
                     fold->oldest.group->name, last->name));
    item->advice = arena_printf(
        f->a,
        "bring %s back; to promote another instance, and lose the writes that it lacks, run "
        "`holdfast attribute set%s %s`",
        last->name,
        cluster_attribute_with_lifetime(c, node, name, ATTRIBUTE_REBOOT) != NULL ? " --temporary"
                                                                                 : "",
        shell_operand_with(arena_printf(f->a, "%s=%lld", name, (long long)score), "--node",
                           cluster_node(c, node)->name)
            .text);
}

static void describe_offline_groups(const struct finder *f, const struct fold *fold,
                                    struct attention_item *item)
{
    const struct view v = {.cluster = f->facts->cluster};
    const struct group *g = fold->oldest.group;
    const struct why *why = g->nowhere.why.index != 0 ? &g->nowhere.why : &g->why;
    struct phrase phrase;

    item->detail = prefix_text_with_group_names(
        f, fold,
        arena_printf(f->a, "%s is Offline on %s: %s", g->name, get_owner_node_name(f, fold),
                     g->operation.wait == CAUSE_WAITS_FOR_PROVIDER ||
                             g->operation.wait == CAUSE_WAITS_FOR_SCORE
                         ? describe_operation_wait(g, &g->operation, &phrase)
                         : view_group_cause(&v, g, why, "Offline", &phrase)));
    item->text = arena_printf(
        f->a, "%s %s %s and should be Online", format_warning_subject(f, fold),
        warning_covers_one_group(fold) ? "has been Offline for" : "have been Offline for up to",
        attention_format_time_since(f, item->since_ms));
    if (view_group_recovers(&v, g))
        item->does = arena_printf(f->a, "starts group %s when its wait is over", g->name);
    item->advice = format_why_command_advice(f, fold);

    const char *unmet = group_unmet_requirement(g, cluster_node(v.cluster, g->owner));
    if (unmet != NULL && g->operation.wait == CAUSE_WAITS_FOR_NODE) {
        item->detail = prefix_text_with_group_names(
            f, fold,
            arena_printf(f->a, "%s requires %s, which %s does not meet%s", g->name,
                         password_mask("Requires", unmet, f->a), get_owner_node_name(f, fold),
                         g->set == NULL ? ", and no other node can take it" : ""));
        item->advice = arena_printf(f->a, "check `holdfast node attributes`; %s", item->advice);
    }
    if (tracked_check_bars_node(g, cluster_node(v.cluster, g->owner)) &&
        g->operation.wait == CAUSE_WAITS_FOR_NODE)
        item->detail = prefix_text_with_group_names(
            f, fold,
            arena_printf(f->a,
                         "%s requires its tracked check, which passes on no node that can "
                         "take it",
                         g->name));

    describe_awaited_primary(f, fold, item);

    const char *data = explain_wait_for_data(v.cluster, g, f->a);
    if (data != NULL) {
        item->text = arena_printf(f->a, "%s: %s", item->text, data);
        item->detail = prefix_text_with_group_names(f, fold, data);
        return;
    }
    const struct node *paused = find_paused_candidate_node(f, g);
    if (paused != NULL)
        item->advice = arena_printf(f->a, "%s is paused, so `holdfast node resume %s` may help; %s",
                                    paused->name, shell_operand(paused->name).text, item->advice);
}

const struct group_rule attention_offline_rule = {ATTENTION_GROUP_OFFLINE, BY_CAUSE, false,
                                                  group_is_offline_but_should_run,
                                                  describe_offline_groups};

static bool group_is_partly_online(const struct finder *, struct finding *found)
{
    const struct group *g = found->group;
    const struct resource *r = g->state == GROUP_PARTIAL_ONLINE ? find_unhealthy_resource(g) : NULL;

    if (r == NULL)
        return false;
    found->cause = r->why.cause;
    found->since_ms = r->since_ms;
    return true;
}

static const char *explain_unhealthy_resource(const struct finder *f, const struct resource *r)
{
    const struct said said = {.object = OBJECT_RESOURCE,
                              .state = resource_state_name(r->state),
                              .cause = r->why.cause,
                              .command = r->why.command,
                              .node = cluster_node_name(f->facts->cluster, r->group->owner),
                              .resource = r->name};
    struct phrase phrase;
    const char *what = "was never started";

    if (r->embedded_failure && r->status_code == 0 && r->status_text != NULL)
        what = arena_printf(f->a, "is running, but a component inside it has failed: %s",
                            r->status_text);
    else if (r->state == RESOURCE_ONLINE)
        what = r->embedded_failure ? "is running, but a component inside it has failed"
                                   : "waits to stop";
    else if (resource_will_start(r))
        what = "waits for a resource that it depends on";
    else if (r->why.cause != CAUSE_CREATED)
        what = arena_printf(f->a, "does not run: %s", view_cause_text(&said, &phrase));
    return arena_printf(f->a, "%s of %s %s", r->name, r->group->name, what);
}

static void describe_partly_online(const struct finder *f, const struct fold *fold,
                                   struct attention_item *item)
{
    const struct resource *r = find_unhealthy_resource(fold->oldest.group);
    const char *problem = explain_unhealthy_resource(f, r);

    item->detail = prefix_text_with_group_names(f, fold, problem);
    item->text = warning_covers_one_group(fold) ? arena_printf(f->a, "resource %s", problem)
                                                : arena_printf(f->a, "%s are only partly online",
                                                               format_warning_subject(f, fold));
    item->advice = r->state != RESOURCE_OFFLINE
                       ? format_why_command_advice(f, fold)
                       : arena_printf(f->a,
                                      "`holdfast resource online %s`; if it should not run, "
                                      "`holdfast resource offline %s`",
                                      shell_operand(r->name).text, shell_operand(r->name).text);
}

const struct group_rule attention_incomplete_rule = {
    ATTENTION_GROUP_INCOMPLETE, BY_CAUSE, true, group_is_partly_online, describe_partly_online};

static bool group_has_lost_saved_state(const struct finder *, struct finding *found)
{
    return note_resource_found(found, find_resource_with_lost_state(found->group));
}

static void describe_lost_saved_state(const struct finder *f, const struct fold *fold,
                                      struct attention_item *item)
{
    const struct resource *r = find_resource_with_lost_state(fold->oldest.group);
    const char *loss = arena_printf(f->a, "%s of %s was not resumed on %s: %s", r->name,
                                    r->group->name, get_owner_node_name(f, fold),
                                    r->status_text != NULL ? r->status_text : "its state is lost");

    item->detail = prefix_text_with_group_names(f, fold, loss);
    item->text = warning_covers_one_group(fold)
                     ? arena_printf(f->a, "resource %s", loss)
                     : arena_printf(f->a, "%s started without resuming their saved state",
                                    format_warning_subject(f, fold));
    item->advice = arena_printf(f->a,
                                "check the resource's data as after a power failure, then "
                                "acknowledge the loss with `holdfast resource online %s`",
                                shell_operand(r->name).text);
    item->resource = warning_covers_one_group(fold) ? r->name : NULL;
}

const struct group_rule attention_state_lost_rule = {
    ATTENTION_STATE_LOST, BY_OWNER, true, group_has_lost_saved_state, describe_lost_saved_state};

static bool group_has_queued_operation(const struct finder *, struct finding *found)
{
    const struct operation *op = &found->group->operation;

    found->cause = op->wait;
    found->since_ms = op->since_ms;
    return !member_is_queued_but_not_expected(found->group) && op->queued;
}

static void describe_queued_operation(const struct finder *f, const struct fold *fold,
                                      struct attention_item *item)
{
    struct phrase phrase;

    item->text = arena_printf(
        f->a, "%s: %s operation is queued: %s", format_warning_subject(f, fold),
        warning_covers_one_group(fold) ? "its" : "each one's",
        describe_operation_wait(warning_covers_one_group(fold) ? fold->oldest.group : NULL,
                                &fold->oldest.group->operation, &phrase));
    item->does = "begins the queued operation as soon as it can";
}

const struct group_rule attention_queued_rule = {
    ATTENTION_GROUP_QUEUED, BY_CAUSE, false, group_has_queued_operation, describe_queued_operation};
