/* Commands of any kind, for tests that throw dice for the kind or read it from a script: a draft
 * has all fields, under their names in the log, and draft_command() takes those that the kind has.
 */
#ifndef HOLDFAST_TESTS_LIB_DRAFT_H
#define HOLDFAST_TESTS_LIB_DRAFT_H

#include "groupmgr/groupmgr.h"

/* The `flags` of a lock or an unlock. */
enum {
    DRAFT_LOCK_BY_SERVICE = 0x1,
    DRAFT_LOCK_RUNNING = 0x2,
    DRAFT_LOCK_STOPPED = 0x4,
    DRAFT_LOCK_NEEDS_UNLOCK = 0x8,
    DRAFT_LOCK_FAILED = 0x10,
};

struct draft {
    enum command_kind kind;
    uint64_t client, seq, expect;
    const char *name;
    const char *other; /* A node, group, provider, new name or text. */
    const char *type, *expression, *if_value;
    uint32_t flags, level;
    bool drain;
    struct instructions instructions;
    struct property_list properties;
    struct name_list names; /* Owners, devices or operated groups. */
    bool has_names;
    uint32_t persistent; /* enum persistent_change. */
    uint32_t node, by, epoch, ms;
    uint64_t incarnation, node_seq, attempt, suspicion;
    enum cause cause;
    const char *address, *disk;
    struct renewal_list renewals;
    struct report_list reports;
    struct registry_steps steps;
    struct interface_list interfaces;
    struct author author;
    uint32_t key, next_key, token; /* Small numbers stand for them; 0: none. */
    uint32_t valid_s;
};

static inline struct key_id draft_key(uint32_t number)
{
    return (struct key_id){{(uint8_t)number}};
}

static inline void draft_take_access(const struct draft *d, struct command *cmd)
{
    const struct invitation_id id = {{(uint8_t)d->token}};

    switch (d->kind) {
    case COMMAND_ACCESS_SET:
        cmd->access.change = d->flags;
        cmd->access.operated = d->names;
        break;
    case COMMAND_INVITATION_CREATE:
        cmd->invite.id = id;
        cmd->invite.role = d->flags;
        cmd->invite.operated = d->names;
        cmd->invite.valid_s = d->valid_s;
        cmd->invite.secrets.member_key[0] = (uint8_t)d->token;
        break;
    case COMMAND_INVITATION_REVOKE:
        cmd->invite.id = id;
        break;
    case COMMAND_USER_JOIN:
        cmd->user_join.invitation = id;
        cmd->user_join.key = draft_key(d->key);
        break;
    case COMMAND_NODE_JOIN:
        cmd->join.invitation = id;
        cmd->join.key = draft_key(d->key);
        break;
    case COMMAND_NODE_KEYS:
        cmd->node_keys.node = d->node;
        cmd->node_keys.keys[0] = draft_key(d->key);
        cmd->node_keys.keys[1] = draft_key(d->next_key);
        break;
    case COMMAND_CLUSTER_SECURE:
        cmd->secure.on = d->flags;
        break;
    default:
        break;
    }
}

static inline void draft_take_object(const struct draft *d, struct command *cmd)
{
    switch (d->kind) {
    case COMMAND_GROUP_CREATE:
    case COMMAND_GROUP_SET:
    case COMMAND_RESOURCE_CREATE:
    case COMMAND_RESOURCE_SET:
    case COMMAND_CLUSTER_SET:
    case COMMAND_NODE_SET:
    case COMMAND_FENCE_CREATE:
    case COMMAND_NETWORK_SET:
        cmd->settings.properties = d->properties;
        cmd->settings.owners = d->names;
        cmd->settings.has_owners = d->has_names;
        cmd->settings.group = d->other;
        cmd->settings.type = d->type;
        cmd->settings.persistent = d->persistent;
        break;
    case COMMAND_GROUP_ONLINE:
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
    case COMMAND_GROUP_CANCEL:
    case COMMAND_RESOURCE_ONLINE:
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
        cmd->operate.target = d->other;
        cmd->operate.flags = d->flags;
        cmd->operate.instructions = d->instructions;
        break;
    case COMMAND_GROUP_RENAME:
    case COMMAND_RESOURCE_RENAME:
    case COMMAND_NETWORK_RENAME:
        cmd->rename.new_name = d->other;
        break;
    case COMMAND_ATTRIBUTE_SET:
    case COMMAND_ATTRIBUTE_DELETE:
        cmd->attribute.node = d->other;
        cmd->attribute.value = d->expression;
        cmd->attribute.if_value = d->if_value;
        cmd->attribute.lifetime = d->flags;
        cmd->attribute.writer = d->node;
        cmd->attribute.incarnation = d->incarnation;
        break;
    case COMMAND_RESOURCE_LOCK:
    case COMMAND_RESOURCE_UNLOCK:
        cmd->lock.id = d->attempt;
        cmd->lock.reason = d->other;
        cmd->lock.for_ms = d->ms;
        cmd->lock.by_service = (d->flags & DRAFT_LOCK_BY_SERVICE) != 0;
        if (d->kind == COMMAND_RESOURCE_UNLOCK) {
            cmd->lock.failed = (d->flags & DRAFT_LOCK_FAILED) != 0;
            break;
        }
        cmd->lock.keep = d->flags / DRAFT_LOCK_RUNNING % 4;
        cmd->lock.needs_unlock = (d->flags & DRAFT_LOCK_NEEDS_UNLOCK) != 0;
        break;
    case COMMAND_DISK_LOCK:
        cmd->disk_lock.flags = d->flags;
        cmd->disk_lock.token = d->attempt;
        break;
    case COMMAND_RESOURCE_DEPEND:
    case COMMAND_RESOURCE_UNDEPEND:
    case COMMAND_GROUP_DEPEND:
    case COMMAND_GROUP_UNDEPEND:
        cmd->depend.kind = d->flags;
        cmd->depend.provider = d->other;
        break;
    case COMMAND_RESOURCE_DEPENDENCIES:
        cmd->dependencies.expression = d->expression;
        break;
    case COMMAND_RESOURCE_MOVE:
        cmd->regroup.group = d->other;
        cmd->ignore_locked = d->flags == 1;
        break;
    case COMMAND_RESOURCE_DELETE:
        cmd->ignore_locked = d->flags == 1;
        break;
    case COMMAND_RESOURCE_ADD_OWNER:
    case COMMAND_RESOURCE_REMOVE_OWNER:
        cmd->possible_owner.node = d->other;
        break;
    case COMMAND_CLUSTER_MAINTENANCE:
    case COMMAND_RESOURCE_MAINTENANCE:
        cmd->maintenance.on = d->flags;
        break;
    default:
        break;
    }
}

static inline void draft_take_node(const struct draft *d, struct command *cmd)
{
    switch (d->kind) {
    case COMMAND_NODE_PAUSE:
        cmd->pause.target = d->other;
        cmd->pause.drain = d->drain;
        cmd->pause.flags = d->flags;
        break;
    case COMMAND_NODE_RESUME:
        cmd->resume.failback = d->flags;
        break;
    case COMMAND_NODE_EVICT:
        cmd->evict.flags = d->flags;
        break;
    case COMMAND_NODE_JOIN:
        cmd->join.highest_id = d->node;
        cmd->join.flags = d->flags;
        cmd->join.levels.max = d->level;
        cmd->join.address = d->address;
        cmd->join.disk = d->disk;
        break;
    case COMMAND_NODE_UP:
        cmd->node_up.node = d->node;
        cmd->node_up.flags = d->flags;
        cmd->node_up.levels.max = d->level;
        cmd->node_up.address = d->address;
        cmd->node_up.disk = d->disk;
        cmd->node_up.lapse = d->cause;
        cmd->node_up.lapse_ms = d->ms;
        break;
    case COMMAND_NODE_LIFE:
        cmd->node_life.node = d->node;
        cmd->node_life.incarnation = d->incarnation;
        cmd->node_life.silent_ms = d->ms;
        break;
    case COMMAND_NODE_TYPES:
        cmd->node_types.node = d->node;
        cmd->node_types.incarnation = d->incarnation;
        cmd->node_types.names = d->names;
        break;
    case COMMAND_NODE_DOWN:
        cmd->node_down.node = d->node;
        cmd->node_down.incarnation = d->incarnation;
        cmd->node_down.renewed_seq = d->node_seq;
        cmd->node_down.cause = d->cause;
        cmd->node_down.silent_ms = d->ms;
        cmd->node_down.suspicion = d->suspicion;
        break;
    case COMMAND_NODE_SUSPECT:
        cmd->node_suspect.node = d->node;
        cmd->node_suspect.incarnation = d->incarnation;
        cmd->node_suspect.renewed_seq = d->node_seq;
        break;
    case COMMAND_NODE_LEAVING:
        cmd->node_leaving.node = d->node;
        cmd->node_leaving.incarnation = d->incarnation;
        break;
    case COMMAND_NODE_ENDED:
        cmd->node_ended.node = d->node;
        cmd->node_ended.incarnation = d->incarnation;
        cmd->node_ended.passed_ms = d->ms;
        break;
    case COMMAND_NODE_REMOVED:
        cmd->node_removed.node = d->node;
        break;
    case COMMAND_REPORT:
        cmd->report.node = d->node;
        cmd->report.incarnation = d->incarnation;
        cmd->report.reports = d->reports;
        break;
    case COMMAND_PULSE:
        cmd->pulse.renewals = d->renewals;
        break;
    default:
        break;
    }
}

static inline void draft_take_cluster(const struct draft *d, struct command *cmd)
{
    switch (d->kind) {
    case COMMAND_CLUSTER_INIT:
    case COMMAND_CLUSTER_LEVEL:
        cmd->cluster.level = d->level;
        break;
    case COMMAND_CLUSTER_RECOVER:
        cmd->recover.node = d->node;
        cmd->recover.highest_id = d->by;
        cmd->recover.epoch = d->epoch;
        cmd->recover.disk = d->disk;
        break;
    case COMMAND_NODE_INTERFACES:
        cmd->node_interfaces.node = d->node;
        cmd->node_interfaces.incarnation = d->incarnation;
        cmd->node_interfaces.list = d->interfaces;
        break;
    case COMMAND_REGISTRY_WRITE:
        cmd->registry.steps = d->steps;
        break;
    case COMMAND_FENCE_LEVEL:
        cmd->fence_level.level = d->level;
        cmd->fence_level.devices = d->names;
        break;
    case COMMAND_FENCE_NODE:
        cmd->fence_node.action = d->flags;
        cmd->fence_node.node = d->node;
        cmd->fence_node.incarnation = d->incarnation;
        cmd->fence_node.renewed_seq = d->node_seq;
        break;
    case COMMAND_FENCE_ATTEMPT:
        cmd->fence_attempt.node = d->node;
        cmd->fence_attempt.incarnation = d->incarnation;
        cmd->fence_attempt.level = d->level;
        cmd->fence_attempt.by = d->by;
        break;
    case COMMAND_FENCE_RESULT:
        cmd->fence_result.node = d->node;
        cmd->fence_result.incarnation = d->incarnation;
        cmd->fence_result.attempt = d->attempt;
        cmd->fence_result.result = d->flags;
        cmd->fence_result.text = d->other;
        break;
    default:
        break;
    }
}

/* What the command points to is borrowed from the draft. */
static inline struct command draft_command(const struct draft *d)
{
    struct command cmd = {.kind = d->kind, .client = d->client, .seq = d->seq, .name = d->name};

    draft_take_object(d, &cmd);
    draft_take_node(d, &cmd);
    draft_take_cluster(d, &cmd);
    draft_take_access(d, &cmd);
    cmd.expect = d->expect;
    cmd.by = d->author;
    return cmd;
}

#endif
