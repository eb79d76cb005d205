/* Finds the calls that would waste a command. A schedule is drawn before it is played, so it names
 * objects that are gone, and asks for moves of busy groups. A wrong answer here does no harm: it
 * only changes how often a call is made. */
#include <string.h>

#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/sets.h"
#include "tests/sim/oracle.h"
#include "tests/sim/state/state.h"

static bool is_busy(const struct group *g)
{
    for (unsigned i = 0; i < g->member_count; i++)
        if (operation_runs(&g->members[i]->operation))
            return true;
    return operation_runs(&g->operation) || operation_runs(&group_definition(g)->operation);
}

static bool runs(const struct resource *r)
{
    return r->state != RESOURCE_OFFLINE && r->state != RESOURCE_FAILED;
}

/* The flag that ignores locks has the same number in all calls. */
static bool is_locked_out(const struct command *cmd, const struct group *g)
{
    for (unsigned m = 0; m < g->member_count; m++)
        if (is_locked_out(cmd, g->members[m]))
            return true;
    return (cmd->operate.flags & GROUP_OFFLINE_IGNORE_RESOURCE_STATUS) == 0 &&
           (group_stop_locked_by(g) != NULL || group_locked_offline_resource(g) != NULL);
}

static bool has_no_node(const struct cluster *c, const struct command *cmd, const struct group *g)
{
    const struct node *n =
        cmd->operate.target != NULL ? cluster_node_by_name(c, cmd->operate.target) : NULL;
    const struct question q = {.target = n != NULL ? find_node(c, n->id) : NULL,
                               .not_this =
                                   cmd->kind == COMMAND_GROUP_MOVE ? group_record(g)->owner : NULL};

    if (group_is_set(g))
        return cmd->operate.target != NULL || cmd->kind == COMMAND_GROUP_MOVE;
    return placement_able_nodes(c, group_record(g), &q) == 0;
}

static bool sets_copies(const struct command *cmd)
{
    return cmd->settings.properties.count > 0 &&
           strcmp(cmd->settings.properties.items[0].name, "Copies") == 0;
}

static bool is_futile_dependency(const struct cluster *c, const struct command *cmd,
                                 const struct group *g)
{
    const struct group *provider = cluster_group_by_name(c, cmd->depend.provider);
    bool has_it = false, is_circular = provider == g;

    for (unsigned i = 0; i < g->provider_count; i++)
        has_it |= g->providers[i].group == provider;
    for (unsigned i = 0; provider != NULL && i < provider->provider_count; i++)
        is_circular |= provider->providers[i].group == g;
    if (cmd->kind == COMMAND_GROUP_UNDEPEND)
        return !has_it;
    return provider == NULL || is_circular || is_busy(g) || g->set != NULL;
}

static bool is_futile_for_group(const struct cluster *c, const struct command *cmd,
                                const struct group *g)
{
    switch (cmd->kind) {
    case COMMAND_GROUP_ONLINE:
        return is_busy(g) || is_locked_out(cmd, g) || has_no_node(c, cmd, g) ||
               (g->state == GROUP_ONLINE && g->persistent_online && cmd->operate.target == NULL);
    case COMMAND_GROUP_OFFLINE:
        return (is_busy(g) && !group_is_set(group_definition(g))) || is_locked_out(cmd, g) ||
               (g->state == GROUP_OFFLINE && !g->persistent_online);
    case COMMAND_GROUP_MOVE:
        return (is_busy(g) && (cmd->operate.flags & GROUP_MOVE_QUEUE_ENABLED) == 0) ||
               is_locked_out(cmd, g) || has_no_node(c, cmd, g);
    case COMMAND_GROUP_CANCEL:
        return g->operation.kind == OPERATION_NONE && !is_busy(g);
    case COMMAND_GROUP_DEPEND:
    case COMMAND_GROUP_UNDEPEND:
        return is_futile_dependency(c, cmd, g);
    case COMMAND_GROUP_SET:
        return g->set != NULL || (sets_copies(cmd) && !group_is_set(g));
    case COMMAND_GROUP_DELETE:
        return g->resource_count > 0;
    default:
        return cmd->kind == COMMAND_GROUP_CREATE;
    }
}

static bool is_possible_on(const struct cluster *c, const struct resource *r, const char *node)
{
    const struct node *n = cluster_node_by_name(c, node);

    return n != NULL && resource_possible_on(r, n->id);
}

static bool is_futile_setting(const struct cluster *c, const struct command *cmd,
                              const struct resource *r)
{
    switch (cmd->kind) {
    case COMMAND_RESOURCE_DEPEND:
    case COMMAND_RESOURCE_DEPENDENCIES:
        return is_busy(r->group) || r->group->resource_count < 2 ||
               (cmd->kind == COMMAND_RESOURCE_DEPEND && strcmp(r->name, cmd->depend.provider) == 0);
    case COMMAND_RESOURCE_UNDEPEND:
        return r->provider_count == 0;
    case COMMAND_RESOURCE_MOVE:
        return is_busy(r->group) || group_is_set(r->group) ||
               strcmp(r->group->name, cmd->regroup.group) == 0;
    case COMMAND_RESOURCE_ADD_OWNER:
        return is_possible_on(c, r, cmd->possible_owner.node);
    case COMMAND_RESOURCE_REMOVE_OWNER:
        return !is_possible_on(c, r, cmd->possible_owner.node);
    case COMMAND_RESOURCE_SET:
        return cmd->settings.properties.count == 0 && cmd->settings.persistent == PERSISTENT_KEEP &&
               cmd->settings.owners.count == 0 && r->possible == NULL;
    case COMMAND_RESOURCE_DELETE:
        return runs(r);
    default:
        return cmd->kind == COMMAND_RESOURCE_CREATE;
    }
}

static bool is_futile_for_resource(const struct cluster *c, const struct command *cmd,
                                   const struct resource *r)
{
    const struct group *g = r->group;

    switch (cmd->kind) {
    case COMMAND_RESOURCE_ONLINE:
        return is_busy(g) || g->operation.queued || is_locked_out(cmd, g) || has_no_node(c, cmd, g);
    case COMMAND_RESOURCE_OFFLINE:
        return (cmd->operate.flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) == 0 &&
               ((is_busy(g) && !group_is_set(g)) || is_locked_out(cmd, g));
    case COMMAND_RESOURCE_RESTART:
        return is_busy(g) || is_locked_out(cmd, g) || r->state != RESOURCE_ONLINE;
    case COMMAND_RESOURCE_FAIL:
    case COMMAND_RESOURCE_MAINTENANCE:
        return !runs(r) && !r->maintenance;
    case COMMAND_RESOURCE_LOCK:
        return cmd->lock.id == 1 || (cmd->lock.by_service && !runs(r));
    case COMMAND_RESOURCE_UNLOCK:
        return cmd->lock.id == 1 || (!group_is_set(g) && r->lock_count == 0);
    default:
        return r->original != NULL || is_futile_setting(c, cmd, r);
    }
}

static unsigned count_usable_nodes(const struct cluster *c)
{
    unsigned count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        count += n->state == NODE_UP;
    return count;
}

static bool is_futile_for_node(const struct cluster *c, const struct command *cmd)
{
    const struct node *n = cluster_node_by_name(c, cmd->name);

    if (cmd->kind == COMMAND_NODE_RESUME)
        return n == NULL || (!n->paused && n->quarantined_until_ms == 0);
    /* A pause of the last usable node is accepted, but then hardly any other call is. */
    return n == NULL || n->state == NODE_DOWN || (n->state == NODE_UP && count_usable_nodes(c) < 2);
}

static bool has_prefix(enum command_kind kind, const char *prefix)
{
    return strncmp(command_kind_name(kind), prefix, strlen(prefix)) == 0;
}

bool call_is_futile(const struct cluster *c, const struct command *cmd)
{
    if (has_prefix(cmd->kind, "group-")) {
        const struct group *g = cluster_group_by_name(c, cmd->name);

        return g != NULL ? is_futile_for_group(c, cmd, g) : cmd->kind != COMMAND_GROUP_CREATE;
    }
    if (has_prefix(cmd->kind, "resource-")) {
        const struct resource *r = cluster_resource_by_name(c, cmd->name);

        return r != NULL ? is_futile_for_resource(c, cmd, r) : cmd->kind != COMMAND_RESOURCE_CREATE;
    }
    if (cmd->kind == COMMAND_NODE_PAUSE || cmd->kind == COMMAND_NODE_RESUME)
        return is_futile_for_node(c, cmd);
    if (cmd->kind == COMMAND_CLUSTER_MAINTENANCE)
        return cmd->maintenance.on == 0 && !cluster_in_maintenance(c);
    return cmd->kind == COMMAND_REGISTRY_WRITE &&
           cmd->registry.steps.items[0].data[0] != oracle_counter(c) + 1;
}
