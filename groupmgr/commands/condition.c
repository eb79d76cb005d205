#include "groupmgr/commands/condition.h"

#include <inttypes.h>

#include "groupmgr/state/refuse.h"

/* The kind of object whose `changed_index` a command may expect; 0: none. */
static const enum object_kind subjects[COMMAND_KIND_END] = {
    [COMMAND_CLUSTER_SET] = OBJECT_CLUSTER,
    [COMMAND_FENCE_CREATE] = OBJECT_CLUSTER,
    [COMMAND_FENCE_DELETE] = OBJECT_CLUSTER,
    [COMMAND_NETWORK_SET] = OBJECT_CLUSTER,
    [COMMAND_NETWORK_RENAME] = OBJECT_CLUSTER,
    [COMMAND_NODE_SET] = OBJECT_NODE,
    [COMMAND_FENCE_LEVEL] = OBJECT_NODE,
    [COMMAND_GROUP_SET] = OBJECT_GROUP,
    [COMMAND_GROUP_DELETE] = OBJECT_GROUP,
    [COMMAND_GROUP_RENAME] = OBJECT_GROUP,
    [COMMAND_RESOURCE_CREATE] = OBJECT_GROUP,
    [COMMAND_RESOURCE_SET] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_DELETE] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_RENAME] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_MOVE] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_DEPEND] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_UNDEPEND] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_DEPENDENCIES] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_ADD_OWNER] = OBJECT_RESOURCE,
    [COMMAND_RESOURCE_REMOVE_OWNER] = OBJECT_RESOURCE,
};

static uint32_t compare(const struct command *cmd, const char *name, uint64_t changed_index,
                        struct reply *reply)
{
    if (changed_index == cmd->expect)
        return 0;
    return refuse(reply, ERROR_REVISION_MISMATCH,
                  "%.120s has changed_index %" PRIu64 ", not %" PRIu64, name, changed_index,
                  cmd->expect);
}

uint32_t condition_check(const struct cluster *c, const struct command *cmd, struct reply *reply)
{
    const struct node_record *n;
    const struct group_record *g;
    const struct resource_record *r;

    if (cmd->expect == 0)
        return 0;
    if (c->level < CHANGED_LEVEL)
        return cluster_level_check(c, cmd, reply);
    switch (cmd->kind < COMMAND_KIND_END ? subjects[cmd->kind] : 0) {
    case OBJECT_CLUSTER:
        return compare(cmd, "the cluster", c->settings.changed_index, reply);
    case OBJECT_NODE:
        n = find_node_by_name(c, cmd->name);
        return n != NULL ? compare(cmd, n->node.name, n->node.changed_index, reply) : 0;
    case OBJECT_GROUP:
        g = find_group_by_name(c, cmd->kind == COMMAND_RESOURCE_CREATE ? cmd->settings.group
                                                                       : cmd->name);
        return g != NULL ? compare(cmd, g->group.name, g->group.changed_index, reply) : 0;
    case OBJECT_RESOURCE:
        r = find_resource_by_name(c, cmd->name);
        return r != NULL ? compare(cmd, r->resource.name, r->resource.changed_index, reply) : 0;
    default:
        return refuse(reply, ERROR_INVALID_PARAMETER, "this command takes no `expect`");
    }
}
