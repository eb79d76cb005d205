/* What needs care in a group, and the words for it. attention_fold.c makes items by these rules. */
#include "base/duration.h"
#include "base/error.h"
#include "node/api/attention_private.h"
#include "node/api/standing.h"
#include "node/api/views_private.h"

/* ------------------------------------------------------------------ words */

static bool is_one(const struct fold *fold)
{
    return fold->names.count == 1;
}

/* Get "group web", or "groups a, b, c, d, e and 7 more". */
static const char *subject(const struct finder *f, const struct fold *fold)
{
    return arena_printf(f->a, "group%s %s", plural_s(fold->names.count),
                        attention_names_text(f, &fold->names));
}

static const char *ask_why(const struct finder *f, const struct fold *fold)
{
    return arena_printf(f->a, "`holdfast why %s`", fold->names.first[0]);
}

static const char *owner_name(const struct finder *f, const struct fold *fold)
{
    return cluster_node_name(f->facts->cluster, fold->oldest.group->owner);
}

/* Get "job failed on n2: exited with status 1 (error 5038)". `text` may be NULL. */
static const char *failure_text(const struct finder *f, const struct resource *r, uint32_t node,
                                uint32_t code, const char *text)
{
    const char *name = cluster_node_name(f->facts->cluster, node);

    return arena_printf(f->a, "%s failed on %s: %s (error %u)", r->name,
                        name != NULL ? name : "a former node",
                        text != NULL && text[0] != '\0' ? text : error_text(code), code);
}

/* ------------------------------------------------------------------ rules */

static bool may_still_run(const struct finder *f, const struct group *g)
{
    return view_group_may_still_run(&(struct view){.cluster = f->facts->cluster}, g);
}

static bool has_obstacle(const struct finder *f, struct finding *found)
{
    const struct resource *r = view_obstructed_resource(found->group);

    (void)f;
    if (r == NULL)
        return false;
    found->since_ms = r->since_ms;
    return true;
}

static void describe_obstacle(const struct finder *f, const struct fold *fold,
                              struct attention_item *item)
{
    const struct resource *r = view_obstructed_resource(fold->oldest.group);
    const char *owner = owner_name(f, fold);

    item->text = is_one(fold)
                     ? arena_printf(f->a, "resource %s of group %s is being ended on %s, and %s",
                                    r->name, r->group->name, owner, r->obstacle)
                     : arena_printf(f->a, "resources of %s are being ended on %s, and cannot end",
                                    subject(f, fold), owner);
    item->advice = arena_printf(f->a,
                                "read `holdfast resource logs %s` and mend the cause on %s, which "
                                "keeps trying; if nothing helps, reboot %s",
                                r->name, owner, owner);
    item->resource = is_one(fold) ? r->name : NULL;
}

static bool is_ending(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    (void)f;
    found->since_ms = g->ending_since_ms;
    found->until_ms = g->ending_since_ms + g->ending_ms;
    return g->ending_ms != 0;
}

static void describe_ending(const struct finder *f, const struct fold *fold,
                            struct attention_item *item)
{
    item->text =
        arena_printf(f->a,
                     "%s may still run on %s, which is down, and %s nowhere else before "
                     "%s TerminateBudget is over, in %s",
                     subject(f, fold), owner_name(f, fold), is_one(fold) ? "starts" : "start",
                     is_one(fold) ? "its" : "their", attention_time_until(f, item->until_ms));
    item->does = "goes on with the failover then";
    item->advice = ask_why(f, fold);
}

static bool is_unfenced(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    if (g->ending_ms != 0 || !may_still_run(f, g))
        return false;
    found->since_ms = cluster_node(f->facts->cluster, g->owner)->since_ms;
    return true;
}

static void describe_unfenced(const struct finder *f, const struct fold *fold,
                              struct attention_item *item)
{
    const struct node *owner = cluster_node(f->facts->cluster, fold->oldest.group->owner);

    item->text =
        arena_printf(f->a,
                     "%s may still run on %s, which is down, and %s nowhere else before "
                     "that node is known to be off",
                     subject(f, fold), owner_name(f, fold), is_one(fold) ? "starts" : "start");
    if (owner->fencing.state == FENCING_UNDER_WAY)
        item->does = arena_printf(f->a, "fences node %s", owner->name);
    item->advice = ask_why(f, fold);
}

static bool is_failed(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;
    const struct resource *r = g->state == GROUP_FAILED ? view_failed_resource(g) : NULL;

    (void)f;
    if (r == NULL)
        return false;
    found->cause = r->maintenance ? CAUSE_FAILED : r->verdict.cause;
    if (standing_has_failed_as_planned(g))
        found->cause = CAUSE_IN_MAINTENANCE;
    found->since_ms = g->since_ms;
    return true;
}

/* Get what is planned for the Failed group `g`; NULL: nothing. */
static const char *plan_after_failure(const struct finder *f, const struct group *g)
{
    const struct resource *r = view_failed_resource(g);
    uint64_t at_ms = r->restart_at_ms != 0 ? r->restart_at_ms : r->retry_at_ms;

    if (at_ms == 0)
        return NULL;
    return arena_printf(f->a, "starts resource %s again in %s", r->name,
                        attention_time_until(f, at_ms));
}

/* Tell how the first Failed resource of `g` has failed, and what was decided about that. */
static const char *failure_in_words(const struct finder *f, const struct group *g)
{
    const struct resource *r = view_failed_resource(g);
    const char *owner = cluster_node_name(f->facts->cluster, g->owner);
    struct phrase phrase;

    return arena_printf(f->a, "%s; %s",
                        failure_text(f, r, g->owner, r->status_code, r->status_text),
                        cause_text(r->verdict.cause, owner, &phrase));
}

/* Put the names of several groups before `text`, which speaks of the oldest. */
static const char *with_names(const struct finder *f, const struct fold *fold, const char *text)
{
    return is_one(fold) ? text
                        : arena_printf(f->a, "%s. The first: %s",
                                       attention_names_text(f, &fold->names), text);
}

static void describe_failed(const struct finder *f, const struct fold *fold,
                            struct attention_item *item)
{
    const struct group *g = fold->oldest.group;
    const char *time = attention_time_since(f, item->since_ms);

    item->text =
        is_one(fold)
            ? arena_printf(f->a, "group %s has been Failed for %s%s", g->name, time,
                           g->persistent_online ? " and should be Online" : "")
            : arena_printf(f->a, "%s have been Failed for up to %s", subject(f, fold), time);
    item->detail = with_names(f, fold, failure_in_words(f, g));
    item->does = plan_after_failure(f, g);
    item->resource = is_one(fold) ? view_failed_resource(g)->name : NULL;
    if (standing_has_failed_as_planned(g)) {
        item->severity = SEVERITY_NOTICE;
        item->text =
            arena_printf(f->a, "%s: Failed in maintenance, for %s", subject(f, fold), time);
        item->title = is_one(fold) ? arena_printf(f->a, "%s is down in maintenance", g->name)
                                   : arena_printf(f->a, "%u groups are down in maintenance",
                                                  fold->names.count);
        item->does = "recovers it when the maintenance ends";
    }
    item->advice = ask_why(f, fold);
}

static bool is_offline(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;

    found->cause = g->why.cause;
    found->since_ms = g->since_ms;
    return g->state == GROUP_OFFLINE && g->persistent_online && !may_still_run(f, g);
}

/* Get a node that was passed over for `g` because it is paused, and still is; NULL: none. */
static const struct node *paused_candidate(const struct finder *f, const struct group *g)
{
    for (unsigned i = 0; i < g->nowhere.candidate_count; i++) {
        const struct node *n = cluster_node(f->facts->cluster, g->nowhere.candidates[i].node);

        if (g->nowhere.candidates[i].rule == PLACEMENT_PAUSED && n != NULL &&
            n->state == NODE_PAUSED)
            return n;
    }
    return NULL;
}

static void describe_offline(const struct finder *f, const struct fold *fold,
                             struct attention_item *item)
{
    const struct view v = {.cluster = f->facts->cluster};
    const struct group *g = fold->oldest.group;
    const struct why *why = g->nowhere.why.index != 0 ? &g->nowhere.why : &g->why;
    struct phrase phrase;

    item->detail =
        with_names(f, fold,
                   arena_printf(f->a, "%s is Offline on %s: %s", g->name, owner_name(f, fold),
                                view_group_cause(&v, g, why, "Offline", &phrase)));
    item->text = arena_printf(f->a, "%s %s %s and should be Online", subject(f, fold),
                              is_one(fold) ? "has been Offline for" : "have been Offline for up to",
                              attention_time_since(f, item->since_ms));
    if (view_group_recovers(&v, g))
        item->does = arena_printf(f->a, "starts group %s when its wait is over", g->name);
    item->advice = ask_why(f, fold);

    const struct node *paused = paused_candidate(f, g);
    if (paused != NULL)
        item->advice = arena_printf(f->a, "%s is paused, so `holdfast node resume %s` may help; %s",
                                    paused->name, paused->name, item->advice);
}

/* Return whether `g` is Failed, and nothing starts it before `until_ms`. */
static bool is_given_up(const struct finder *f, const struct group *g, uint64_t until_ms)
{
    const struct resource *r = view_failed_resource(g);

    return g->state == GROUP_FAILED && (r->retry_at_ms == 0 || r->retry_at_ms >= until_ms) &&
           !view_group_recovers(&(struct view){.cluster = f->facts->cluster}, g);
}

/* The item lasts through each failure and restart, or no alert would ever be due. */
static bool keeps_failing(const struct finder *f, struct finding *found)
{
    struct streak streak;

    if (!streak_of_group(&f->streaks, found->group, f->facts->now_ms, &streak))
        return false;
    found->cause = CAUSE_FAILED;
    found->since_ms = streak.first_ms;
    found->until_ms = streak.last_ms + STREAK_QUIET_MS;
    return !is_given_up(f, found->group, found->until_ms);
}

static void describe_failing(const struct finder *f, const struct fold *fold,
                             struct attention_item *item)
{
    struct streak s = {0};

    streak_of_group(&f->streaks, fold->oldest.group, f->facts->now_ms, &s);
    const struct resource *r = cluster_resource(f->facts->cluster, s.resource);
    const char *how = s.last != NULL ? failure_text(f, r, s.last->node, s.last->code, s.last->text)
                                     : arena_printf(f->a, "%s failed", r->name);
    const char *failures = arena_printf(f->a, "%u failures within %s; the last one %s ago: %s",
                                        s.count, text_duration(f->a, s.last_ms - s.first_ms),
                                        attention_time_since(f, s.last_ms), how);

    item->detail = with_names(f, fold, failures);
    item->text = is_one(fold)
                     ? arena_printf(f->a, "%s keeps failing: %s", subject(f, fold), failures)
                     : arena_printf(f->a, "%s keep failing", subject(f, fold));
    item->does = arena_printf(f->a,
                              "starts it again as its limits allow, and ends this warning "
                              "after %s without a failure",
                              text_duration(f->a, STREAK_QUIET_MS));
    item->advice = arena_printf(f->a, "read `holdfast resource logs %s`", r->name);
    item->resource = is_one(fold) ? r->name : NULL;
}

static bool is_incomplete(const struct finder *f, struct finding *found)
{
    const struct group *g = found->group;
    const struct resource *r = g->state == GROUP_PARTIAL_ONLINE ? standing_culprit(g) : NULL;

    (void)f;
    if (r == NULL)
        return false;
    found->cause = r->why.cause;
    found->since_ms = r->since_ms;
    return true;
}

/* Tell why `r`, of a group that runs in part, is not as wanted. */
static const char *lack_in_words(const struct finder *f, const struct resource *r)
{
    const struct said said = {.object = OBJECT_RESOURCE,
                              .state = resource_state_name(r->state),
                              .cause = r->why.cause,
                              .command = r->why.command,
                              .node = cluster_node_name(f->facts->cluster, r->group->owner),
                              .resource = r->name};
    struct phrase phrase;
    const char *what = "was never started";

    if (r->state == RESOURCE_ONLINE)
        what = r->embedded_failure ? "runs, but something within it has failed" : "waits to stop";
    else if (resource_will_start(r))
        what = "waits for a resource that it depends on";
    else if (r->why.cause != CAUSE_CREATED)
        what = arena_printf(f->a, "does not run: %s", view_cause_text(&said, &phrase));
    return arena_printf(f->a, "%s of %s %s", r->name, r->group->name, what);
}

static void describe_incomplete(const struct finder *f, const struct fold *fold,
                                struct attention_item *item)
{
    const struct resource *r = standing_culprit(fold->oldest.group);
    const char *lack = lack_in_words(f, r);

    item->detail = with_names(f, fold, lack);
    item->text = is_one(fold) ? arena_printf(f->a, "resource %s", lack)
                              : arena_printf(f->a, "%s run only in part", subject(f, fold));
    item->advice = r->state != RESOURCE_OFFLINE
                       ? ask_why(f, fold)
                       : arena_printf(f->a,
                                      "`holdfast resource online %s`; if it is not to run, "
                                      "`holdfast resource offline %s`",
                                      r->name, r->name);
}

static bool has_no_failover(const struct finder *f, struct finding *found)
{
    found->since_ms = found->group->failovers_since_ms;
    return group_failovers_used_up(f->facts->cluster, found->group, &found->until_ms);
}

static void describe_no_failover(const struct finder *f, const struct fold *fold,
                                 struct attention_item *item)
{
    const struct group *g = fold->oldest.group;

    if (is_one(fold))
        item->text = arena_printf(f->a,
                                  "group %s has had %u failover%s within %s, as many as "
                                  "FailoverThreshold allows: if it fails again within %s and "
                                  "restarts do not help, it stays Failed",
                                  g->name, g->failovers, plural_s(g->failovers),
                                  attention_time_since(f, item->since_ms),
                                  attention_time_until(f, item->until_ms));
    else
        item->text = arena_printf(f->a,
                                  "%s have had as many failovers as FailoverThreshold allows: if "
                                  "one fails again and restarts do not help, it stays Failed",
                                  subject(f, fold));
    item->advice = arena_printf(f->a,
                                "%s; once the cause is mended, `holdfast group online %s` gives it "
                                "all failovers again",
                                ask_why(f, fold), fold->names.first[0]);
}

static bool is_queued(const struct finder *f, struct finding *found)
{
    const struct operation *op = &found->group->operation;

    (void)f;
    found->cause = op->wait;
    found->since_ms = op->since_ms;
    return op->queued;
}

static void describe_queued(const struct finder *f, const struct fold *fold,
                            struct attention_item *item)
{
    struct phrase phrase;

    item->text = arena_printf(f->a, "%s: %s operation is queued: %s", subject(f, fold),
                              is_one(fold) ? "its" : "each one's",
                              cause_text(fold->oldest.group->operation.wait, NULL, &phrase));
    item->does = "begins the operation as soon as it can";
    item->advice = ask_why(f, fold);
}

const struct group_rule attention_group_rules[] = {
    {ATTENTION_GROUP_OBSTACLE, BY_OWNER, true, has_obstacle, describe_obstacle},
    {ATTENTION_GROUP_ENDING, BY_OWNER, false, is_ending, describe_ending},
    {ATTENTION_GROUP_UNFENCED, BY_OWNER, false, is_unfenced, describe_unfenced},
    {ATTENTION_GROUP_FAILED, BY_CAUSE, true, is_failed, describe_failed},
    {ATTENTION_GROUP_OFFLINE, BY_CAUSE, false, is_offline, describe_offline},
    {ATTENTION_GROUP_LATE, BY_OWNER, true, attention_is_late, attention_describe_late},
    {ATTENTION_GROUP_FAILING, BY_CAUSE, true, keeps_failing, describe_failing},
    {ATTENTION_GROUP_INCOMPLETE, BY_CAUSE, true, is_incomplete, describe_incomplete},
    {ATTENTION_FAILOVERS_USED_UP, BY_OWNER, true, has_no_failover, describe_no_failover},
    {ATTENTION_GROUP_QUEUED, BY_CAUSE, false, is_queued, describe_queued},
};
const unsigned attention_group_rule_count =
    sizeof attention_group_rules / sizeof attention_group_rules[0];
