#include "groupmgr/rules/unused.h"

#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/dependency.h"
#include "groupmgr/state/transition.h"
#include "groupmgr/state/veto.h"

/* Return whether `g` runs or starts on its owner node, and so already has capacity there. */
static bool group_runs_or_starts(const struct group_record *g)
{
    for (unsigned i = 0; !operation_is_leaving(g) && i < g->group.resource_count; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        if (resource_stays_online(r) || (r->plan & PLAN_START) != 0 ||
            r->resource.restart_at_ms != 0)
            return true;
    }
    return false;
}

/* Return whether `g` is Failed on a live owner node, with no operation or action in progress. */
static bool group_has_failed_on_owner(const struct group_record *g)
{
    return g->group.state == GROUP_FAILED && node_is_up(g->owner) && !group_is_idle(g) &&
           !group_is_vetoed(&g->group, MOTIVE_SECOND_TRY);
}

static bool must_stay_failed(const struct resource *r)
{
    return r->state == RESOURCE_FAILED && resource_is_vetoed(r, MOTIVE_RECOVERY);
}

static void mark_alternative_unused(struct cluster *c, struct resource_record *r)
{
    struct group_record *g = group_record(r->resource.group);

    if (r->resource.state == RESOURCE_FAILED) {
        /* Report the group's state before clearing the failure: clients expect that event. */
        if (!operation_runs(&g->group.operation))
            group_update_state(c, g);
        resource_enter(c, r, RESOURCE_OFFLINE, CAUSE_UNUSED);
    }
    r->is_unused = true;
    timer_set(c, &r->restart, 0);
    plan_clear(c, r);
    refusal_remove(c, r, g->group.owner);
}

void unused_alternatives_update(struct cluster *c, struct group_record *g)
{
    const struct node *owner = &g->owner->node;
    bool may_mark = group_has_alternatives(&g->group) &&
                    first_resource_lacking_provider(&g->group, owner) == g->group.resource_count;
    bool had_failed = may_mark && group_has_failed_on_owner(g);

    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (!r->is_unused && (!may_mark || resource_runs(r) || must_stay_failed(&r->resource)))
            continue;
        enum fit fit = resource_usability_on(&r->resource, owner);

        if (fit > FIT_USABLE) {
            mark_alternative_unused(c, r);
        } else if (r->is_unused) {
            r->is_unused = false;
            digest_touch(c, &r->tracked);
            if (fit == FIT_USABLE && resource_should_run(r) &&
                (group_runs_or_starts(g) ||
                 (had_failed && take_capacity_or_queue(c, g, CAUSE_PERSISTENT_STATE))))
                plan_set(c, r, MOTIVE_UNDER_WAY, PLAN_START, CAUSE_PERSISTENT_STATE);
        }
    }
}
