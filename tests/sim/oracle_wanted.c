/* When all has come to rest, what should be online is online, and no operation waits in vain. The
 * causes that the cluster gives for a wait prove nothing. So the reasons are worked out here, from
 * the settings, the states of other groups, and the calls that clients have made. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/group_dependencies.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/sets.h"
#include "tests/sim/excuse.h"
#include "tests/sim/local_data.h"
#include "tests/sim/oracle.h"
#include "tests/sim/runs.h"

/* What has happened to a resource since its last start. */
static struct past {
    uint64_t resource;
    bool is_new, is_stopped_temporarily, is_cancelled, has_failed_its_stop;
    bool was_only_set, was_disabled, was_held_by_cold_start, was_moved_while_stopped;
    struct past *next;
} *pasts;

static struct past *past_of(uint64_t resource)
{
    struct past *p = pasts;

    while (p != NULL && p->resource != resource)
        p = p->next;
    if (p == NULL) {
        p = malloc(sizeof *p);
        *p = (struct past){.resource = resource, .is_new = true, .next = pasts};
        pasts = p;
    }
    return p;
}

void oracle_forget_wanted(void)
{
    for (struct past *p; (p = pasts) != NULL; free(p))
        pasts = p->next;
}

/* ------------------------------------------------------------ following calls */

static void note_cancel(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        past_of(g->resources[i]->id)->is_cancelled |= g->resources[i]->state != RESOURCE_ONLINE;
    for (unsigned i = 0; i < g->member_count; i++)
        note_cancel(g->members[i]);
}

static void note_temporary_offline(const struct resource *r)
{
    past_of(r->id)->is_stopped_temporarily = true;
    for (unsigned i = 0; i < r->group->member_count; i++)
        note_temporary_offline(clone_instance_in_member(r, r->group->members[i]));
}

static void note_desired_state(const struct group *g, const struct resource *only)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (only == NULL || g->resources[i] == only || g->resources[i]->original == only)
            past_of(g->resources[i]->id)->was_only_set |= g->resources[i]->state != RESOURCE_ONLINE;
    for (unsigned i = 0; i < g->member_count; i++)
        note_desired_state(g->members[i], only);
}

/* The resources that dependencies connect to the named one move with it. */
static void note_moved_resources(const struct cluster *c)
{
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        if (e->object == OBJECT_RESOURCE && e->command == COMMAND_RESOURCE_MOVE &&
            e->cause == CAUSE_CONFIGURED && e->to == RESOURCE_OFFLINE)
            past_of(e->id)->was_moved_while_stopped = true;
    }
}

static void note_call(const struct cluster *c, const struct command *cmd)
{
    const struct group *g = cluster_group_by_name(c, cmd->name);
    const struct resource *r = cluster_resource_by_name(c, cmd->name);

    if (cmd->kind == COMMAND_RESOURCE_MOVE)
        note_moved_resources(c);
    if (cmd->kind == COMMAND_GROUP_CANCEL)
        note_cancel(group_definition(g));
    if (cmd->kind == COMMAND_RESOURCE_OFFLINE &&
        (cmd->operate.flags & RESOURCE_OFFLINE_DO_NOT_UPDATE_PERSISTENT_STATE) != 0)
        note_temporary_offline(r);
    if (cmd->kind == COMMAND_GROUP_SET && g != NULL && cmd->settings.persistent != PERSISTENT_KEEP)
        note_desired_state(g, NULL);
    if (cmd->kind == COMMAND_RESOURCE_SET && r != NULL &&
        cmd->settings.persistent != PERSISTENT_KEEP)
        note_desired_state(r->group, r);
}

/* The settings count as they were when the start was due, since clients change them later. */
static void note_omitted_start(const struct cluster *c, const struct group *g, enum cause cause)
{
    enum { COLD_START_NEVER = 1 };
    bool has_stopped_for_a_condition =
        (cause == CAUSE_CONDITION_UNMET || cause == CAUSE_CHECK_FAILED) &&
        g->state == GROUP_OFFLINE;

    for (unsigned i = 0; i < g->resource_count; i++) {
        struct past *p = past_of(g->resources[i]->id);

        p->was_disabled |= g->priority == PRIORITY_DISABLED &&
                           (cause == CAUSE_PRIORITY_DISABLED || has_stopped_for_a_condition);
        p->was_held_by_cold_start |=
            (cause == CAUSE_COLD_START_SETTING && g->cold_start == COLD_START_NEVER) ||
            (cause == CAUSE_IGNORE_PERSISTENT_STATE &&
             cluster_settings(c)->ignore_persistent_state);
    }
}

void oracle_follow_wanted(const struct cluster *c, const struct command *cmd, bool is_accepted)
{
    local_data_follow(c);
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        if (e->object == OBJECT_GROUP && cluster_group(c, e->id) != NULL)
            note_omitted_start(c, cluster_group(c, e->id), e->cause);
        if (e->object != OBJECT_RESOURCE || e->from == e->to)
            continue;
        struct past *p = past_of(e->id);

        if (e->to == RESOURCE_ONLINE_PENDING)
            *p = (struct past){.resource = e->id, .next = p->next};
        if (e->from == RESOURCE_OFFLINE_PENDING && e->to == RESOURCE_FAILED)
            p->has_failed_its_stop = true;
    }
    if (is_accepted && cmd->name != NULL)
        note_call(c, cmd);
}

/* -------------------------------------------------------------- excluded nodes */

#define EACH_STRING(s, list)            \
    for (const char *(s) = (list).text; \
         (s) != NULL && (s) < (list).text + (list).len && *(s) != '\0'; (s) += strlen(s) + 1)

/* Get the number of the entry "NAME=NUMBER" with the name of `entry`; `absent` if there is none. */
static uint64_t amount_in(struct strings list, const char *entry, uint64_t absent)
{
    size_t len = strcspn(entry, "=") + 1;

    EACH_STRING(one, list)
    if (strncasecmp(one, entry, len) == 0)
        return strtoull(one + len, NULL, 10);
    return absent;
}

static bool runs_on(const struct group *g, const struct node *n)
{
    for (unsigned i = 0; g->owner == n->id && i < g->resource_count; i++)
        if (g->resources[i]->state == RESOURCE_ONLINE)
            return true;
    return false;
}

static bool lacks_capacity(const struct cluster *c, const struct group *g, const struct node *n)
{
    EACH_STRING(need, g->needs)
    {
        uint64_t sum = 0;

        for (const struct group *other = NULL; (other = cluster_next_group(c, other)) != NULL;)
            if (other == g || runs_on(other, n))
                sum += amount_in(other->needs, need, 0);
        if (sum > amount_in(n->capacities, need, UINT64_MAX))
            return true;
    }
    return false;
}

static bool share_a_class(const struct group *a, const struct group *b)
{
    EACH_STRING(ours, a->anti_affinity)
    EACH_STRING(theirs, b->anti_affinity)
    if (strcasecmp(ours, theirs) == 0)
        return true;
    return false;
}

static bool has_conflict(const struct cluster *c, const struct group *g, const struct node *n)
{
    for (const struct group *other = NULL; (other = cluster_next_group(c, other)) != NULL;)
        if (other != g && runs_on(other, n) && share_a_class(g, other))
            return cluster_settings(c)->enforced_anti_affinity != 0;
    return false;
}

/* Return whether the group or a member of the set `p` is Online on `n`; on any node if that is
 * NULL. */
static bool is_online_on(const struct group *p, const struct node *n)
{
    for (unsigned i = 0; i < p->member_count; i++)
        if (is_online_on(p->members[i], n))
            return true;
    return !group_is_set(p) && p->state == GROUP_ONLINE && (n == NULL || p->owner == n->id);
}

/* Return whether a provider of the `kind` is not Online on `n`, which is as for is_online_on(). */
static bool lacks_provider(const struct group *g, enum group_dependency_kind kind,
                           const struct node *n)
{
    g = group_definition(g);
    for (const struct group_dependency *d = g->providers; d < g->providers + g->provider_count; d++)
        if (group_dependency_kind(d) == kind && !is_online_on(d->group, n))
            return true;
    return false;
}

static bool lacks_score(const struct cluster *c, const struct resource *r, const struct node *n)
{
    char name[32];

    if (resource_promoted_by(r) == NULL)
        return false;
    snprintf(name, sizeof name, "master-%s", resource_promoted_by(r)->name);
    const char *score = cluster_attribute(c, n->id, name);

    return score == NULL || score[0] == '-';
}

/* Return whether the copy on `n` has not run beside the last primary, which runs and has a score.
 * That copy is not promoted, even if another rule keeps the group from the last primary's node. */
static bool may_lack_writes(const struct cluster *c, const struct resource *r, const struct node *n)
{
    const struct resource *original = resource_promoted_by(r);
    const struct resource *last = original != NULL ? last_primary(original) : NULL;
    const struct resource *copy = last != NULL ? clone_instance_on_node(original, n->id) : NULL;

    return copy != NULL && !role_has(copy, ROLE_LAST | ROLE_CURRENT) &&
           last->state == RESOURCE_ONLINE &&
           !lacks_score(c, r, cluster_node(c, last->group->owner));
}

/* These are the rows of "Excluded nodes" in docs/reference/placement.md that can hold at rest. */
static bool is_excluded(const struct cluster *c, const struct group *g, const struct node *n)
{
    const struct resource *standby;

    for (unsigned i = 0; i < g->resource_count; i++)
        if (!node_has_type(n, g->resources[i]->type) || lacks_score(c, g->resources[i], n) ||
            may_lack_writes(c, g->resources[i], n))
            return true;
    return n->paused || (g->set != NULL && g->owner != n->id) || !group_is_allowed_on(g, n) ||
           lacks_provider(g, GROUP_DEPENDENCY_SAME_NODE, n) ||
           group_unmet_requirement(g, n) != NULL || tracked_check_bars_node(g, n) ||
           group_awaited_primary(g, &standby) != NULL || has_conflict(c, g, n) ||
           lacks_capacity(c, g, n) || local_data_is_elsewhere(g, n);
}

/* A group that runs in part starts the rest on its owner only. */
static bool has_no_node(const struct cluster *c, const struct group *g)
{
    const struct node *owner = cluster_node(c, g->owner);

    if (g->operation.queued && cluster_node(c, g->operation.target) != NULL)
        return is_excluded(c, g, cluster_node(c, g->operation.target));
    if (runs_on(g, owner) && !(g->operation.queued && g->operation.kind == OPERATION_MOVE))
        return is_excluded(c, g, owner);
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (!is_excluded(c, g, n) && !(n == owner && g->operation.kind == OPERATION_MOVE))
            return false;
    return true;
}

static bool awaits_provider(const struct group *g)
{
    return lacks_provider(g, GROUP_DEPENDENCY_ANY_NODE, NULL) ||
           lacks_provider(g, GROUP_DEPENDENCY_SAME_NODE, NULL);
}

bool oracle_explains_wait(const struct cluster *c, const struct group *g)
{
    return awaits_provider(g) || has_no_node(c, g) || group_locked_offline_resource(g) != NULL;
}

/* ------------------------------------------------------------------- resources */

static bool has_enough_copies(const struct group *member)
{
    unsigned chosen = 0;

    if (member->set == NULL || member->spare == CAUSE_NONE)
        return false;
    for (unsigned i = 0; i < member->set->member_count; i++)
        chosen += member->set->members[i]->spare == CAUSE_NONE;
    return chosen >= member->set->copies;
}

static bool has_its_guest_in_another_group(const struct cluster *c, const struct resource *r)
{
    const char *guest = resource_text_property(r, "Domain");

    for (const struct run *run = runs_newest(); guest[0] != '\0' && run != NULL;
         run = run->earlier) {
        const struct resource *holder = cluster_resource(c, run->resource);

        if (run->end == RUN_LIVE && strcmp(run->claim, guest) == 0 && holder != NULL &&
            holder->group != r->group)
            return true;
    }
    return false;
}

static bool has_its_dependencies(const struct resource *r)
{
    bool stack[2 * PROVIDERS_MAX], has_all = true;
    unsigned depth = 0;

    for (unsigned i = 0; i < r->provider_count; i++)
        has_all &= r->providers[i]->state == RESOURCE_ONLINE;
    for (unsigned i = 0; i < r->expression_len; i++) {
        uint32_t item = r->expression[i];

        if (item != EXPRESSION_AND && item != EXPRESSION_OR) {
            stack[depth++] = r->providers[item]->state == RESOURCE_ONLINE;
        } else if (depth >= 2) {
            depth--;
            stack[depth - 1] = item == EXPRESSION_AND ? stack[depth - 1] && stack[depth]
                                                      : stack[depth - 1] || stack[depth];
        }
    }
    return depth > 0 ? stack[0] : has_all;
}

/* A RetryPeriodOnFailure other than `auto` is no shorter than RestartPeriod. */
static bool is_retried_in_time(const struct cluster *c, const struct resource *r)
{
    uint64_t most_ms = r->retry_period_ms;

    if (r->retry_period_ms != RETRY_PERIOD_MS_DEFAULT - 1 && r->restart_period_ms > most_ms)
        most_ms = r->restart_period_ms;
    return r->retry_at_ms != 0 &&
           r->retry_at_ms <= cluster_now_ms(c) + most_ms + r->restart_delay_ms + 1;
}

bool oracle_excuses_omitted_start(const struct resource *r)
{
    const struct past *p = past_of(r->id);

    return excuse(EXCUSE_PRIORITY_DISABLED, p->was_disabled) ||
           excuse(EXCUSE_COLD_START_SETTING, p->was_held_by_cold_start);
}

/* Return whether only a client, or a retry that is due later, is to start `r`. */
static bool awaits_client(const struct cluster *c, const struct resource *r)
{
    const struct past *p = past_of(r->id);

    if (r->state == RESOURCE_FAILED)
        return excuse(EXCUSE_RETRY_PENDING, is_retried_in_time(c, r)) ||
               excuse(EXCUSE_RESTART_ACTION_NONE, r->restart_action == 0) ||
               excuse(EXCUSE_RETRY_NEVER, r->retry_period_ms == PERIOD_ENDLESS) ||
               excuse(EXCUSE_FAILED_STOP, p->has_failed_its_stop) ||
               excuse(EXCUSE_TEMPORARY_OFFLINE,
                      p->is_stopped_temporarily && r->verdict.cause == CAUSE_WAS_STOPPING) ||
               excuse(EXCUSE_DESIRED_STATE_ONLY, p->was_only_set && r->retry_at_ms == 0) ||
               excuse(EXCUSE_CANCELLED_START, p->is_cancelled && r->retry_at_ms == 0) ||
               (r->retry_at_ms == 0 && oracle_excuses_omitted_start(r));
    return excuse(EXCUSE_TEMPORARY_OFFLINE, p->is_stopped_temporarily) ||
           excuse(EXCUSE_DESIRED_STATE_ONLY, p->was_only_set) ||
           excuse(EXCUSE_CANCELLED_START, p->is_cancelled) || oracle_excuses_omitted_start(r) ||
           excuse(EXCUSE_NEW_RESOURCE, p->is_new) ||
           excuse(EXCUSE_MOVED_RESOURCE, p->was_moved_while_stopped);
}

static bool is_queued_behind_lock(const struct group *g)
{
    return g->operation.queued && g->operation.kind == OPERATION_ONLINE &&
           g->operation.cause == CAUSE_REQUESTED_ONLINE && group_locked_offline_resource(g) != NULL;
}

/* A resource whose dependency is down is not judged, because that dependency is. */
static void judge_resource(const struct cluster *c, const struct resource *r, bool was_asked)
{
    const struct group *g = r->group;
    bool is_down = r->state != RESOURCE_ONLINE;

    if (!g->persistent_online || r->persistent == 0 || resource_is_unused(r) ||
        !has_its_dependencies(r))
        return;
    is_down = is_unexcused(EXCUSE_ENOUGH_COPIES, is_down, has_enough_copies(g));
    is_down = is_unexcused(EXCUSE_SECOND_HOLDER, is_down, has_its_guest_in_another_group(c, r));
    is_down = is_unexcused(EXCUSE_LOCKED_OFFLINE, is_down,
                           resource_is_locked_offline(r) ||
                               (g->spare == CAUSE_LOCKED && group_locked_offline_resource(g)));
    is_down = is_unexcused(EXCUSE_QUEUED_BEHIND_LOCK, is_down, is_queued_behind_lock(g));
    is_down = is_unexcused(EXCUSE_PROVIDER_OFFLINE, is_down, awaits_provider(g));
    is_down = is_unexcused(EXCUSE_NO_ELIGIBLE_NODE, is_down, has_no_node(c, g));
    if (!is_down || (!was_asked && awaits_client(c, r)))
        return;
    trace(1, "%s is down since %s, verdict %s; its group is %s, waits for %s, spare %s", r->name,
          cause_name(r->why.cause), cause_name(r->verdict.cause), group_state_name(g->state),
          cause_name(g->operation.wait), cause_name(g->spare));
    if (was_asked && r->state == RESOURCE_FAILED)
        fail("group %s cannot be brought online with everything in order", g->name);
    else
        fail("at rest %s is wanted online and is %s", r->name, resource_state_name(r->state));
}

void oracle_judge_wanted(const struct cluster *c, bool was_asked)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            judge_resource(c, g->resources[i], was_asked);
}
