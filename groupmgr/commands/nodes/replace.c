#include "groupmgr/commands/nodes/replace.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/liveness/quarantine.h"
#include "groupmgr/rules/recovery/lost_disk.h"
#include "groupmgr/state/access/access_list.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/nodes/departed.h"
#include "groupmgr/state/nodes/fence_device.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/nodes/node_types.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/tried_nodes.h"
#include "groupmgr/state/placement/waiting.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/members.h"
#include "groupmgr/state/settings/registry_store.h"
#include "groupmgr/state/transition.h"

bool cluster_node_awaits_replacement(const struct cluster *c, uint32_t id)
{
    const struct node_record *n = find_node(c, id);

    return n != NULL && node_awaits_replacement(n);
}

/* ----------------------------------------- nodes without a data directory */

uint32_t check_node_can_be_replaced(const struct cluster *c, const struct node_record *n,
                                    struct reply *reply)
{
    if (node_is_up(n))
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE, "%s is up: stop it first", n->node.name);
    if (node_is_being_fenced(n))
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE, "%s is being fenced", n->node.name);
    if (n->group_count > 0 && node_awaits_fencing(c, &n->node))
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE,
                      "%s could not be fenced: switch it off, and say so with `fence confirm`",
                      n->node.name);
    for (unsigned i = 0; i < n->group_count; i++)
        if (n->groups[i]->group.ending_ms != 0)
            return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE,
                          "%s may still be ending services: wait, or say with `fence confirm` that "
                          "it is off",
                          n->node.name);
    for (unsigned i = 0; i < n->group_count; i++)
        if (find_instance_running_without_lease(&n->groups[i]->group) != NULL)
            return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE,
                          "%s may still run copies with LeaseLossAction=continue: power it off, "
                          "and run `holdfast fence confirm`",
                          n->node.name);
    if (find_disk_reserved_against(c, n) != NULL)
        return refuse(reply, ERROR_CANT_EVICT_ACTIVE_NODE,
                      "%s may still have a shared disk in use: switch it off, and say so with "
                      "`fence confirm`",
                      n->node.name);
    return 0;
}

void node_mark_awaiting_replacement(struct cluster *c, struct node_record *n, const char *text)
{
    INVARIANT(!node_is_up(n));
    if (node_awaits_replacement(n))
        return;
    free(n->node.disk);
    n->node.disk = xstrdup("");
    fence_levels_leave_machine(&n->node);
    data_places_lose_node(c, n);
    n->node.life = (struct life_facts){0};
    n->node.lapse = (struct lapse){0};
    /* The node that comes back empty starts with no losses counted for quarantine. */
    n->node.departures = 0;
    n->node.departures_since_ms = 0;
    node_note(c, n, CAUSE_EVICTED, text);
    access_forget_node(c, n->node.id);
    if (n->node.quarantined_until_ms != 0)
        quarantine_end(c, n);
}

uint32_t node_prepare_replacement(struct cluster *c, struct node_record *n, struct reply *reply)
{
    uint32_t code = check_node_can_be_replaced(c, n, reply);

    if (code == 0)
        node_mark_awaiting_replacement(c, n, "its data is lost: it is to come back empty");
    return code;
}

/* ------------------------------------------------ giving a node its new id */

static void replace_id_if_equal(uint32_t *id, uint32_t old, uint32_t next)
{
    if (*id == old)
        *id = next;
}

static void placement_replace_node_id(struct placement *p, uint32_t old, uint32_t next)
{
    struct candidate moved = {0};
    unsigned kept = 0;

    replace_id_if_equal(&p->chosen, old, next);
    replace_id_if_equal(&p->from, old, next);
    for (unsigned i = 0; i < p->candidate_count; i++)
        if (p->candidates[i].node == old)
            moved = p->candidates[i];
        else
            p->candidates[kept++] = p->candidates[i];
    if (kept == p->candidate_count)
        return;
    moved.node = next; /* The list is sorted by node id, and the new id is the highest. */
    p->candidates[kept] = moved;
}

/* Replace `old` in the ascending array `ids`. `next` is higher than all of them, so it goes
 * last. */
static void sorted_ids_replace(uint32_t *ids, unsigned count, uint32_t old, uint32_t next)
{
    for (unsigned i = 0; i < count; i++) {
        if (ids[i] != old)
            continue;
        memmove(&ids[i], &ids[i + 1], (count - i - 1) * sizeof *ids);
        ids[count - 1] = next;
        return;
    }
}

static void group_replace_node_id(struct cluster *c, struct group_record *g, uint32_t old,
                                  uint32_t next)
{
    struct group *group = &g->group;

    for (unsigned i = 0; i < group->preferred_count; i++)
        replace_id_if_equal(&group->preferred[i], old, next);
    replace_id_if_equal(&group->owner, old, next);
    replace_id_if_equal(&group->default_owner, old, next);
    replace_id_if_equal(&group->drained_from, old, next);
    replace_id_if_equal(&group->operation.source, old, next);
    replace_id_if_equal(&group->operation.target, old, next);
    replace_id_if_equal(&group->next.source, old, next);
    replace_id_if_equal(&group->next.target, old, next);
    placement_replace_node_id(&group->placement, old, next);
    placement_replace_node_id(&group->nowhere, old, next);
    placement_replace_node_id(&g->planned, old, next);
    tried_nodes_remove(c, g, old); /* Forget the group's failures on the replaced node. */
    digest_touch(c, &g->tracked);
    for (unsigned i = 0; i < group->resource_count; i++) {
        struct resource *r = group->resources[i];

        sorted_ids_replace(r->possible, r->possible_count, old, next);
        guest_forget_node(c, resource_record(r), old);
        digest_touch(c, &resource_record(r)->tracked);
    }
}

/* Visits all groups, since any of them may name the old id. The cost does not matter: nodes are
 * seldom replaced. */
void node_replace(struct cluster *c, struct node_record *n, uint32_t next)
{
    uint32_t old = n->node.id;
    struct group_record *g;
    unsigned at = 0;

    INVARIANT(node_awaits_replacement(n) && cluster_node_keys(c, old) == NULL);
    INVARIANT(next > c->node_id_max && !node_is_up(n) && !node_is_being_fenced(n));
    refusals_forget(c, n); /* Forget which resources could not start on the old machine. */
    node_types_set(c, n, NULL);
    registry_renumber_node(c, old, next);
    DL_FOREACH(c->groups, g) group_unindex(c, g);
    timer_set(c, &n->quarantine, 0);
    while (c->nodes[at] != n)
        at++;
    memmove(&c->nodes[at], &c->nodes[at + 1], (c->node_count - at - 1) * sizeof c->nodes[0]);
    c->nodes[c->node_count - 1] = n;
    n->node.id = next;
    networks_on_node_renumbered(n);
    timer_init(&n->quarantine, TIMER_QUARANTINE, next, n, &n->node.quarantined_until_ms);
    for (unsigned i = 0; i < c->node_count; i++) {
        replace_id_if_equal(&c->nodes[i]->node.drain_target, old, next);
        digest_touch(c, &c->nodes[i]->tracked);
    }
    for (g = NULL; (g = next_set_or_group(c, g)) != NULL;) {
        group_replace_node_id(c, g, old, next);
        group_index(c, g);
    }
    departed_node_add(c, old, false);
    mark_node_id_used(c, next);
}

uint32_t replacement_join_check(const struct cluster *c, const struct node_record *n,
                                const struct command *cmd, struct reply *reply)
{
    if (c->node_id_max == UINT32_MAX || cmd->join.highest_id == UINT32_MAX)
        return refuse(reply, ERROR_CLUSTER_TOO_MANY_NODES, "%u nodes", c->node_count);
    /* A fence agent that is still at work would power off the new incarnation of the node. */
    if (node_is_being_fenced(n))
        return refuse(reply, ERROR_INVALID_STATE, "%s is being fenced: it can come back after that",
                      n->node.name);
    if ((cmd->join.flags & NODE_UP_WITNESS) != 0 && n->group_count > n->member_count)
        return refuse(reply, ERROR_INVALID_STATE, "%s cannot be a witness: it owns %u group%s",
                      n->node.name, n->group_count, plural_s(n->group_count));
    return 0;
}
