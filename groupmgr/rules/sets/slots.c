#include "groupmgr/rules/sets/slots.h"

#include "base/array.h"
#include "groupmgr/double_run.h"
#include "groupmgr/locks.h"
#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/recovery/failure.h"
#include "groupmgr/rules/recovery/retry.h"
#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/rules/sets/scores.h"
#include "groupmgr/rules/sets/set_operation.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/set_state.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/transition.h"

/* Members that fail everywhere must not replace each other without a pause. But the reason for a
 * failed start is often brief (retry.h). */
enum { SPARE_RETRY_MS_MIN = 5000, START_RETRY_MS_MAX = 60 * 1000 };

static struct group_record *member_at(const struct group_record *set, unsigned i)
{
    return group_record(set->group.members[i]);
}

static bool has_slot(const struct group_record *m)
{
    return m->group.spare == CAUSE_NONE;
}

/* --------------------------------------------------------------- counting */

/* Return whether the state of `m` shows that it is idle, which saves reading its resources. */
static bool is_idle_spare(const struct group_record *m)
{
    return !has_slot(m) && m->group.state == GROUP_OFFLINE && !m->touched;
}

static bool counts_as_copy(const struct group_record *m)
{
    return has_slot(m) || (!is_idle_spare(m) && group_runs(m)) || group_has_unconfirmed_stop(m) ||
           (m->group.set->copies == COPIES_ALL && member_continuing_copy(&m->group) != NULL);
}

static unsigned count_members(const struct group_record *set,
                              bool (*counts)(const struct group_record *))
{
    unsigned count = 0;

    for (unsigned i = 0; i < set->group.member_count; i++)
        count += counts(member_at(set, i));
    return count;
}

static bool has_fewer_slots_than_members(const struct group_record *set)
{
    return set->group.copies < set->group.member_count;
}

static bool set_has_free_slot(const struct group_record *set)
{
    return !has_fewer_slots_than_members(set) ||
           count_members(set, counts_as_copy) < set->group.copies;
}

/* ------------------------------------------------------------- one member */

void member_set_spare(struct cluster *c, struct group_record *member, enum cause spare)
{
    if (member->group.spare == spare)
        return;
    member->owner->slot_holders -= has_slot(member);
    member->group.spare = spare;
    member->owner->slot_holders += has_slot(member);
    digest_touch(c, &member->tracked);
    INVARIANT(member->owner->slot_holders <= member->owner->member_count);
}

/* Get why `m` has no slot. With CAUSE_ENOUGH_COPIES it would take one. */
static enum cause spare_reason(const struct group_record *m)
{
    if (!group_is_desired(m))
        return CAUSE_NOT_WANTED;
    if (m->owner->node.drain != DRAIN_NOT_INITIATED)
        return CAUSE_COPY_DRAINED;
    if (!node_can_host(m->owner) || group_owner_is_presumed_down(m->cluster, m) ||
        !set_needs_member_on(m->group.set, m->owner))
        return CAUSE_COPY_NODE_UNAVAILABLE;
    return CAUSE_ENOUGH_COPIES;
}

static bool is_being_stopped(const struct group_record *m)
{
    const struct operation *op = &m->group.operation;

    return operation_runs(op) && op->kind == OPERATION_OFFLINE && op->resource == 0 &&
           op->code == 0;
}

static void spare_stop(struct cluster *c, struct group_record *m)
{
    enum cause cause = m->group.spare;

    INVARIANT(!has_slot(m));
    timer_set(c, &m->start, 0);
    if (is_being_stopped(m))
        return;
    operation_drop(c, m, cause, ERROR_OPERATION_ABORTED);
    if (group_runs(m))
        operation_begin(c, m, OPERATION_OFFLINE, cause);
    else if (m->touched) /* Its next event must name what has stopped it. */
        cause = m->touched_cause;
    plan_stop_all(c, m, cause);
}

void member_withdraw_slot(struct cluster *c, struct group_record *member)
{
    member_set_spare(c, member, spare_reason(member));
    spare_stop(c, member);
    if (!member->touched) /* A stop that goes on may have planned to start again. */
        group_touch(c, member, member->group.spare);
    if (group_stops_for_provider(member)) /* It has planned to start again. */
        group_touch(c, member, member->group.spare);
}

void spare_retry_due(struct cluster *c, struct resource_record *r)
{
    if (r->resource.state == RESOURCE_FAILED)
        resource_enter(c, r, RESOURCE_OFFLINE, CAUSE_RETRY);
}

static void reconcile_spare(struct cluster *c, struct group_record *m)
{
    member_set_spare(c, m, spare_reason(m));
    if (m->group.operation.queued || (m->group.state != GROUP_OFFLINE && group_runs(m)))
        spare_stop(c, m);
    for (unsigned i = 0; m->group.state == GROUP_FAILED && i < m->group.resource_count; i++) {
        struct resource *r = m->group.resources[i];
        uint32_t ms = r->retry_period_ms;

        if (r->state != RESOURCE_FAILED || resource_record(r)->plan != PLAN_NONE ||
            (r->retry_at_ms | r->restart_at_ms) != 0 || ms == PERIOD_ENDLESS)
            continue;
        if (retry_backs_off(resource_record(r))) {
            retry_plan(c, resource_record(r));
            continue;
        }
        if (resource_record(r)->start_failed && ms > START_RETRY_MS_MAX)
            ms = START_RETRY_MS_MAX;
        r->retry_early = false;
        timer_set_in(c, &resource_record(r)->retry,
                     ms > SPARE_RETRY_MS_MIN ? ms : SPARE_RETRY_MS_MIN);
    }
}

static bool keeps_slot(const struct cluster *c, const struct group_record *m)
{
    if (!node_is_up(m->owner))
        return group_may_still_run(m) || m->group.rescue_at_ms != 0 || c->forming_until_ms != 0 ||
               cluster_in_maintenance(c);
    if (m->share.at != NULL || !group_is_quiescent(m) || group_owner_is_presumed_down(c, m))
        return true;
    /* The offline of the set may yet be undone, and the member must then start again. */
    if (m->group.set->operation.kind == OPERATION_OFFLINE)
        return true;
    enum cause reason = spare_reason(m);
    if (reason == CAUSE_COPY_NODE_UNAVAILABLE && m->group.operation.cause == CAUSE_PROVIDER_BACK)
        return m->owner->node.state == NODE_PAUSED; /* group_returns_in_place() */
    /* Retries continue on a node that is only paused, not drained. */
    return reason == CAUSE_ENOUGH_COPIES ||
           (reason == CAUSE_COPY_NODE_UNAVAILABLE && !group_is_idle(m));
}

/* ---------------------------------------------------------------- choices */

/* Ranks members for a choice: the lowest rank wins. */
typedef unsigned rank_fn(const struct group_record *m);
enum {
    RANK_ABLE,
    RANK_EXCLUDED,
    RANK_FAILED,
    RANK_LOCKED = 5,
    RANK_PROMOTED = 10,
    RANK_NEVER = 100
};

static unsigned rank_to_start(const struct group_record *m)
{
    if (m->group.spare != CAUSE_ENOUGH_COPIES || !group_is_quiescent(m) || group_runs(m))
        return RANK_NEVER;
    if (!group_is_idle(m))
        return RANK_FAILED;
    return placement_member_exclusion(m) == PLACEMENT_CHOSEN ? RANK_ABLE : RANK_EXCLUDED;
}

static unsigned optimistic_rank_to_start(const struct group_record *m)
{
    return m->group.spare == CAUSE_ENOUGH_COPIES && is_idle_spare(m) ? RANK_ABLE : rank_to_start(m);
}

static bool is_promoted(const struct group_record *m)
{
    for (unsigned i = 0; i < m->group.resource_count; i++)
        if (role_has(m->group.resources[i], ROLE_PROMOTED))
            return true;
    return false;
}

static const struct resource *slot_locked_by(const struct group_record *m)
{
    return m->cluster->level >= LOCKS_LEVEL && has_slot(m) ? group_stop_locked_by(&m->group) : NULL;
}

const struct resource *surplus_locked_resource(const struct group_record *set, uint32_t copies)
{
    const struct resource *locked = NULL;
    unsigned kept = 0;

    for (unsigned i = 0; i < set->group.member_count; i++) {
        const struct group_record *m = member_at(set, i);
        const struct resource *r = slot_locked_by(m);

        locked = locked != NULL ? locked : r;
        kept += r != NULL || (has_slot(m) && is_promoted(m));
    }
    return kept > copies ? locked : NULL;
}

static unsigned rank_to_stop(const struct group_record *m)
{
    if (!has_slot(m))
        return RANK_NEVER;
    if (is_promoted(m))
        return RANK_PROMOTED + (unsigned)group_is_needed_here(m);
    if (slot_locked_by(m) != NULL)
        return RANK_LOCKED;
    return (unsigned)(group_runs(m) + (m->group.state == GROUP_ONLINE) + group_is_needed_here(m) +
                      (group_running_dependent(m) != NULL));
}

/* Choose a member of the lowest rank: the one on the best node, or on the `worst`. */
static struct group_record *choose_member_by_rank(const struct group_record *set, rank_fn *rank_of,
                                                  bool worst)
{
    struct group_record *equals[NODES_MAX];
    unsigned count = 0, lowest = RANK_NEVER - 1;

    for (unsigned i = 0; i < set->group.member_count; i++) {
        unsigned rank = rank_of(member_at(set, i));

        if (rank < lowest) {
            lowest = rank;
            count = 0;
        }
        if (rank == lowest)
            equals[count++] = member_at(set, i);
    }
    return count > 0 ? placement_choose_member(equals, count, worst) : NULL;
}

/* Usually the spare on the best node can start, and the others need no check. */
static struct group_record *choose_spare_to_start(const struct group_record *set)
{
    struct group_record *m = choose_member_by_rank(set, optimistic_rank_to_start, false);

    return m == NULL || rank_to_start(m) == RANK_ABLE
               ? m
               : choose_member_by_rank(set, rank_to_start, false);
}

static void assign_slot(struct cluster *c, struct group_record *m, bool start)
{
    INVARIANT(!has_slot(m) && !group_runs(m));
    INVARIANT(set_has_free_slot(group_record(m->group.set)));
    member_set_spare(c, m, CAUSE_NONE);
    counters_reset(c, m, !start);
    if (start) {
        group_start(c, m, OPERATION_ONLINE, CAUSE_COPY_NEEDED);
        member_join_online(m);
    } else {
        group_touch(c, m, CAUSE_COPY_NEEDED);
    }
}

/* A member that cannot start yet gets a slot, too, if no other can. It then waits in the queue,
 * where it shows its reason and may preempt other groups. */
static void assign_free_slots(struct cluster *c, struct group_record *set, bool start)
{
    struct group_record *m;

    if (has_fewer_slots_than_members(set)) {
        while (set_has_free_slot(set) && (m = choose_spare_to_start(set)) != NULL)
            assign_slot(c, m, start);
        return;
    }
    for (unsigned i = 0; i < set->group.member_count; i++)
        if (rank_to_start(member_at(set, i)) != RANK_NEVER)
            assign_slot(c, member_at(set, i), start);
}

/* Return whether a plain group in the state of `m` would go to another node. */
static bool member_is_stuck(const struct group_record *m)
{
    if (m->group.operation.queued)
        return !group_runs(m) && placement_member_exclusion(m) != PLACEMENT_CHOSEN;
    for (unsigned i = 0; group_is_quiescent(m) && i < m->group.resource_count; i++)
        if (resource_waits_for_another_node(resource_record(m->group.resources[i])))
            return true;
    return false;
}

static bool member_is_queued_or_failed(const struct group_record *m)
{
    return has_slot(m) && (m->group.operation.queued || m->group.state == GROUP_FAILED);
}

static bool is_startable_spare(const struct group_record *m)
{
    return rank_to_start(m) == RANK_ABLE;
}

bool member_is_replaceable(const struct group_record *member)
{
    return count_members(group_record(member->group.set), is_startable_spare) > 0;
}

bool member_is_outscored(const struct group_record *g)
{
    if (g->group.set == NULL || !g->group.operation.queued || g->group.operation.target != 0 ||
        !group_has_promotion(g) || group_runs(g) || !group_is_to_start(g) ||
        group_adopts_promoted_copy(g) || cluster_in_maintenance(g->cluster))
        return false;
    const struct group_record *set = group_record(g->group.set);

    for (unsigned i = 0; has_fewer_slots_than_members(set) && i < set->group.member_count; i++) {
        const struct group_record *m = member_at(set, i);

        if (group_score(m, m->owner) > group_score(g, g->owner) && is_startable_spare(m))
            return true;
    }
    return false;
}

/* Free the slots of stuck and outscored members, as far as spares can use them. */
static void free_slots_of_stuck_members(struct cluster *c, struct group_record *set)
{
    unsigned able = count_members(set, is_startable_spare);

    for (unsigned i = 0; i < set->group.member_count; i++) {
        struct group_record *m = member_at(set, i);

        if (member_is_queued_or_failed(m) &&
            count_members(set, has_slot) + able > set->group.copies &&
            (member_is_stuck(m) || member_is_outscored(m)))
            member_withdraw_slot(c, m);
    }
}

bool member_find_slot(const struct group_record *member, struct group_record **ret_holder)
{
    const struct group_record *set = group_record(member->group.set);

    *ret_holder = NULL;
    if (set_has_free_slot(set))
        return true;
    for (unsigned i = 0; i < set->group.member_count; i++) {
        struct group_record *m = member_at(set, i);

        if (has_slot(m) && m->share.at == NULL && !group_may_still_run(m))
            *ret_holder = m;
    }
    return *ret_holder != NULL && count_members(set, counts_as_copy) == set->group.copies;
}

/* ---------------------------------------------------------------- one set */

static void sync_members_with_owners(struct cluster *c, struct group_record *set)
{
    uint64_t covered = 0;
    bool is_anywhere = true;

    for (unsigned i = 0; i < set->group.resource_count; i++)
        is_anywhere &= set->group.resources[i]->possible == NULL;
    for (unsigned i = set->group.member_count; i-- > 0;) {
        struct group_record *m = member_at(set, i);

        covered |= node_bit(m->owner);
        if (is_anywhere ? !m->owner->node.witness : set_needs_member_on(&set->group, m->owner))
            continue;
        if (has_slot(m))
            member_withdraw_slot(c, m);
        if (m->touched) /* It can be removed only after it has been settled. */
            set->set_watches = true;
        else if (!counts_as_copy(m))
            member_remove(c, m);
    }
    for (unsigned i = 0; i < c->node_count; i++)
        if ((covered & node_bit(c->nodes[i])) == 0 && set_needs_member_on(&set->group, c->nodes[i]))
            set->set_watches |= cluster_stop_holds_new_members(c, &set->group) ||
                                !member_insert(c, set, c->nodes[i]);
}

static void withdraw_unneeded_slots(struct cluster *c, struct group_record *set)
{
    for (unsigned i = 0; i < set->group.member_count; i++) {
        struct group_record *m = member_at(set, i);

        if (!has_slot(m))
            reconcile_spare(c, m);
        else if (!keeps_slot(c, m))
            member_withdraw_slot(c, m);
    }
    while (has_fewer_slots_than_members(set) && count_members(set, has_slot) > set->group.copies)
        member_withdraw_slot(c, choose_member_by_rank(set, rank_to_stop, true));
}

void set_assign_slots_for_call(struct cluster *c, struct group_record *set)
{
    withdraw_unneeded_slots(c, set);
    assign_free_slots(c, set, false);
}

/* COMPAT(level 4): the state of a set changes without an event. */
static void update_set_state_silently(struct cluster *c, struct group_record *set)
{
    enum group_state state = set_state_summary(&set->group).state;

    if (state == set->group.state)
        return;
    set->group.state = state;
    set->group.since_ms = c->now_ms;
    digest_touch(c, &set->tracked);
}

static bool member_is_touched(const struct group_record *m)
{
    return m->touched;
}

/* Let the operation and the state of `set` follow its members, once those are settled. */
static void update_set_operation_and_state(struct cluster *c, struct group_record *set)
{
    if (count_members(set, member_is_touched) > 0) {
        set->set_watches = true;
        return;
    }
    /* The end of an operation frees slots, which may touch members. It also lets the next begin. */
    while (set_operation_update(c, set)) {
        set_update_state(c, set);
        withdraw_unneeded_slots(c, set);
        if (count_members(set, member_is_touched) > 0)
            break;
    }
    if (count_members(set, member_is_touched) == 0)
        set_update_state(c, set);
    /* Whether a queued member is awaited depends on much outside the set. */
    set->set_watches |= set->group.operation.kind != OPERATION_NONE;
}

static void reconcile_set(struct cluster *c, struct group_record *set)
{
    set->set_watches = c->effort.cut_off;
    sync_members_with_owners(c, set);
    withdraw_unneeded_slots(c, set);
    /* After a cold start, the first nodes that are back must not take all slots. */
    if (!c->effort.cut_off && (!has_fewer_slots_than_members(set) || c->forming_until_ms == 0)) {
        /* Whether a spare can start depends on much outside the set: ask after every command. */
        bool has_blocked_member =
            has_fewer_slots_than_members(set) && count_members(set, member_is_queued_or_failed) > 0;

        set->set_watches |= has_blocked_member;
        if (has_blocked_member && !cluster_in_maintenance(c))
            free_slots_of_stuck_members(c, set);
        assign_free_slots(c, set, true);
    }
    if (c->level >= SET_OPERATION_LEVEL)
        update_set_operation_and_state(c, set);
    else
        update_set_state_silently(c, set);
}

/* Get a fingerprint of everything that these rules read, apart from the set and its members, which
 * wake the set through digest_touch(). */
static uint64_t set_inputs_fingerprint(const struct cluster *c)
{
    const bool flags[] = {c->forming_until_ms != 0, c->cold_start_index != 0,
                          c->settings.fencing_required != 0, cluster_in_maintenance(c),
                          c->level >= SET_OPERATION_LEVEL};
    uint64_t number = c->node_changes;

    for (size_t i = 0; i < COUNT(flags); i++)
        number = 2 * number + flags[i];
    return number;
}

bool sets_run(struct cluster *c)
{
    if (c->sets == NULL)
        return false;
    bool all = c->sets_node_changes != set_inputs_fingerprint(c), any = all || c->sets_woken;

    c->sets_node_changes = set_inputs_fingerprint(c);
    c->sets_woken = false;
    for (struct group_record *set = c->sets; any && set != NULL; set = set->next) {
        if (!all && !set->set_woken && !set->set_watches)
            continue;
        set->set_woken = false;
        reconcile_set(c, set);
        c->sets_woken |= set->set_watches;
    }
    return c->touched != NULL || c->queue_woken || c->room_freed;
}

/* COMPAT(level 4): nothing wakes the set when the last resource of a Failed member stops, so the
 * member loses its slot only at the set's next change. */
static bool loses_slot_late(const struct group_record *m)
{
    return m->cluster->level < SET_OPERATION_LEVEL && m->group.state == GROUP_FAILED &&
           has_slot(m) && !keeps_slot(m->cluster, m);
}

void sets_restored(struct cluster *c)
{
    c->sets_node_changes = set_inputs_fingerprint(c);
    c->sets_woken = true;
    for (struct group_record *set = c->sets; set != NULL; set = set->next)
        set->set_woken = count_members(set, loses_slot_late) == 0;
}

/* ------------------------------------------------------------------ check */

static const char *set_slots_fault(const struct cluster *c, const struct group_record *set)
{
    MUST(count_members(set, has_slot) <= set->group.copies);
    MUST(set->group.state == group_state_of(set));
    for (unsigned i = 0; i < set->group.member_count; i++) {
        const struct group_record *m = member_at(set, i);

        MUST(!has_slot(m) || keeps_slot(c, m) || loses_slot_late(m));
        MUST(has_slot(m) || m->group.spare == spare_reason(m));
        MUST(has_slot(m) || !group_runs(m) || is_being_stopped(m));
        MUST(set_needs_member_on(&set->group, m->owner) || counts_as_copy(m));
    }
    return NULL;
}

const char *sets_fault(const struct cluster *c)
{
    const char *fault = NULL;

    for (const struct group_record *set = c->sets; fault == NULL && set != NULL; set = set->next) {
        fault = members_fault(c, set);
        if (fault == NULL)
            fault = set_operation_fault(set);
        if (fault == NULL)
            fault = set_slots_fault(c, set);
    }
    return fault;
}
