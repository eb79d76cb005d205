/* COMPAT(level 6): the order in which the rules run below RULE_INPUTS_LEVEL, and the flags by which
 * they are woken there. This file never changes: the order decides placements. */
#include "groupmgr/engine/rule_table.h"
#include "groupmgr/rules/calls/queue.h"
#include "groupmgr/rules/calls/unconfirmed.h"
#include "groupmgr/rules/dependents.h"
#include "groupmgr/rules/placement/dead_port.h"
#include "groupmgr/rules/placement/drain.h"
#include "groupmgr/rules/placement/give_way.h"
#include "groupmgr/rules/placement/tracking.h"
#include "groupmgr/rules/recovery/failure.h"
#include "groupmgr/rules/recovery/rescue.h"
#include "groupmgr/rules/sets/election.h"
#include "groupmgr/rules/sets/slots.h"
#include "groupmgr/state/compat_wake.h"

static void review_and_settle(struct cluster *c)
{
    if (c->woken.review) {
        recheck_groups_of_lost_nodes(c);
        c->woken.lost_dependents |= c->level >= UNCONFIRMED_LEVEL;
        dependencies_recheck_all(c);
        c->woken.review = false;
    }
    settle_touched_groups(c);
}

static void run_placement_rules(struct cluster *c)
{
    bool placement = c->woken.placement;

    c->woken.placement = false;
    if (placement) {
        if (c->forming_until_ms == 0)
            compat_wake_stranded_groups(c);
        compat_wake_drains(c);
    }
    if (c->woken.queue) {
        c->woken.queue = false;
        queue_run(c);
    }
    if (placement) {
        failed_groups_retry_failover(c);
        tracking_update_all(c);
    }
    start_anti_affinity_moves(c);
}

/* Each of these three returns whether there is more to settle. */

static bool run_lost_dependent_check(struct cluster *c)
{
    if (!c->woken.lost_dependents)
        return false;
    c->woken.lost_dependents = false;
    recheck_lost_dependent_flags(c);
    return c->touched != NULL;
}

static bool run_set_rules(struct cluster *c)
{
    if (c->sets == NULL)
        return false;
    reconcile_group_sets(c);
    return c->touched != NULL || c->woken.queue || c->woken.placement;
}

static bool run_woken_drains(struct cluster *c)
{
    bool any = false;

    for (unsigned i = 0; i < c->node_count; i++) {
        struct node_record *n = c->nodes[i];

        if (!n->woken)
            continue;
        n->woken = false;
        any = true;
        drain_and_fail_back(c, n);
    }
    return any;
}

void compat_run_woken_rules(struct cluster *c)
{
    bool is_review_due = c->woken.review;

    if (is_review_due)
        compat_wake_drains_behind_locks(c);
    reconcile_group_sets(c);
    do {
        review_and_settle(c);
        while ((c->woken.queue || c->woken.placement) && count_rule_round(c)) {
            run_placement_rules(c);
            review_and_settle(c);
        }
    } while ((run_lost_dependent_check(c) || run_set_rules(c) || run_woken_drains(c) ||
              elections_run(c)) &&
             count_rule_round(c));
    if (is_review_due) {
        dead_ports_update_all(c);
        tracking_update_all(c);
    }
    if (c->effort.cut_off)
        compat_wakes_forget(c);
    c->woken.review = c->woken.lost_dependents = false;
}
