/* Health warnings for group sets (clones) that run too few instances, run against their desired
 * state, or have replication problems. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/set_state.h"
#include "node/status/views/badge.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_role.h"
#include "node/status/views/view_set.h"
#include "node/status/warnings/attention_private.h"

enum { GRACE_MS = 5000, AGENT_CHECK_MS = 10000 };

static bool set_runs_too_few_instances(const struct finder *f, struct finding *found)
{
    const struct group *set = found->group;
    unsigned running = 0;

    if (!group_is_set(set) || !set->persistent_online || set->state == GROUP_PENDING ||
        group_was_stopped_with_cluster(f->facts->cluster, set))
        return false;
    for (unsigned i = 0; i < set->member_count; i++)
        running += set->members[i]->state == GROUP_ONLINE ||
                   set->members[i]->state == GROUP_PARTIAL_ONLINE;
    found->cause = CAUSE_COPY_NEEDED;
    found->since_ms = set->since_ms;
    return running < set_state_summary(set).expected;
}

static void describe_missing_instances(const struct finder *f, const struct fold *fold,
                                       struct attention_item *item)
{
    const struct group *set = fold->oldest.group;
    struct set_state_summary census = set_state_summary(set);

    if (set->state != GROUP_PARTIAL_ONLINE)
        item->severity = SEVERITY_CRITICAL;
    if (!warning_covers_one_group(fold))
        item->text = arena_printf(f->a, "%s run too few copies", format_warning_subject(f, fold));
    else if (set->state != GROUP_PARTIAL_ONLINE)
        item->text = arena_printf(f->a, "group %s should be Online, and no copy runs", set->name);
    else
        item->text = arena_printf(f->a, "group %s runs %u of %u copies", set->name, census.online,
                                  census.expected);
}

const struct group_rule attention_copies_rule = {ATTENTION_COPIES_MISSING, BY_CAUSE, true,
                                                 set_runs_too_few_instances,
                                                 describe_missing_instances};

/* Return whether a group set (clone) runs although its desired state is Offline, so that no lost
 * instance is replaced. A client may have started one member. */
static bool group_set_runs_but_should_not(const struct finder *, struct finding *found)
{
    const struct group *set = found->group;

    for (unsigned i = 0; i < set->resource_count; i++)
        if (view_resource_is_wanted(set->resources[i]))
            return false;
    found->cause = CAUSE_NOT_WANTED;
    found->since_ms = set->since_ms;
    return !set->persistent_online &&
           (set->state == GROUP_ONLINE || set->state == GROUP_PARTIAL_ONLINE);
}

static void describe_set_that_should_be_offline(const struct finder *f, const struct fold *fold,
                                                struct attention_item *item)
{
    item->text = arena_printf(f->a, "%s %s desired state is Offline, so no spare would take over",
                              format_warning_subject(f, fold),
                              warning_covers_one_group(fold) ? "runs, but its" : "run, but their");
}

const struct group_rule attention_unwanted_rule = {ATTENTION_COPIES_UNWANTED, BY_CAUSE, true,
                                                   group_set_runs_but_should_not,
                                                   describe_set_that_should_be_offline};

static void describe_replication_problem(const struct finder *f, const struct fold *fold,
                                         const struct resource *r, const char *problem,
                                         struct attention_item *item)
{
    const char *state = replication_text(f->facts->cluster, r, f->a);
    const char *text = arena_printf(f->a, "copy %s %s (%s)", r->name, problem, state);

    item->text = prefix_text_with_group_names(f, fold, text);
}

static bool group_has_waiting_commits(const struct finder *f, struct finding *found)
{
    return find_primary_with_waiting_commits(f->facts->cluster, found->group) != NULL;
}

static void describe_waiting_commits(const struct finder *f, const struct fold *fold,
                                     struct attention_item *item)
{
    describe_replication_problem(
        f, fold, find_primary_with_waiting_commits(f->facts->cluster, fold->oldest.group),
        "hangs, or has too few standbys to confirm its commits", item);
}

const struct group_rule attention_commits_rule = {
    ATTENTION_COMMITS_WAIT, BY_OWNER, true, group_has_waiting_commits, describe_waiting_commits};

/* Return whether the instance `copy` should have a promotion score by now. After a start or a
 * promotion, an agent sets scores in its next check, or in the one after if the standby had not
 * connected yet. While no instance is promoted, the promotion's group reports any problem. */
static bool promotion_score_is_overdue(const struct finder *f, const struct resource *copy)
{
    const struct resource *p = resource_promotion(copy);
    uint64_t check_ms = copy->looks_alive_ms != UINT32_MAX ? copy->looks_alive_ms : AGENT_CHECK_MS;
    uint64_t grace_ms =
        GRACE_MS + (instance_has_replication_status(f->facts->cluster, copy) ? 0 : 2 * check_ms);

    return resource_visible_state(p) == RESOURCE_ONLINE &&
           f->facts->now_ms >= find_instance_in_worst_state(p)->since_ms + grace_ms &&
           f->facts->now_ms >= copy->since_ms + grace_ms;
}

/* A mirror is reported once: by its standby, or by its primary if no standby runs. */
static bool mirror_sync_is_overdue(const struct finder *f, const struct resource *copy)
{
    if (!mirror_copy_lacks_sync(f->facts->cluster, copy) ||
        !instance_has_replication_status(f->facts->cluster, copy) ||
        f->facts->now_ms < copy->since_ms + GRACE_MS)
        return false;
    const struct group *set = copy->group->set;

    for (unsigned i = 0; instance_is_promoted(copy) && i < set->member_count; i++)
        if (copy_is_standby(clone_instance_in_member(copy->original, set->members[i])))
            return false;
    return true;
}

static const struct resource *find_standby_without_score(const struct finder *f,
                                                         const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (mirror_sync_is_overdue(f, g->resources[i]) ||
            (copy_is_standby(g->resources[i]) && !standby_can_be_promoted(g->resources[i]) &&
             !standby_is_distant(f->facts->cluster, g->resources[i]) &&
             promotion_score_is_overdue(f, g->resources[i])))
            return g->resources[i];
    return NULL;
}

static bool group_has_standby_without_score(const struct finder *f, struct finding *found)
{
    return find_standby_without_score(f, found->group) != NULL;
}

/* Describe a database standby without a promotion score. That is only a notice if it replicates. */
static void describe_no_promotion_score(const struct finder *f, const struct fold *fold,
                                        struct attention_item *item)
{
    const struct resource *copy = find_standby_without_score(f, fold->oldest.group);
    bool is_last = count_other_promotable_instances(copy) < 2;

    if (mirror_copy_lacks_sync(f->facts->cluster, copy)) {
        item->title = arena_printf(f->a, "%s is not in sync", copy->name);
        describe_replication_problem(f, fold, copy, "is not in sync", item);
        return;
    }
    if (is_last)
        item->severity = SEVERITY_CRITICAL;
    else if (standby_replicates(f->facts->cluster, copy))
        item->severity = SEVERITY_NOTICE;
    describe_replication_problem(
        f, fold, copy,
        is_last ? "has no valid score, and no other standby has one" : "has no valid score", item);
}

const struct group_rule attention_behind_rule = {ATTENTION_COPY_BEHIND, BY_OWNER, true,
                                                 group_has_standby_without_score,
                                                 describe_no_promotion_score};
