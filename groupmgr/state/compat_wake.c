#include "groupmgr/state/compat_wake.h"

#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/role.h"

bool rules_are_woken_by_hand(const struct cluster *c)
{
    return c->level < RULE_INPUTS_LEVEL;
}

void compat_wake_queue(struct cluster *c)
{
    if (rules_are_woken_by_hand(c) && (c->queue.count > 0 || c->yielding.count > 0))
        c->woken.queue = true;
}

void compat_wake_placement(struct cluster *c)
{
    c->woken.placement |= rules_are_woken_by_hand(c);
    compat_wake_queue(c);
}

void compat_wake_if_waiting(struct cluster *c, const struct group_record *g)
{
    bool looks_again = g->group.state == GROUP_FAILED && c->level >= FAILOVER_RECHECK_LEVEL;
    /* COMPAT(level 5): the return to a resumed node waits until something else wakes it. */
    bool may_return = g->group.drained_from != 0 && c->level >= EARLY_RESUME_LEVEL;

    if (g->group.operation.queued || !node_can_host(g->owner) || looks_again || may_return)
        compat_wake_placement(c);
}

void compat_wake_drain(struct node_record *n)
{
    /* The owner of a set is no node, and has no cluster. */
    n->woken |= n->cluster != NULL && rules_are_woken_by_hand(n->cluster);
}

void compat_wake_review(struct cluster *c)
{
    c->woken.review |= rules_are_woken_by_hand(c);
}

void compat_wake_roles(const struct resource *original)
{
    if (rules_are_woken_by_hand(resource_cluster(original)))
        schedule_role_update(original);
}

void compat_wakes_forget(struct cluster *c)
{
    c->woken = (struct woken_rules){0};
    for (unsigned i = 0; i < c->node_count; i++)
        c->nodes[i]->woken = false;
}
