#include "groupmgr/sleeping_rules.h"

#include <stdio.h>

#include "groupmgr/rules/placement/drain.h"
#include "groupmgr/state/compat_wake.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/transition.h"

static void wake_all_rules(struct cluster *c)
{
    c->review_due = c->unconfirmed_due = c->sets_woken = true;
    compat_wake_placement(c);
    compat_wake_queue(c);
    for (unsigned i = 0; i < c->node_count; i++)
        compat_wake_drain(c->nodes[i]);
    for (struct group_record *set = c->sets; set != NULL; set = set->next)
        set->set_woken = true;
    for (struct group_record *g = c->groups; g != NULL; g = g->next)
        group_touch(c, g, CAUSE_NONE);
}

/* After a recovery, the first node that comes up wakes all rules. */
static bool some_node_is_up(const struct cluster *c)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (node_is_up(c->nodes[i]))
            return true;
    return false;
}

/* Count the timers that will start, stop or move something. The turn of a failover is left out,
 * since placing the groups that wait for a node always begins with one. */
static unsigned count_plans(const struct cluster *c)
{
    unsigned count = 0;

    for (const struct group_record *g = c->groups; g != NULL; g = g->next) {
        count += g->group.start_at_ms != 0;
        count += g->group.failback_at_ms != 0;
        count += g->group.unmet_at_ms != 0;
        count += g->group.dead_port_at_ms != 0;
        count += g->group.tracking_at_ms != 0;
        for (unsigned i = 0; i < g->group.resource_count; i++)
            count += g->group.resources[i]->restart_at_ms != 0 ||
                     g->group.resources[i]->retry_at_ms != 0;
    }
    return count;
}

bool find_sleeping_rule(struct cluster *copy, struct state_fault *ret)
{
    struct reply reply;

    if (copy->level < LEVEL_MAX || !some_node_is_up(copy))
        return false;
    /* A timer of no length is due already, and needs no waking. */
    if (cluster_next_deadline(copy) <= copy->now_ms)
        return false;
    unsigned plans = count_plans(copy);

    wake_all_rules(copy);
    cluster_apply(copy, copy->now_ms, &(struct command){.kind = COMMAND_TICK}, &reply);
    if (cluster_change_count(copy) == 0) {
        snprintf(ret->text, sizeof ret->text, "a start, stop or move is planned");
        return count_plans(copy) > plans;
    }
    const struct event *e = cluster_change(copy, 0);

    snprintf(ret->text, sizeof ret->text, "%s %s: %s -> %s, %s", object_kind_name(e->object),
             e->name, event_state_name(e, e->from), event_state_name(e, e->to),
             cause_name(e->cause));
    return true;
}
