/* The rules for group sets that run fewer copies than they should, run against their desired state,
 * or have trouble with their replication. */
#include "base/format/shell_quote.h"
#include "groupmgr/attributes.h"
#include "groupmgr/set_state.h"
#include "node/explain/attention_private.h"
#include "node/views/badge.h"
#include "node/views/parts.h"
#include "node/views/view_role.h"
#include "node/views/view_set.h"

enum { GRACE_MS = 5000, AGENT_CHECK_MS = 10000 };

static bool lacks_copies(const struct finder *f, struct finding *found)
{
    const struct group *set = found->group;
    unsigned running = 0;

    if (!group_is_set(set) || !set->persistent_online || set->state == GROUP_PENDING ||
        badge_is_stopped_with_cluster(f->facts->cluster, set))
        return false;
    for (unsigned i = 0; i < set->member_count; i++)
        running += set->members[i]->state == GROUP_ONLINE ||
                   set->members[i]->state == GROUP_PARTIAL_ONLINE;
    found->cause = CAUSE_COPY_NEEDED;
    found->since_ms = set->since_ms;
    return running < set_state_summary(set).expected;
}

static void describe_missing_copies(const struct finder *f, const struct fold *fold,
                                    struct attention_item *item)
{
    const struct group *set = fold->oldest.group;
    struct set_state_summary census = set_state_summary(set);

    if (set->state != GROUP_PARTIAL_ONLINE)
        item->severity = SEVERITY_CRITICAL;
    if (!fold_has_one_group(fold))
        item->text = arena_printf(f->a, "%s run too few copies", fold_subject(f, fold));
    else if (set->state != GROUP_PARTIAL_ONLINE)
        item->text = arena_printf(f->a, "group %s should be Online, and no copy runs", set->name);
    else
        item->text = arena_printf(f->a, "group %s runs %u of %u copies", set->name, census.online,
                                  census.expected);
    item->advice = fold_why_command(f, fold);
}

const struct group_rule attention_copies_rule = {ATTENTION_COPIES_MISSING, BY_CAUSE, true,
                                                 lacks_copies, describe_missing_copies};

/* A set may run although its desired state is Offline; no spare then replaces a lost copy. A client
 * may have started a single member or, below SET_OPERATION_LEVEL, a stop was refused. */
static bool runs_against_desired_state(const struct finder *f, struct finding *found)
{
    const struct group *set = found->group;

    (void)f;
    for (unsigned i = 0; i < set->resource_count; i++)
        if (view_resource_is_wanted(set->resources[i]))
            return false;
    found->cause = CAUSE_NOT_WANTED;
    found->since_ms = set->since_ms;
    return !set->persistent_online &&
           (set->state == GROUP_ONLINE || set->state == GROUP_PARTIAL_ONLINE);
}

static void describe_undesired_copies(const struct finder *f, const struct fold *fold,
                                      struct attention_item *item)
{
    const char *name = fold->oldest.group->name;

    item->text = arena_printf(f->a, "%s %s desired state is Offline, so no spare would take over",
                              fold_subject(f, fold),
                              fold_has_one_group(fold) ? "runs, but its" : "run, but their");
    item->advice = arena_printf(f->a,
                                "`holdfast group online %s`; if it should not run, `holdfast "
                                "group offline %s`",
                                shell_operand(name).text, shell_operand(name).text);
}

const struct group_rule attention_unwanted_rule = {ATTENTION_COPIES_UNWANTED, BY_CAUSE, true,
                                                   runs_against_desired_state,
                                                   describe_undesired_copies};

static void describe_copy_problem(const struct finder *f, const struct fold *fold,
                                  const struct resource *r, const char *problem,
                                  struct attention_item *item)
{
    const char *state = replication_text(f->facts->cluster, r, f->a);
    const char *text = arena_printf(f->a, "copy %s %s (%s)", r->name, problem, state);

    item->text = fold_prefix_names(f, fold, text);
    item->advice = fold_why_command(f, fold);
}

static bool has_waiting_commits(const struct finder *f, struct finding *found)
{
    return group_waiting_primary(f->facts->cluster, found->group) != NULL;
}

static void describe_waiting_commits(const struct finder *f, const struct fold *fold,
                                     struct attention_item *item)
{
    describe_copy_problem(f, fold, group_waiting_primary(f->facts->cluster, fold->oldest.group),
                          "has too few standbys to confirm its commits", item);
}

const struct group_rule attention_commits_rule = {ATTENTION_COMMITS_WAIT, BY_OWNER, true,
                                                  has_waiting_commits, describe_waiting_commits};

/* Return whether `copy` should have a score by now. Scores are missing for a moment after a start
 * or a promotion: an agent sets them in its next check, or in the one after if the standby had not
 * connected yet. While no copy is promoted, any problem is that of the promotion's group. */
static bool is_score_due(const struct finder *f, const struct resource *copy)
{
    const struct resource *p = resource_promotion(copy);
    uint64_t check_ms = copy->looks_alive_ms != UINT32_MAX ? copy->looks_alive_ms : AGENT_CHECK_MS;
    uint64_t grace_ms = GRACE_MS + (copy_has_report(f->facts->cluster, copy) ? 0 : 2 * check_ms);

    return resource_visible_state(p) == RESOURCE_ONLINE &&
           f->facts->now_ms >= view_most_urgent_copy(p)->since_ms + grace_ms &&
           f->facts->now_ms >= copy->since_ms + grace_ms;
}

static const struct resource *find_standby_without_score(const struct finder *f,
                                                         const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (copy_is_standby(g->resources[i]) && !copy_can_take_over(g->resources[i]) &&
            is_score_due(f, g->resources[i]))
            return g->resources[i];
    return NULL;
}

static bool has_standby_without_score(const struct finder *f, struct finding *found)
{
    return find_standby_without_score(f, found->group) != NULL;
}

/* ocf:heartbeat:pgsql scores only its synchronous standby, and marks the other healthy ones. */
static void describe_missing_score(const struct finder *f, const struct fold *fold,
                                   struct attention_item *item)
{
    const struct resource *copy = find_standby_without_score(f, fold->oldest.group);
    const char *status = cluster_attribute(f->facts->cluster, copy->group->owner,
                                           arena_printf(f->a, "%s-status", copy->original->name));
    bool is_last = copy_count_other_promotable(copy) < 2;

    if (is_last)
        item->severity = SEVERITY_CRITICAL;
    else if (status != NULL && (!strcmp(status, "HS:potential") || !strcmp(status, "HS:async")))
        item->severity = SEVERITY_NOTICE;
    describe_copy_problem(
        f, fold, copy,
        is_last ? "has no valid score, nor has any other standby" : "has no valid score", item);
}

const struct group_rule attention_behind_rule = {ATTENTION_COPY_BEHIND, BY_OWNER, true,
                                                 has_standby_without_score, describe_missing_score};
