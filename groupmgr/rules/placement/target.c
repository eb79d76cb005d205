#include "groupmgr/rules/placement/target.h"

#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/sets/election.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/placement/guest_memory.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/veto.h"

uint32_t group_idle_check(const struct group_record *g, struct reply *reply)
{
    if (operation_runs(&g->group.operation))
        return refuse(reply, ERROR_INVALID_STATE, "%s: %s under way", g->group.name,
                      operation_kind_name(g->group.operation.kind));
    if (group_has_pending_resource(g))
        return refuse(reply, ERROR_INVALID_STATE, "%s is pending", g->group.name);
    return 0;
}

uint32_t group_operable_check(const struct group_record *g, struct reply *reply)
{
    bool is_busy = operation_runs(&g->group.operation);

    for (unsigned i = 0; i < g->group.resource_count && !is_busy; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        is_busy = resource_is_pending(r) && !resource_is_retried_early(r);
    }
    return is_busy ? group_idle_check(g, reply) : 0;
}

uint32_t refuse_missing_type(const struct node_record *n, const struct resource *r,
                             struct reply *reply)
{
    return refuse(reply, ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED, "%s lacks %s, the type of %s",
                  n->node.name, r->type, r->name);
}

static const char *log_remark(const struct node_record *n)
{
    return n->node.log == LOG_CURRENT ? "" : ": its Raft log is stalled";
}

/* Refuse `n` if it fits too few of the alternatives of `g`. `more` continues the sentence. */
static uint32_t alternatives_check(const struct group *g, const struct node *n, const char *more,
                                   struct reply *reply)
{
    unsigned at = first_resource_lacking_provider(g, n);

    if (at == g->resource_count)
        return 0;
    return refuse(reply, ERROR_NODE_CANT_HOST_RESOURCE,
                  "none of the alternatives that %s depends on can come online on %s%s",
                  g->resources[at]->name, n->name, more);
}

uint32_t target_check(struct cluster *c, struct group_record *g, struct node_record *n,
                      enum operation_kind kind, bool ignore_affinity, struct reply *reply,
                      struct decision *ret)
{
    struct question q = {.ignore_affinity = ignore_affinity,
                         .ignore_refusals = kind == OPERATION_ONLINE};
    uint32_t code = check_node_can_host(n);

    decision_for_host(c, n, ret);
    if (node_can_host(n) && code != 0 &&
        ((n == g->owner && (group_runs(g) || group_may_run_manually(g))) ||
         !placement_exists_without_quarantine(c, g)))
        code = 0;
    if (code != 0)
        return refuse(reply, code, "%s%s%s", n->node.name, witness_error_suffix(n), log_remark(n));
    if (first_resource_not_allowed_on(g, n) < g->group.resource_count)
        return refuse(reply, ERROR_HOST_NODE_NOT_RESOURCE_OWNER, "%s", n->node.name);
    code = alternatives_check(&g->group, &n->node, "", reply);
    if (code != 0)
        return code;
    if (!group_settings_allow_node(g, n))
        return refuse_missing_type(n, g->group.resources[first_resource_of_missing_type(g, n)],
                                   reply);
    if (!group_can_run_on_node(g, n))
        return refuse_pinned(reply, group_data_missing_on(&g->group, &n->node));
    /* If the group stays on its owner, check for capacity only if the group has to start. */
    if (n == g->owner && (kind == OPERATION_MOVE || group_runs(g)))
        return 0;
    code = group_colocation_check(g, n, reply);
    if (code != 0)
        return code;
    code = placement_target_code(c, g, n, &q);
    if (code != 0 && placement_exclusion(c, g, n, &q) == PLACEMENT_REQUIRES)
        return refuse(reply, code, "%s does not meet %s, which %s requires", n->node.name,
                      group_unmet_requirement(&g->group, &n->node), g->group.name);
    if (code != 0 && placement_exclusion(c, g, n, &q) == PLACEMENT_CHECK_FAILS)
        return refuse(reply, code, "the tracked check of %s does not pass on %s", g->group.name,
                      n->node.name);
    if (code != 0 && placement_exclusion(c, g, n, &q) == PLACEMENT_DEAD_PORT)
        return refuse(reply, code,
                      "clients could not reach %s on %s: check that node's switch port",
                      g->group.name, n->node.name);
    if (code != 0 && placement_exclusion(c, g, n, &q) == PLACEMENT_STORAGE_MISSING)
        return refuse(reply, code, "%s lacks a mount with the data of %s: mount it there",
                      n->node.name, g->group.name);
    q.target = n;
    if (code != 0 && rule_is_about_scores(placement_exclusion(c, g, n, &q)))
        return refuse(
            reply, code, "%s %s", n->node.name,
            placement_rule_text(placement_exclusion(c, g, n, &q), NULL, &(struct phrase){0}));
    if (code != 0)
        return refuse(reply, code, "%s", n->node.name);
    /* The target is given, but the event must still list the other candidates. */
    if (n != g->owner)
        placement_choose(c, g, &q, ret);
    return 0;
}

/* Get the code for a placement that found no node. If some node lacks only capacity, return the
 * code for "no room", since there may be capacity later. In all other cases return `otherwise`. */
static uint32_t nobody_code(struct cluster *c, struct group_record *g, const struct question *q,
                            uint32_t otherwise)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (c->nodes[i] != q->not_this &&
            placement_target_code(c, g, c->nodes[i], q) ==
                ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_DESTINATION)
            return ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_DESTINATION;
    return otherwise;
}

uint32_t choose_move_target(struct cluster *c, struct group_record *g, bool ignore_affinity,
                            struct reply *reply, struct decision *ret)
{
    struct question q = {.not_this = g->owner, .ignore_affinity = ignore_affinity};
    uint32_t code = group_colocation_check(g, NULL, reply);

    if (code != 0)
        return code;
    if (placement_choose(c, g, &q, ret) != NULL)
        return 0;
    code = nobody_code(c, g, &q, ERROR_HOST_NODE_NOT_AVAILABLE);
    return refuse(reply, code, "no other node can take %s", g->group.name);
}

static bool has_common_owner(const struct cluster *c, const struct group_record *g)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (first_resource_not_allowed_on(g, c->nodes[i]) == g->group.resource_count)
            return true;
    return false;
}

bool online_seeks_better_node(struct cluster *c, const struct group_record *g)
{
    /* Make way for dependents, unless a client has chosen the owner. */
    bool seeks =
        g->group.default_owner != g->group.owner && count_blocked_dependents(g, g->owner) > 0;

    seeks |= another_node_has_higher_score(c, g);
    seeks |= guest_memory_shortage_mib(&g->group, &g->owner->node) > 0;
    return seeks || group_track_result(&g->group, &g->owner->node) == TRACK_FAILS;
}

uint32_t target_for_online(struct cluster *c, struct group_record *g, bool choose,
                           bool ignore_affinity, struct reply *reply, struct decision *ret)
{
    uint32_t owner_code =
        target_check(c, g, g->owner, OPERATION_ONLINE, ignore_affinity, reply, ret);
    struct question q = {.ignore_affinity = ignore_affinity, .ignore_refusals = true};
    uint32_t code;

    if (!choose && group_is_vetoed(&g->group, MOTIVE_OTHER_NODE))
        return owner_code;
    choose |= online_seeks_better_node(c, g);
    /* Even with `choose`, a group with a running resource stays on its owner if the owner can host
     * it. */
    if (owner_code != 0 || (choose && !group_runs(g)))
        placement_choose(c, g, &q, ret);
    reply->detail[0] = '\0';
    if (ret->host != NULL)
        return 0;
    /* Only a group that does not run can wait for capacity. */
    code =
        group_runs(g)
            ? owner_code
            : nobody_code(c, g, &q, owner_code != 0 ? owner_code : ERROR_HOST_NODE_NOT_AVAILABLE);
    const struct group *provider = colocated_provider_not_on(g, g->owner);
    if (provider != NULL)
        return refuse(reply, code, "no node that runs %s can take %s", provider->name,
                      g->group.name);
    if (placement_exclusion(c, g, g->owner, &q) == PLACEMENT_REQUIRES)
        return refuse(reply, code,
                      "%s requires %s, which %s does not meet, and no other node can take it",
                      g->group.name, group_unmet_requirement(&g->group, &g->owner->node),
                      g->owner->node.name);
    const struct data_pin pin = group_awaited_data(c, &g->group);

    if (pin.resource != nullptr)
        return refuse_pinned(reply, pin);
    if (code == ERROR_HOST_NODE_NOT_RESOURCE_OWNER && !has_common_owner(c, g))
        return refuse(reply, code, "the resources of %s have no possible owner in common",
                      g->group.name);
    if (code == ERROR_NODE_CANT_HOST_RESOURCE &&
        alternatives_check(&g->group, &g->owner->node, ", and no other node can take the group",
                           reply) != 0)
        return code;
    if (code == ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED)
        return refuse(reply, code, "%s lacks the type %s, and there is no other node",
                      g->owner->node.name,
                      g->group.resources[first_resource_of_missing_type(g, g->owner)]->type);
    return refuse(reply, code, "neither %s nor another node can take %s", g->owner->node.name,
                  g->group.name);
}
