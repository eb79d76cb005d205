/* What needs care in a group, and the words for it. attention_fold.c makes items by these rules. */
#include "base/error.h"
#include "node/api/attention_private.h"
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

/* ------------------------------------------------------------------ rules */

static bool has_obstacle(const struct view *v, struct finding *found)
{
    const struct resource *r = view_obstructed_resource(found->group);

    (void)v;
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
}

static bool is_ending(const struct view *v, struct finding *found)
{
    const struct group *g = found->group;

    (void)v;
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

static bool is_unfenced(const struct view *v, struct finding *found)
{
    const struct group *g = found->group;

    if (g->ending_ms != 0 || !view_group_may_still_run(v, g))
        return false;
    found->since_ms = cluster_node(v->cluster, g->owner)->since_ms;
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

static bool is_failed(const struct view *v, struct finding *found)
{
    const struct group *g = found->group;
    const struct resource *r = g->state == GROUP_FAILED ? view_failed_resource(g) : NULL;

    (void)v;
    if (r == NULL)
        return false;
    found->cause = r->verdict.cause;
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
    bool has_words = r->status_text != NULL && r->status_text[0] != '\0';
    struct phrase phrase;

    return arena_printf(f->a, "%s failed on %s: %s (%u); %s", r->name, owner,
                        has_words ? r->status_text : error_text(r->status_code), r->status_code,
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
    item->advice = ask_why(f, fold);
}

static bool is_offline(const struct view *v, struct finding *found)
{
    const struct group *g = found->group;

    found->cause = g->why.cause;
    found->since_ms = g->since_ms;
    return g->state == GROUP_OFFLINE && g->persistent_online && !view_group_may_still_run(v, g);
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
}

static bool has_no_failover(const struct view *v, struct finding *found)
{
    found->since_ms = found->group->failovers_since_ms;
    return group_failovers_used_up(v->cluster, found->group, &found->until_ms);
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

static bool is_queued(const struct view *v, struct finding *found)
{
    const struct operation *op = &found->group->operation;

    (void)v;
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
    {ATTENTION_FAILOVERS_USED_UP, BY_OWNER, true, has_no_failover, describe_no_failover},
    {ATTENTION_GROUP_QUEUED, BY_CAUSE, false, is_queued, describe_queued},
};
const unsigned attention_group_rule_count =
    sizeof attention_group_rules / sizeof attention_group_rules[0];
