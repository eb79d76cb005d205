#include "groupmgr/state/resources/continuation.h"

#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/resources/claim.h"
#include "groupmgr/state/resources/promotion.h"

void clear_continue_flag(struct cluster *c, struct resource_record *r)
{
    if (!r->resource.continues)
        return;
    r->resource.continues = false;
    digest_touch(c, &r->tracked);
}

void clear_continue_flags_on_node(struct cluster *c, const struct node_record *n)
{
    for (unsigned i = 0; n->member_count > 0 && i < n->group_count; i++)
        for (unsigned k = 0; k < n->groups[i]->group.resource_count; k++)
            clear_continue_flag(c, resource_record(n->groups[i]->group.resources[k]));
}

void update_continue_flag(struct cluster *c, struct resource_record *r, enum resource_state from)
{
    /* A failed start does not prove that the service is stopped: it may have survived a lease
     * loss. */
    bool is_reported = c->command == COMMAND_REPORT &&
                       (from == RESOURCE_ONLINE || from == RESOURCE_OFFLINE_PENDING);

    if (resource_runs(r) && r->resource.lease_loss_action == LEASE_LOSS_CONTINUE) {
        r->resource.continues = true;
        digest_touch(c, &r->tracked);
    } else if (!resource_runs(r) && is_reported) {
        clear_continue_flag(c, r);
    }
}

const struct resource *find_instance_running_without_lease(const struct group *m)
{
    for (unsigned i = 0; i < m->resource_count; i++)
        if (m->resources[i]->continues)
            return m->resources[i];
    return NULL;
}

bool instance_continues_on_lost_node(const struct resource *r)
{
    return r->continues && !node_is_up(group_record(r->group)->owner);
}

uint32_t refuse_if_set_runs_without_lease(const struct group *set, const char *change,
                                          struct reply *reply)
{
    for (unsigned i = 0; i < set->resource_count; i++)
        if (set->resources[i]->lease_loss_action == LEASE_LOSS_CONTINUE)
            return refuse(
                reply, ERROR_INVALID_PARAMETER,
                "%s has LeaseLossAction=continue, which rules out %s: set it to auto first",
                set->resources[i]->name, change);
    for (unsigned i = 0; i < set->member_count; i++) {
        const struct resource *copy = find_instance_running_without_lease(set->members[i]);

        if (copy != NULL)
            return refuse(
                reply, ERROR_INVALID_STATE, "%s may still run with LeaseLossAction=continue: %s",
                copy->name,
                node_is_up(group_record(copy->group)->owner)
                    ? "restart it, or take it offline"
                    : "wait for its node, or run `holdfast fence confirm` if that is off");
    }
    return 0;
}

const char *why_cannot_run_without_lease(const struct group *g, const char *type)
{
    if (g->copies != COPIES_ALL)
        return "without Copies=all, another node would start the resource meanwhile";
    if (type_is_storage(type))
        return "a node without quorum must not write to shared storage";
    if (name_equal(type, PROMOTION_TYPE) || name_equal(type, POSTGRESQL_TYPE) ||
        name_equal(type, MIRROR_TYPE))
        return "a primary must stop before another is promoted";
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_promotion(g->resources[i]) != NULL)
            return "a copy of the set can be promoted, and must stop before another is";
    return NULL;
}
