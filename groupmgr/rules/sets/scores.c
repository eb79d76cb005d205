#include "groupmgr/rules/sets/scores.h"

#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/sets/last_primary.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/veto.h"

/* The election of a primary waits for a restarting clone instance only if the instance's
 * RestartDelay is at most this long. */
enum { AWAITED_RESTART_MS_MAX = 2000 };

/* Get the next Promotion resource of `g` from position `*at`. Skip a Promotion that a client has
 * taken offline: it does not restrict the group's placement. */
static const struct resource *next_promotion_resource(const struct group_record *g, unsigned *at)
{
    while (group_definition(&g->group)->provider_count > 0 && *at < g->group.resource_count) {
        const struct resource *r = g->group.resources[(*at)++];

        if (resource_promoted_by(r) != NULL &&
            (r->persistent != 0 || resource_runs(resource_record(r)) || resource_will_start(r)))
            return r;
    }
    return NULL;
}

bool group_has_promotion(const struct group_record *g)
{
    return next_promotion_resource(g, &(unsigned){0}) != NULL;
}

/* ------------------------------------------------ copies found promoted */

static bool resource_may_be_running(const struct resource *r)
{
    return r != NULL && (resource_runs(resource_record(r)) || resource_may_still_run(r));
}

/* Get the nodes where a Promotion, or a clone instance with one of the ROLE_ `flags`, may run. */
static uint64_t nodes_with_possible_primary(const struct resource *original, uint32_t flags)
{
    const struct resource *copy;
    uint64_t nodes = 0;

    for (unsigned i = 0; (copy = clone_instance_at(original, i)) != NULL; i++)
        if ((role_has(copy, flags) && resource_may_be_running(copy)) ||
            resource_may_be_running(promotion_of_instance(copy)))
            nodes |= node_bit(group_record(copy->group)->owner);
    return nodes;
}

static bool promotion_limit_reached(const struct resource *original, uint64_t nodes)
{
    const struct group *g = resource_promotion(original)->group;

    return (unsigned)__builtin_popcountll(nodes) >= (group_is_set(g) ? g->copies : 1);
}

/* Get the nodes that must not promote, because clone instances that were found already promoted
 * count toward the maximum number of primaries. Returns 0 if none was found promoted. */
static uint64_t nodes_barred_from_promotion(const struct resource *original)
{
    const struct resource *copy;
    uint64_t found = 0, barred = 0;

    for (unsigned i = 0; (copy = clone_instance_at(original, i)) != NULL; i++)
        if (role_has(copy, ROLE_FOUND | ROLE_MANUAL) && resource_may_be_running(copy))
            found |= node_bit(group_record(copy->group)->owner);
    if (found == 0)
        return 0;
    uint64_t claiming = nodes_with_possible_primary(original, ROLE_FOUND | ROLE_MANUAL);
    for (uint64_t bit = 1; bit != 0; bit <<= 1)
        if (promotion_limit_reached(original, claiming & ~bit))
            barred |= bit;
    return barred & ~found;
}

bool group_takes_over_running_primary(const struct group_record *g)
{
    const struct resource *p;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL;)
        if (role_has(promotion_target_instance(p), ROLE_FOUND | ROLE_MAY_STAY))
            return true;
    return false;
}

bool promotion_could_take_over_instance(const struct resource *copy)
{
    const struct resource *p = promotion_of_instance(copy);

    if (p == NULL || !(p->persistent < 0 ? p->group->persistent_online : p->persistent == 1))
        return false;
    const struct group_record *g = group_record(p->group);

    return !operation_is_leaving(g) && p->state != RESOURCE_FAILED &&
           !group_is_vetoed(p->group, MOTIVE_TAKE_OVER) && node_may_own_group(g, g->owner) &&
           !node_data_is_outdated(copy->original, g->group.owner) &&
           !promotion_limit_reached(
               copy->original,
               nodes_with_possible_primary(copy->original, ROLE_FOUND | ROLE_MAY_STAY));
}

/* ------------------------------------------------- copies that are starting */

bool instance_retries_failed_start(const struct resource *copy)
{
    const struct resource_record *r = resource_record(copy);

    return r->start_failed && (copy->restart_at_ms != 0 || r->plan_cause == CAUSE_RESTART ||
                               r->plan_cause == CAUSE_RETRY || r->plan_cause == CAUSE_EARLY_RETRY);
}

static bool election_awaits_instance(const struct resource *copy)
{
    const struct group_record *m = group_record(copy->group);

    if (!node_is_up(m->owner) || group_owner_is_presumed_down(m->cluster, m))
        return m->cluster->forming_until_ms != 0 && m->group.persistent_online;
    if (copy->state == RESOURCE_ONLINE)
        return role_has(copy, ROLE_POST_DUE(STEP_START));
    if (instance_retries_failed_start(copy))
        return false;
    return resource_will_start(copy) || m->group.start_at_ms != 0 ||
           (copy->restart_at_ms != 0 && copy->restart_delay_ms <= AWAITED_RESTART_MS_MAX) ||
           (m->group.operation.queued && (m->announced.flags & ANNOUNCED_COMING) != 0);
}

static bool scores_are_incomplete(const struct resource *original)
{
    struct copy_step step = current_clone_action(original);
    /* Wait for the post-start notification: DRBD sets its promotion scores there. */
    bool any = step.phase == STEP_POST && step.action == STEP_START;
    const struct resource *copy;

    for (unsigned i = 0; (copy = clone_instance_at(original, i)) != NULL; i++) {
        if (instance_is_promoted(copy))
            return false;
        any = any || election_awaits_instance(copy);
    }
    return any;
}

const struct group *clone_set_awaited_by_group(const struct group *group)
{
    const struct group_record *g = group_record(group);
    const struct resource *p;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL && !group_runs(g);)
        if (scores_are_incomplete(resource_promoted_by(p)))
            return resource_promoted_by(p)->group;
    return NULL;
}

/* --------------------------------------------------------------- placement */

static enum placement_rule check_promotion_attributes(const struct resource *original,
                                                      uint32_t node)
{
    int64_t score;

    if (node_data_is_outdated(original, node))
        return PLACEMENT_OUTDATED;
    if (instance_yields_to_last_primary(clone_instance_on_node(original, node)))
        return PLACEMENT_NOT_LAST_PRIMARY;
    if (promotion_score(original, node, &score)
            ? score < 0
            : !role_has(clone_instance_on_node(original, node), ROLE_UNSCORED))
        return PLACEMENT_NO_SCORE;
    return PLACEMENT_CHOSEN;
}

struct electorate gather_promotion_limits(const struct group_record *g, const struct question *q)
{
    struct electorate e = {0};
    const struct resource *p;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL;) {
        e.votes = true;
        e.barred |= nodes_barred_from_promotion(resource_promoted_by(p));
    }
    e.waits =
        e.votes && q->target == NULL && !q->next && clone_set_awaited_by_group(&g->group) != NULL;
    return e;
}

enum placement_rule score_exclusion_rule(const struct group_record *g, const struct node_record *n,
                                         const struct electorate *e)
{
    const struct resource *p;

    if (e->waits)
        return PLACEMENT_COPIES_STARTING;
    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL;) {
        enum placement_rule rule = check_promotion_attributes(resource_promoted_by(p), n->node.id);

        if (rule != PLACEMENT_CHOSEN)
            return rule;
    }
    return (e->barred & node_bit(n)) != 0 ? PLACEMENT_PROMOTED_ELSEWHERE : PLACEMENT_CHOSEN;
}

bool rule_is_about_scores(enum placement_rule rule)
{
    return rule == PLACEMENT_NO_SCORE || rule == PLACEMENT_OUTDATED ||
           rule == PLACEMENT_NOT_LAST_PRIMARY || rule == PLACEMENT_COPIES_STARTING ||
           rule == PLACEMENT_PROMOTED_ELSEWHERE;
}

uint32_t group_promotion_score(const struct group_record *g, const struct node_record *n)
{
    int64_t lowest = -1, score;
    const struct resource *p;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL;) {
        if (!promotion_score(resource_promoted_by(p), n->node.id, &score) || score < 0)
            return 0;
        lowest = lowest < 0 || score < lowest ? score : lowest;
    }
    if (lowest < 0)
        return 0;
    return lowest < UINT32_MAX ? (uint32_t)lowest : UINT32_MAX;
}

/* If all running clone instances may lack the last primary's writes, get the best-scored one. */
static const struct resource *best_possibly_stale_instance(const struct group_record *g,
                                                           const struct resource *original)
{
    const struct resource *copy, *best = NULL;

    for (unsigned i = 0; (copy = clone_instance_at(original, i)) != NULL; i++) {
        if (copy->state != RESOURCE_ONLINE || node_data_is_outdated(original, copy->group->owner))
            continue;
        if (role_has(copy, ROLE_LAST) && !node_may_own_group(g, group_record(copy->group)->owner))
            continue;
        if (role_has(copy, ROLE_LAST) ||
            check_promotion_attributes(original, copy->group->owner) == PLACEMENT_CHOSEN)
            return NULL;
        if (best == NULL || group_promotion_score(g, group_record(copy->group)->owner) >
                                group_promotion_score(g, group_record(best->group)->owner))
            best = copy;
    }
    return best;
}

const struct resource *group_awaited_primary(const struct group *group,
                                             const struct resource **ret_best)
{
    const struct group_record *g = group_record(group);
    const struct resource *p, *last;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL && !group_runs(g);)
        if ((last = last_primary(resource_promoted_by(p))) != NULL &&
            (*ret_best = best_possibly_stale_instance(g, resource_promoted_by(p))) != NULL)
            return last;
    return NULL;
}

struct group_record *spare_with_last_primary(const struct group *set)
{
    for (unsigned i = 0; i < set->resource_count; i++) {
        const struct resource *last = last_primary(set->resources[i]);

        if (last != NULL && last->group->spare != CAUSE_NONE)
            return group_record(last->group);
    }
    return NULL;
}

static bool some_running_copy_yields(const struct resource *original)
{
    const struct resource *copy;

    for (unsigned i = 0; (copy = clone_instance_at(original, i)) != NULL; i++)
        if (copy->state == RESOURCE_ONLINE && instance_yields_to_last_primary(copy))
            return true;
    return false;
}

bool promotion_awaits_spare(const struct group_record *spare)
{
    for (unsigned i = 0; i < spare->group.resource_count; i++) {
        const struct resource *copy = spare->group.resources[i];
        const struct resource *p = resource_promotion(copy->original);

        if (p != NULL && copy == last_primary(copy->original) && p->group->operation.queued &&
            p->group->operation.wait == CAUSE_WAITS_FOR_SCORE &&
            node_may_own_group(group_record(p->group), spare->owner) &&
            some_running_copy_yields(copy->original))
            return true;
    }
    return false;
}

/* ------------------------------------------------------------ on the owner */

enum placement_rule rule_blocking_promotion(const struct resource *p)
{
    const struct node_record *owner = group_record(p->group)->owner;

    if (p->state != RESOURCE_ONLINE &&
        (nodes_barred_from_promotion(resource_promoted_by(p)) & node_bit(owner)) != 0)
        return PLACEMENT_PROMOTED_ELSEWHERE;
    return check_promotion_attributes(resource_promoted_by(p), owner->node.id);
}

/* Return whether the Promotion resource `p` now requires a promotion score on its node. False
 * during the promote action, because agents change scores while they promote. */
static bool promotion_needs_score(const struct resource *p)
{
    enum plan plan = resource_record(p)->plan;

    if (p->state == RESOURCE_ONLINE && plan == PLAN_NONE) {
        const struct resource *copy = promotion_target_instance(p);

        return !resource_is_vetoed(p, MOTIVE_SCORE_LOST) &&
               (copy == NULL || !resource_is_vetoed(copy, MOTIVE_SCORE_LOST));
    }
    if (p->state == RESOURCE_ONLINE_PENDING && (plan & PLAN_STOP) == 0)
        return role_has(p, ROLE_HELD);
    return (plan & PLAN_START) != 0 || p->restart_at_ms != 0;
}

bool group_lacks_promotion_score(const struct group_record *g)
{
    const struct resource *p;

    for (unsigned at = 0; (p = next_promotion_resource(g, &at)) != NULL;)
        if (promotion_needs_score(p) && rule_blocking_promotion(p) != PLACEMENT_CHOSEN)
            return true;
    return false;
}
