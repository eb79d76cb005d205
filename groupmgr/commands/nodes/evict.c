#include "groupmgr/commands/nodes/evict.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/nodes/evicted_outlets.h"
#include "groupmgr/commands/nodes/outdated.h"
#include "groupmgr/commands/nodes/replace.h"
#include "groupmgr/liveness/fencing.h"
#include "groupmgr/liveness/hosting.h"
#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/placement/drain.h"
#include "groupmgr/rules/placement/failback.h"
#include "groupmgr/rules/placement/move_check.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/recovery/rescue.h"
#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/access/access_list.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/nodes/departed.h"
#include "groupmgr/state/nodes/tiebreaker.h"
#include "groupmgr/state/placement/decision.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/tried_nodes.h"
#include "groupmgr/state/placement/waiting.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/settings/changed.h"
#include "groupmgr/state/settings/property.h"
#include "groupmgr/state/transition.h"

/* ----------------------------------------------------------------- checks */

/* Find a node that is up and may own `g` instead of `n`. Among the nodes that can host groups, take
 * the one with the fewest groups. If none can host, take another one, such as a paused node. */
static struct node_record *heir_of(const struct cluster *c, const struct group_record *g,
                                   const struct node_record *n)
{
    struct node_record *best = NULL;

    for (unsigned i = 0; i < c->node_count; i++) {
        struct node_record *heir = c->nodes[i];

        if (heir == n || heir->node.witness || !node_is_up(heir) ||
            !group_settings_allow_node(g, heir))
            continue;
        if (best == NULL || node_can_host(heir) > node_can_host(best) ||
            (node_can_host(heir) == node_can_host(best) && heir->group_count < best->group_count))
            best = heir;
    }
    return best;
}

static uint32_t group_check(const struct cluster *c, const struct group_record *g, bool force,
                            struct reply *reply)
{
    const struct node_record *n = g->owner;

    if (node_is_up(n) && (group_runs(g) || !group_is_quiescent(g)))
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE, "%s runs on %s: drain it first",
                      g->group.name, n->node.name);
    if (g->group.set != NULL) /* A member is removed with its node. */
        return 0;
    if (!force)
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE, "%s owns %s", n->node.name,
                      g->group.name);
    if (heir_of(c, g, n) == NULL)
        return refuse(reply, ERROR_HOST_NODE_NOT_AVAILABLE, "no other node can take %s",
                      g->group.name);
    return 0;
}

/* Refuse if a group of `n` is in the way. The reply names the first such group, so check the groups
 * by priority: that order is the same on every replica. */
static uint32_t groups_check(const struct cluster *c, const struct node_record *n, bool force,
                             struct reply *reply)
{
    unsigned count;
    struct group_record **groups = node_groups_by_priority(n, &count);
    uint32_t code = 0;

    for (unsigned i = 0; code == 0 && i < count; i++)
        code = group_check(c, groups[i], force, reply);
    free(groups);
    return code;
}

static uint32_t evict_check(const struct cluster *c, const struct command *cmd, struct reply *reply,
                            struct node_record **ret)
{
    uint32_t known = NODE_EVICT_FORCE | NODE_EVICT_REPLACE;
    uint32_t unknown = cmd->evict.flags & ~known;
    struct node_record *n = find_node_by_name(c, cmd->name);

    if (unknown != 0)
        return refuse(reply, ERROR_INVALID_PARAMETER, "flags 0x%x", unknown);
    if (n == NULL)
        return refuse_unknown(reply, ERROR_CLUSTER_NODE_NOT_FOUND, cmd->name);
    *ret = n;
    if ((cmd->evict.flags & NODE_EVICT_REPLACE) != 0)
        return 0;
    if (c->node_count == 1 || (!n->node.witness && count_host_nodes(c) == 1))
        return refuse(reply, ERROR_HOST_NODE_NOT_AVAILABLE, "%s is the last node", n->node.name);
    if (node_is_being_fenced(n))
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE, "%s is being fenced", n->node.name);
    bool force = (cmd->evict.flags & NODE_EVICT_FORCE) != 0;

    if (!force && n->node.witness && cluster_tiebreaker(c) == nullptr && mirror_needs_witness(c, 1))
        return refuse(reply, ERROR_INVALID_STATE,
                      MIRROR_NEEDS_WITNESS
                      ": add a node first. To change the witness, use "
                      "`holdfast cluster witness --replace` for a disk, and --force for a node");
    return groups_check(c, n, force, reply);
}

/* ---------------------------------------------------- leaving the cluster */

static void groups_inherit(struct cluster *c, struct node_record *n, enum cause cause)
{
    unsigned count;
    struct group_record **groups = node_groups_by_priority(n, &count);

    for (unsigned i = 0; i < count; i++) {
        struct group_record *g = groups[i];

        group_mark_resources_lost(c, g, cause);
        if (g->group.set != NULL) {
            member_remove(c, g);
            continue;
        }
        group_rescue(c, g, cause);
        /* The group needs an owner even if lack of capacity or an affinity rule keeps all nodes
         * from hosting it. */
        if (g->owner != n)
            continue;
        group_change_owner(c, g, heir_of(c, g, n), cause);
        /* The start waits in the queue, until the data is back or its loss is accepted. */
        if (!group_can_run_on_node(g, g->owner))
            group_start(c, g, OPERATION_ONLINE, CAUSE_PERSISTENT_STATE);
    }
    free(groups);
}

/* Take `id` out of a row of ids. Returns the new count. */
static unsigned row_remove(uint32_t *row, unsigned count, uint32_t id)
{
    for (unsigned i = 0; i < count; i++) {
        if (row[i] != id)
            continue;
        memmove(&row[i], &row[i + 1], (count - i - 1) * sizeof *row);
        return count - 1;
    }
    return count;
}

/* Send a group that was on its way to the evicted node to another node. If there is none, the group
 * stays, and resources that are being stopped start again on its owner. So do Failed ones, since
 * the operation has cancelled their retries. */
static void operation_forget(struct cluster *c, struct group_record *g, uint32_t id)
{
    struct operation *op = &g->group.operation;
    struct question q = {.not_this = g->owner};
    struct node_record *host;
    struct decision d;

    if (op->source == id)
        op->source = g->group.owner;
    /* A queued operation ends when its turn comes, since its target is no longer a member. */
    if (op->target != id || op->queued)
        return;
    if (move_awaits_check(g)) {
        move_check_rule_out_target(c, g, "the target was evicted");
        return;
    }
    host = placement_choose(c, g, &q, &d);
    op->target = host != NULL ? host->node.id : 0;
    for (unsigned i = 0; host == NULL && i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (!resource_should_run(r))
            continue;
        plan_set(c, r, MOTIVE_UNDER_WAY, resource_runs(r) ? r->plan | PLAN_START : PLAN_START,
                 op->cause);
    }
    group_touch(c, g, op->cause);
}

static void group_forget(struct cluster *c, struct group_record *g, uint32_t id)
{
    unsigned preferred_before = g->group.preferred_count;

    group_unindex(c, g);
    g->group.preferred_count = row_remove(g->group.preferred, g->group.preferred_count, id);
    if (g->group.preferred_count != preferred_before)
        group_settings_changed(c, g);
    if (g->group.placement.from == id)
        g->group.placement.from = 0;
    if (g->group.default_owner == id)
        g->group.default_owner = UINT32_MAX;
    if (g->group.drained_from == id)
        g->group.drained_from = 0;
    tried_nodes_remove(c, g, id);
    group_index(c, g);
    failback_replan(c, g);
    operation_forget(c, g, id);
    digest_touch(c, &g->tracked);
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource *r = g->group.resources[i];

        if (r->possible != NULL && resource_possible_on(r, id))
            resource_settings_changed(c, resource_record(r));
        r->possible_count = row_remove(r->possible, r->possible_count, id);
        guest_forget_node(c, resource_record(r), id);
        digest_touch(c, &resource_record(r)->tracked);
    }
}

/* Remove the node from all groups and resources, since any of them may name it. The cost does not
 * matter: nodes are seldom evicted. */
static void node_forget(struct cluster *c, uint32_t id)
{
    struct group_record *g;

    refusals_forget(c, find_node(c, id));
    for (g = NULL; (g = next_set_or_group(c, g)) != NULL;)
        group_forget(c, g, id);
    for (unsigned i = 0; i < c->node_count; i++) {
        struct node_record *n = c->nodes[i];

        if (n->node.drain_target != id)
            continue;
        n->node.drain_target = 0;
        digest_touch(c, &n->tracked);
    }
}

void node_retire(struct cluster *c, struct node_record *n, enum cause cause)
{
    n->node.paused = false;
    n->node.leaving = false;
    drain_end(c, n);
    node_enter(c, n, NODE_DOWN, cause);
}

/* Remove `n` from the members and free it. Call node_retire() first. No group of `n` may still be
 * waiting for fencing. The groups go to other nodes, as after the death of `n`. If no node can host
 * a group, the group goes to a node that is at least a possible owner. */
static void remove_node_from_cluster(struct cluster *c, struct node_record *n, enum cause cause)
{
    uint32_t id = n->node.id;

    INVARIANT(!node_is_up(n));
    data_places_lose_node(c, n);
    groups_inherit(c, n, cause);
    node_forget(c, id);
    departed_node_add(c, id, false);
    node_remove(c, n);
    access_forget_node(c, id);
}

void members_on_removal(struct cluster *c)
{
    if (c->forming_until_ms != 0)
        cold_start_update_wait(c, false);
}

/* ------------------------------------------------------------------ evict */

/* An initial member that has never been up owns nothing. But it has a vote, and may have a listed
 * key. */
static uint32_t founder_evict(struct cluster *c, uint32_t id, struct reply *reply)
{
    if (id > NODES_MAX || departed_node_find(c, id) != NULL)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "founder %u", id);
    if (find_node(c, id) != NULL)
        return refuse(reply, ERROR_INVALID_STATE, "it has come up meanwhile: try again");
    mark_node_id_used(c, id);
    departed_node_add(c, id, false);
    access_add_event(c, CAUSE_ACCESS_CHANGED, "founder %u has never been up, and is evicted", id);
    access_forget_node(c, id);
    access_record_change(c); /* Even without a key: the cluster secret must not claim this id. */
    return 0;
}

uint32_t apply_node_evict(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = NULL;

    if (cmd->evict.founder != 0)
        return founder_evict(c, cmd->evict.founder, reply);
    uint32_t code = evict_check(c, cmd, reply, &n);

    if (code != 0)
        return code;
    if ((cmd->evict.flags & NODE_EVICT_REPLACE) != 0)
        return node_prepare_replacement(c, n, reply);
    code = save_outdated_flags_to_cluster(c, n, evicted_outlets_count(&n->node), reply);
    if (code != 0)
        return code;
    evicted_outlets_remember(c, &n->node);
    /* If the node is up, evict_check() has found that its groups do not run. So they need not wait
     * for fencing, even if an earlier fencing failed. If it is down and its groups still wait, the
     * client has accepted the risk. */
    fencing_forget(n);
    budget_waits_clear(c, n);
    node_retire(c, n, CAUSE_EVICTED);
    remove_node_from_cluster(c, n, CAUSE_EVICTED);
    members_on_removal(c);
    return 0;
}
