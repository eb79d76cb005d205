#include "node/status/views/group_dependencies.h"

#include <stdio.h>

#include "groupmgr/state/access/limited_operator.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "node/status/views/views.h"

static void write_provider_groups(const struct group *g, struct sink *s)
{
    const struct group *definition = group_definition(g);

    sink_kv_array(s, "providers", definition->provider_count);
    for (unsigned i = 0; i < definition->provider_count; i++) {
        const struct group_dependency *d = &definition->providers[i];

        sink_map(s, 5);
        sink_kv_str(s, "name", d->group->name);
        sink_kv_str(s, "kind", group_dependency_kind_name(group_dependency_kind(d)));
        sink_kv_str(s, "declared",
                    d->kind != GROUP_DEPENDENCY_NONE ? group_dependency_kind_name(d->kind) : NULL);
        sink_kv_bool(s, "implied", d->implied);
        sink_kv_bool(s, "met", group_dependency_is_met(g, d));
    }
}

bool group_waits_for_lost_dependent(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (resource_visible_state(g->resources[i]) != RESOURCE_OFFLINE)
            return false;
    return g->state == GROUP_PENDING && !operation_runs(&g->operation);
}

const struct group *find_blocking_dependent_group(const struct group *g)
{
    const struct group *dependent = NULL;

    if (!group_waits_for_lost_dependent(g))
        return group_awaited_dependent(g);
    for (unsigned i = 0; (dependent = group_dependent_at(g, i)) != NULL; i++)
        if (view_group_may_still_run(&(struct view){0}, dependent))
            break;
    return dependent;
}

void view_dependencies(const struct group *g, struct sink *s)
{
    if (group_definition(g)->provider_count > 0)
        write_provider_groups(g, s);
    if (group_dependent_at(g, 0) == NULL)
        return;
    sink_kv_array_begin(s, "dependents");
    for (unsigned i = 0; group_dependent_at(g, i) != NULL; i++)
        sink_str(s, group_dependent_at(g, i)->name);
    sink_end(s);
    const struct group *awaited = find_blocking_dependent_group(g);
    sink_kv_str(s, "awaited_dependent", awaited != NULL ? awaited->name : NULL);
}

static const struct group *find_member_blocking_operation(const struct group *set,
                                                          const struct operation *op)
{
    for (unsigned i = 0; i < set->member_count; i++)
        if (set->members[i]->operation.id == op->id && set->members[i]->operation.wait == op->wait)
            return set->members[i];
    return NULL;
}

const char *describe_operation_wait(const struct group *g, const struct operation *op,
                                    struct phrase *ret)
{
    if (g != NULL && group_is_set(g))
        g = find_member_blocking_operation(g, op);
    const struct group *provider =
        g != NULL && op->wait == CAUSE_WAITS_FOR_PROVIDER ? group_awaited_provider(g) : NULL;

    if (g != NULL && group_waits_instead_of_preempting(g))
        return "no node has room, and an operator of only certain groups cannot preempt others: an "
               "online by an administrator can";
    if (provider == NULL)
        return cause_text(op->wait, NULL, ret);
    if (provider == clone_set_awaited_by_group(g))
        return phrase_fill("the choice of a primary waits until all copies of # have started", NULL,
                           provider->name, ret);
    snprintf(ret->text, sizeof ret->text, "it depends on %s, which is %s", provider->name,
             group_providers_will_be_online(g)                    ? "not online yet"
             : g->set != NULL && provider->state != GROUP_OFFLINE ? "not online on this node"
                                                                  : "not online");
    return ret->text;
}
