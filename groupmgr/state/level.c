#include "groupmgr/state/level.h"

#include "base/array.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"

/* Properties that need a functional level above 1. Any new internal commands and state fields that
 * such a property brings are used only after a client has set it. The levels that clients' commands
 * need are in commands.def. */
static const struct {
    enum object_kind object;
    const char *property;
    uint32_t since;
} later_properties[] = {
    {OBJECT_RESOURCE, "TerminateBudget", 2},
    {OBJECT_RESOURCE, "SelfFencing", 2},
    {OBJECT_RESOURCE, "LeaseLossAction", SUSPENSION_LEVEL},
    {OBJECT_RESOURCE, "SuspendTimeout", SUSPENSION_LEVEL},
    {OBJECT_RESOURCE, "UnmanagedAction", UNMANAGED_STOP_LEVEL},
    {OBJECT_RESOURCE, "SameFiles", STATELESS_COPIES_LEVEL},
    {OBJECT_RESOURCE, "MayDiffer", ACCEPTED_PATHS_LEVEL},
    {OBJECT_RESOURCE, "MayBeMissing", ACCEPTED_PATHS_LEVEL},
    {OBJECT_NODE, "Attributes", ATTRIBUTES_LEVEL},
    {OBJECT_GROUP, "Requires", ATTRIBUTES_LEVEL},
    {OBJECT_GROUP, "Prefers", ATTRIBUTES_LEVEL},
    {OBJECT_GROUP, "ConditionDelay", ATTRIBUTES_LEVEL},
    {OBJECT_GROUP, "GivesWay", ATTRIBUTES_LEVEL},
    {OBJECT_GROUP, "Copies", SETS_LEVEL},
    {OBJECT_GROUP, "TrackTcp", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackHttp", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackCommand", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackUser", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackInterval", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackTimeout", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackFailures", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackPasses", TRACKING_LEVEL},
    {OBJECT_GROUP, "TrackRequired", TRACKING_LEVEL},
    {OBJECT_CLUSTER, "JoinSecret", ACCESS_LEVEL},
    {OBJECT_CLUSTER, "ClusterNetworks", PATHS_LEVEL},
    {OBJECT_CLUSTER, "LinkProbeInterval", LINK_PACE_LEVEL},
};

uint32_t property_level(enum object_kind object, const char *name)
{
    for (size_t i = 0; i < COUNT(later_properties); i++)
        if (later_properties[i].object == object && name_equal(later_properties[i].property, name))
            return later_properties[i].since;
    return LEVEL_MIN;
}

/* Get the kind of object whose properties a command sets; false if it sets none. */
static bool object_kind_set_by_command(enum command_kind kind, enum object_kind *ret)
{
    switch (kind) {
    case COMMAND_CLUSTER_SET:
        *ret = OBJECT_CLUSTER;
        return true;
    case COMMAND_NODE_SET:
        *ret = OBJECT_NODE;
        return true;
    case COMMAND_GROUP_CREATE:
    case COMMAND_GROUP_SET:
        *ret = OBJECT_GROUP;
        return true;
    case COMMAND_RESOURCE_CREATE:
    case COMMAND_RESOURCE_SET:
        *ret = OBJECT_RESOURCE;
        return true;
    default:
        return false;
    }
}

/* Refuse a command below functional level `level`. `what` begins the message: "X needs". */
static uint32_t require_level(const struct cluster *c, uint32_t level, const char *what,
                              struct reply *reply)
{
    if (c->level >= level)
        return 0;
    return refuse(reply, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                  "%s functional level %u: `holdfast cluster update-level` once all nodes are "
                  "upgraded",
                  what, level);
}

static bool property_is_lease_loss_continue(const struct property *p)
{
    return p->name != NULL && name_equal(p->name, "LeaseLossAction") && p->type == PROPERTY_DWORD &&
           p->dword == LEASE_LOSS_CONTINUE;
}

static uint32_t move_flags(const struct command *cmd)
{
    if (cmd->kind == COMMAND_NODE_PAUSE)
        return cmd->pause.flags;
    return cmd->kind == COMMAND_GROUP_MOVE ? cmd->operate.flags : 0;
}

uint32_t check_command_functional_level(const struct cluster *c, const struct command *cmd,
                                        struct reply *reply)
{
    const struct command_info *info = command_info(cmd->kind);
    enum object_kind object;

    if (cmd->expect != 0 && c->level < CHANGED_LEVEL)
        return require_level(c, CHANGED_LEVEL, "`expect` needs", reply);
    if (c->level < info->level)
        return require_level(c, info->level, info->needs, reply);
    if ((cmd->kind == COMMAND_GROUP_SET || cmd->kind == COMMAND_RESOURCE_SET) &&
        cmd->settings.persistent != PERSISTENT_KEEP && c->level < PERSISTENT_LEVEL)
        return require_level(c, PERSISTENT_LEVEL, "PersistentState needs", reply);
    if (cmd->kind == COMMAND_NODE_PAUSE && (cmd->pause.flags & NODE_PAUSE_WAIT_FOR_LOCKS) != 0)
        return require_level(c, LOCKS_LEVEL, "waiting for locks needs", reply);
    if (c->level < MOVE_RETURN_LEVEL && (move_flags(cmd) & GROUP_MOVE_NO_RETURN) != 0)
        return require_level(c, MOVE_RETURN_LEVEL, "a move without a return needs", reply);
    if (c->level < MOVE_CHECK_LEVEL && (move_flags(cmd) & GROUP_MOVE_SKIP_CHECK) != 0)
        return require_level(c, MOVE_CHECK_LEVEL, "skipping the check of a target needs", reply);
    if ((cmd->kind == COMMAND_RESOURCE_LOCK &&
         (cmd->lock.keep != LOCK_KEEP_UNSAID || cmd->lock.needs_unlock)) ||
        (cmd->kind == COMMAND_RESOURCE_UNLOCK && cmd->lock.failed))
        return require_level(c, LOCK_PURPOSE_LEVEL, "saying what a lock is for needs", reply);
    if (cmd->ignore_locked && c->level < OFFLINE_LOCKS_LEVEL)
        return require_level(c, OFFLINE_LOCKS_LEVEL, "ignoring a lock in this call needs", reply);
    if (!object_kind_set_by_command(cmd->kind, &object))
        return 0;
    for (unsigned i = 0; i < cmd->settings.properties.count; i++) {
        const char *name = cmd->settings.properties.items[i].name;
        uint32_t since = name != NULL ? property_level(object, name) : LEVEL_MIN;

        if (c->level < STATELESS_COPIES_LEVEL &&
            property_is_lease_loss_continue(&cmd->settings.properties.items[i]))
            return require_level(c, STATELESS_COPIES_LEVEL, "LeaseLossAction=continue needs",
                                 reply);
        if (since > c->level)
            return refuse(reply, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                          "%s needs functional level %u: `holdfast cluster update-level` once all "
                          "nodes are upgraded",
                          name, since);
    }
    return 0;
}

/* ------------------------------------------------------------------ nodes */

/* COMPAT(level 2): a build from before functional levels existed reports no levels: it knows only
 * level 1. */
static uint32_t level_or_minimum(uint32_t level)
{
    return level != 0 ? level : LEVEL_MIN;
}

uint32_t check_node_supports_level(const struct cluster *c, const char *name,
                                   const struct level_range *known, struct reply *reply)
{
    uint32_t least = level_or_minimum(known->min), most = level_or_minimum(known->max);

    if (least > most)
        return refuse(reply, ERROR_INVALID_PARAMETER, "functional levels %u to %u", least, most);
    if (most < c->level)
        return refuse(reply, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                      "%s knows functional level %u at most, the cluster has %u: upgrade that "
                      "node's programs",
                      name != NULL ? name : "", most, c->level);
    if (least > c->level)
        return refuse(reply, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS,
                      "%s knows no functional level below %u, the cluster has %u: raise that "
                      "first, with programs that know both",
                      name != NULL ? name : "", least, c->level);
    return 0;
}

void node_store_levels(struct node_record *n, const struct level_range *known)
{
    n->node.level_min = level_or_minimum(known->min);
    n->node.level_max = level_or_minimum(known->max);
    INVARIANT(n->node.level_min <= n->node.level_max);
}

uint32_t cluster_level(const struct cluster *c)
{
    return c->level;
}

uint32_t node_level_max(const struct node_record *n)
{
    return level_or_minimum(n->node.level_max);
}

uint32_t highest_common_level(const struct cluster *c)
{
    uint32_t level = UINT32_MAX;

    for (unsigned i = 0; i < c->node_count; i++)
        if (node_level_max(c->nodes[i]) < level)
            level = node_level_max(c->nodes[i]);
    return level != UINT32_MAX ? level : c->level;
}
