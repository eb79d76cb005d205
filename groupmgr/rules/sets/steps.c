#include "groupmgr/rules/sets/steps.h"

#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/rules/sets/last_primary.h"
#include "groupmgr/rules/sets/scores.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/members.h"

#define ALL_ACTIONS(flag) \
    (flag(STEP_DEMOTE) | flag(STEP_STOP) | flag(STEP_START) | flag(STEP_PROMOTE))
#define LISTED_ACTIVE (ROLE_LISTED(STEP_MASTER) | ROLE_LISTED(STEP_SLAVE))

/* The copies of an original, each with the promotion on its node, or NULL. */
struct copy_roster {
    const struct resource *original;
    struct copy_entry {
        const struct resource *copy, *promotion;
    } items[NODES_MAX];
    unsigned count;
    uint32_t next_owner; /* The node that a promotion that should run is moving to; 0: none. */
    bool listen;         /* Some copy accepts notifications. */
    bool demote_is_planned, promote_is_held, take_over_is_possible;
    bool promote_runs, has_primary;
};

static bool will_stop(const struct resource *r)
{
    return r != NULL && (resource_record(r)->plan & PLAN_STOP) != 0;
}

static bool will_start(const struct resource *r)
{
    return r != NULL && (resource_will_start(r) || r->restart_at_ms != 0);
}

static void gather_copies(const struct resource *original, struct copy_roster *ret)
{
    const struct resource *p = resource_promotion(original), *copy;

    *ret = (struct copy_roster){.original = original};
    if (p != NULL && operation_is_leaving(group_record(p->group)) &&
        resource_should_run(resource_record(p)))
        ret->next_owner = p->group->operation.target;
    while ((copy = copy_at(original, ret->count)) != NULL) {
        const struct resource *here = p != NULL ? copy_promotion(copy) : NULL;

        ret->items[ret->count++] = (struct copy_entry){copy, here};
        ret->listen |= role_has(copy, ROLE_LISTENS);
        ret->demote_is_planned |= will_stop(here);
        ret->promote_is_held |= role_has(here, ROLE_HELD) && will_start(here);
        ret->promote_runs |=
            here != NULL && here->state == RESOURCE_ONLINE_PENDING && !role_has(here, ROLE_HELD);
        ret->has_primary |= copy_is_promoted(copy);
        ret->take_over_is_possible |= role_has(copy, ROLE_MAY_STAY | ROLE_RECOVERS);
    }
}

/* ------------------------------------------------------------------- lists */

/* Begin a new plan for `copy`, from the role that the other copies know of. */
static void reset_step_lists(const struct resource *copy)
{
    uint32_t on = 0;

    if (role_has(copy, ROLE_POST_DUE(STEP_DEMOTE)))
        on = ROLE_LISTED(STEP_MASTER) | ROLE_DONE(STEP_DEMOTE);
    else if (role_has(copy, ROLE_PROMOTED))
        on = ROLE_LISTED(STEP_MASTER);
    else if (role_has(copy, ROLE_STARTED | ROLE_POST_DUE(STEP_STOP)))
        on = ROLE_LISTED(STEP_SLAVE);
    if (role_has(copy, ROLE_POST_DUE(STEP_STOP)))
        on |= ROLE_DONE(STEP_STOP);
    else
        role_change(copy, ROLE_LOST, 0);
    role_change(copy,
                ALL_ACTIONS(ROLE_LISTED) | LISTED_ACTIVE | ROLE_DONE(STEP_DEMOTE) |
                    ROLE_DONE(STEP_STOP),
                on);
}

static void reset_all_step_lists(const struct copy_roster *all)
{
    for (unsigned i = 0; i < all->count; i++)
        reset_step_lists(all->items[i].copy);
}

/* Get the lists that `one` is in for what it has not done yet. */
static uint32_t planned_action_lists(const struct copy_roster *all, const struct copy_entry *one)
{
    bool stops = role_has(one->copy, ROLE_STARTED) && will_stop(one->copy);
    /* A group that stops for its provider or its score keeps its starts planned. */
    bool promotes =
        one->copy->group->owner == all->next_owner ||
        (will_start(one->promotion) && promotion_exclusion(one->promotion) == PLACEMENT_CHOSEN &&
         (will_start(one->copy) || (role_has(one->copy, ROLE_STARTED) && !stops)));
    bool demotes = copy_is_promoted(one->copy) && (stops || will_stop(one->promotion));

    return (demotes ? ROLE_LISTED(STEP_DEMOTE) : 0) | (stops ? ROLE_LISTED(STEP_STOP) : 0) |
           (will_start(one->copy) ? ROLE_LISTED(STEP_START) : 0) |
           (promotes ? ROLE_LISTED(STEP_PROMOTE) : 0);
}

/* Return whether one plan cannot describe what happens to `copy`. A primary whose node has come
 * back may have had a successor, so it must not look like one that recovers in place. */
static bool needs_new_step_plan(const struct resource *copy, uint32_t coming)
{
    if (role_has(copy, ROLE_LOST) && (coming & ROLE_LISTED(STEP_START)) != 0)
        return true;
    if (role_has(copy, ROLE_FOUND | ROLE_POST_DUE(STEP_DEMOTE)) &&
        !role_has(copy, ROLE_LISTED(STEP_MASTER) | ROLE_POST_DUE(STEP_START)))
        return true;
    return !role_has(copy, LISTED_ACTIVE) &&
           ((coming & ROLE_LISTED(STEP_STOP)) != 0 || role_has(copy, ROLE_DONE(STEP_STOP)));
}

static void update_notify_lists(const struct copy_roster *all, enum step_list action)
{
    for (unsigned i = 0; i < all->count; i++) {
        const struct copy_entry *one = &all->items[i];
        const struct resource *copy = one->copy;
        uint32_t on = action != STEP_PROMOTE ? planned_action_lists(all, one) : 0;

        if (needs_new_step_plan(copy, on))
            reset_step_lists(copy);
        /* No copy can be ahead of the last primary, but a restarted one may seem to be behind. So
         * list it as recovering, for which agents hold no election. In maintenance the promote may
         * also be for a copy that has failed. */
        if (action == STEP_PROMOTE && role_has(one->promotion, ROLE_ACTS) &&
            role_has(copy, ROLE_STARTED) && role_has(copy, ROLE_LAST) &&
            role_has(copy, ROLE_NEWEST))
            role_change(copy, ROLE_LISTED(STEP_SLAVE), ROLE_LISTED(STEP_MASTER));
        if (role_has(copy, ROLE_DONE(STEP_DEMOTE)))
            on |= ROLE_LISTED(STEP_DEMOTE);
        if (role_has(copy, ROLE_STARTED) && (on & ROLE_LISTED(STEP_STOP)) == 0 &&
            (role_has(copy, ROLE_DONE(STEP_STOP)) || !role_has(copy, LISTED_ACTIVE)))
            on |= ROLE_LISTED(STEP_START);
        if (role_has(copy, ROLE_DONE(STEP_STOP)))
            on |= ROLE_LISTED(STEP_STOP);
        if (role_has(copy, ROLE_POST_DUE(STEP_PROMOTE)) ||
            (action == STEP_PROMOTE && role_has(one->promotion, ROLE_ACTS)))
            on |= ROLE_LISTED(STEP_PROMOTE);
        role_change(copy, ALL_ACTIONS(ROLE_LISTED), on);
    }
}

/* ------------------------------------------------------------- what is due */

static const struct resource *resource_for_action(const struct copy_entry *one,
                                                  enum step_list action)
{
    return action == STEP_DEMOTE || action == STEP_PROMOTE ? one->promotion : one->copy;
}

/* Return whether `one` waits only for a step of `action`. */
static bool is_ready_for_step(const struct copy_roster *all, const struct copy_entry *one,
                              enum step_list action)
{
    const struct resource *r = resource_for_action(one, action);

    if (!role_has(r, ROLE_HELD) || (r->state == RESOURCE_ONLINE_PENDING) != (action >= STEP_START))
        return false;
    if (action == STEP_STOP) /* The standbys should receive all that the primary has written. */
        return !all->listen || !all->demote_is_planned;
    if (action == STEP_START) /* A copy that keeps failing must not starve the promote. */
        return !all->promote_is_held || !copy_repeats_start(r);
    /* Galera's first promote gives the others their scores. They can join only when it is over. */
    if (action == STEP_PROMOTE && all->promote_runs && !all->has_primary)
        return false;
    return action != STEP_PROMOTE || !all->take_over_is_possible;
}

/* Return whether the others can be notified that `one` has done `action`. Of a lost primary that is
 * true only after its budget. */
static bool post_notification_is_due(const struct copy_roster *all, const struct copy_entry *one,
                                     enum step_list action)
{
    (void)all;
    if (!role_has(one->copy, ROLE_POST_DUE(action)))
        return false;
    return !role_has(one->copy, ROLE_POST_DUE(STEP_DEMOTE)) || one->promotion == NULL ||
           !group_may_still_run(group_record(one->promotion->group));
}

/* Find the first action for which `holds` is true of a copy. */
static bool find_first_action(const struct copy_roster *all,
                              bool (*holds)(const struct copy_roster *, const struct copy_entry *,
                                            enum step_list),
                              enum step_list *ret)
{
    for (*ret = STEP_DEMOTE; *ret <= STEP_PROMOTE; ++*ret)
        for (unsigned i = 0; i < all->count; i++)
            if (holds(all, &all->items[i], *ret))
                return true;
    return false;
}

/* ------------------------------------------------------------------ phases */

static void notify_copies(const struct copy_roster *all, enum step_phase phase,
                          enum step_list action)
{
    struct copy_step *step = &role_edit(all->original)->step;

    *step = (struct copy_step){phase, action, step->number % UINT32_MAX + 1};
    update_notify_lists(all, action);
    for (unsigned i = 0; all->listen && i < all->count; i++) {
        const struct resource *copy = all->items[i].copy;

        if (!role_has(copy, ROLE_LISTENS) || !role_has(copy, ROLE_STARTED) ||
            (copy->state != RESOURCE_ONLINE && !resource_waits_for_step(copy)))
            continue;
        role_change(copy, 0, ROLE_NOTIFY_DUE);
        role_note_change(copy);
    }
}

static void begin_pre_phase(const struct copy_roster *all, enum step_list action)
{
    for (unsigned i = 0; i < all->count; i++)
        if (is_ready_for_step(all, &all->items[i], action))
            role_change(resource_for_action(&all->items[i], action), 0, ROLE_ACTS);
    notify_copies(all, STEP_PRE, action);
}

static void begin_post_phase(const struct copy_roster *all, enum step_list action)
{
    notify_copies(all, STEP_POST, action);
    for (unsigned i = 0; i < all->count; i++)
        if (post_notification_is_due(all, &all->items[i], action))
            role_change(all->items[i].copy, ROLE_POST_DUE(action), 0);
}

/* Let the actions of the step run. If a copy has failed meanwhile, the agents have prepared for the
 * wrong lists, and the step is taken again later. */
static void finish_pre_phase(const struct copy_roster *all, enum step_list action)
{
    enum step_list unannounced;
    bool is_stale = all->listen && find_first_action(all, post_notification_is_due, &unannounced);

    role_edit(all->original)->step.phase = is_stale ? STEP_NONE : STEP_ACTION;
    for (unsigned i = 0; i < all->count; i++) {
        const struct resource *r = resource_for_action(&all->items[i], action);

        if (!role_has(r, ROLE_ACTS) || !role_has(r, ROLE_HELD))
            continue;
        role_change(r, is_stale ? ROLE_ACTS : ROLE_HELD, 0);
        if (is_stale)
            continue;
        if (action == STEP_START && copy_could_be_taken_over(r))
            role_change(r, 0, ROLE_MAY_STAY);
        if (action == STEP_START)
            last_primary_note_start(r);
        if (action == STEP_PROMOTE)
            role_note_promote(all->items[i].copy);
        role_note_change(r);
    }
}

static void step_finish(const struct copy_roster *all, struct copy_step step)
{
    enum step_list unannounced;

    role_edit(all->original)->step.phase = STEP_NONE;
    if (step.action == STEP_PROMOTE &&
        (step.phase == STEP_POST ||
         !find_first_action(all, post_notification_is_due, &unannounced)))
        reset_all_step_lists(all);
}

/* Let promotions stop whose copies have stopped already: nothing is left to announce. */
static void release_needless_demotes(const struct copy_roster *all)
{
    for (unsigned i = 0; all->demote_is_planned && i < all->count; i++) {
        const struct copy_entry *one = &all->items[i];

        if (!is_ready_for_step(all, one, STEP_DEMOTE) || copy_is_promoted(one->copy))
            continue;
        role_change(one->promotion, ROLE_HELD | ROLE_ACTS, 0);
        role_note_change(one->promotion);
    }
}

static bool has_planned_actions(const struct copy_roster *all)
{
    for (unsigned i = 0; i < all->count; i++)
        if (planned_action_lists(all, &all->items[i]) != 0)
            return true;
    return false;
}

/* Advance the step by one phase. Returns false if there is nothing to do now. */
static bool advance_step_phase(const struct copy_roster *all)
{
    struct copy_step step = resource_step(all->original);
    enum step_list action;

    if (step_awaited_resource(all->original) != NULL) {
        /* Without notifications, copies need not wait for each other. */
        if (all->listen || !find_first_action(all, is_ready_for_step, &action))
            return false;
        begin_pre_phase(all, action);
        finish_pre_phase(all, action);
    } else if (step.phase == STEP_PRE) {
        finish_pre_phase(all, step.action);
    } else if (step.phase != STEP_NONE) {
        step_finish(all, step);
    } else if (find_first_action(all, post_notification_is_due, &action)) {
        begin_post_phase(all, action);
    } else if (find_first_action(all, is_ready_for_step, &action)) {
        begin_pre_phase(all, action);
    } else {
        if (!has_planned_actions(all))
            reset_all_step_lists(all);
        return false;
    }
    return true;
}

void steps_advance(const struct resource *original)
{
    struct copy_roster all;

    gather_copies(original, &all);
    release_needless_demotes(&all);
    /* The other rules run between two phases: the end of a step may allow an election. */
    if (advance_step_phase(&all))
        role_wake(original);
}

void steps_report(const struct resource *copy, const struct report *report)
{
    if (copy->original == NULL || step_original_of(copy) != copy->original ||
        !resource_runs(resource_record(copy)))
        return;
    if (report->event == REPORT_LISTENS)
        role_change(copy, 0, ROLE_LISTENS);
    else if (report->code == resource_step(copy).number)
        role_change(copy, ROLE_NOTIFY_DUE, 0);
    role_wake(copy->original);
}

void steps_reset(const struct resource *original)
{
    const struct resource *copy;

    role_wake(original);
    if (resource_has_agent(original)) /* Such copies take steps with or without a promotion. */
        return;
    role_edit(original)->step.phase = STEP_NONE;
    for (unsigned i = 0; (copy = copy_at(original, i)) != NULL; i++) {
        bool started = resource_promotion(original) != NULL && copy->state == RESOURCE_ONLINE;

        /* The copy could not report that it accepts notifications. If it does not, its node answers
         * for it. */
        role_change(copy, ROLE_FLAGS_ALL,
                    started ? ROLE_STARTED | ROLE_LISTENS | ROLE_LISTED(STEP_SLAVE) : 0);
        role_note_change(copy);
    }
}

/* ------------------------------------------------------------------ checks */

static const char *original_steps_fault(const struct resource *original)
{
    struct copy_step step = resource_step(original);
    enum step_list action;
    struct copy_roster all;

    gather_copies(original, &all);
    MUST((step.phase != STEP_NONE) == (step_awaited_resource(original) != NULL));
    MUST(step.phase != STEP_NONE || !find_first_action(&all, is_ready_for_step, &action));
    MUST(step.phase != STEP_NONE || !find_first_action(&all, post_notification_is_due, &action));
    for (unsigned i = 0; step.phase == STEP_PRE && step.action == STEP_PROMOTE && i < all.count;
         i++) {
        const struct resource *copy = all.items[i].copy;
        int votes = role_has(copy, LISTED_ACTIVE) + role_has(copy, ROLE_LISTED(STEP_START)) -
                    role_has(copy, ROLE_LISTED(STEP_STOP));

        MUST(votes == role_has(copy, ROLE_STARTED) || role_has(copy, ALL_ACTIONS(ROLE_POST_DUE)));
    }
    return NULL;
}

static const char *role_fault(const struct resource *r)
{
    const struct resource *original = step_original_of(r);

    MUST(original != NULL || !role_has(r, ROLE_FLAGS_ALL));
    MUST(!role_has(r, ROLE_HISTORY | ROLE_RECOVERS) ||
         (r->original == original && group_record(r->group)->cluster->level >= LAST_PRIMARY_LEVEL));
    MUST(!role_has(r, ROLE_HELD | ROLE_ACTS | ROLE_RECOVERS) ||
         resource_is_pending(resource_record(r)));
    MUST(!role_has(r, ROLE_STARTED | ROLE_PROMOTED | ROLE_NOTIFY_DUE) ||
         (r->original == original && resource_runs(resource_record(r))));
    if (role_has(r, ROLE_PROMOTED) && !role_has(r, ROLE_FOUND))
        MUST(copy_promotion(r) != NULL && resource_runs(resource_record(copy_promotion(r))));
    return r == original ? original_steps_fault(r) : NULL;
}

const char *steps_fault(const struct cluster *c)
{
    const char *fault = NULL;

    for (const struct group_record *g = c->sets; g != NULL; g = next_set_or_group(c, g))
        for (unsigned i = 0; fault == NULL && i < g->group.resource_count; i++)
            fault = role_fault(g->group.resources[i]);
    return fault;
}
