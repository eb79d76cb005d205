/* Fencing: the requests of operators and of the leader, and the reports of the node that carries it
 * out. */
#include <stdio.h>

#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/nodes/node_life.h"
#include "groupmgr/liveness/fencing.h"
#include "groupmgr/liveness/hosting.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/refuse.h"
#include "groupmgr/state/transition.h"

/* Check the leader's request to fence a node that has gone silent, or whose fencing has failed. The
 * request names one incarnation of the node. */
static uint32_t automatic_fencing_check(const struct node_record *n, const struct command *cmd,
                                        struct reply *reply)
{
    if (n->node.incarnation != cmd->fence_node.incarnation)
        return refuse(reply, ERROR_INVALID_STATE, "%s is in another life", n->node.name);
    if (node_is_up(n) && n->node.renewed_seq > cmd->fence_node.renewed_seq)
        return refuse(reply, ERROR_INVALID_STATE, "%s has renewed its lease", n->node.name);
    if (!node_is_up(n) && n->node.fencing.state != FENCING_FAILED)
        return refuse(reply, ERROR_INVALID_STATE, "%s is down", n->node.name);
    /* A node may renew its lease with the voters, outside the Raft log. A NODE_SUSPECT command must
     * have stopped those renewals before the node is fenced. */
    return node_is_up(n) ? check_node_is_suspected(n, n->node.suspicion, reply) : 0;
}

uint32_t apply_fence_node(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    bool by_client = cmd->name != NULL;
    struct node_record *n =
        by_client ? find_node_by_name(c, cmd->name) : find_node(c, cmd->fence_node.node);
    uint32_t code = 0;

    if (cmd->fence_node.action > FENCE_REBOOT)
        return refuse(reply, ERROR_INVALID_PARAMETER, "action %u", cmd->fence_node.action);
    if (n == NULL)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "%s", by_client ? cmd->name : "");
    if (node_is_being_fenced(n))
        return refuse(reply, ERROR_INVALID_STATE, "%s is being fenced already", n->node.name);
    if (n->node.fence_levels.len == 0)
        return refuse(reply, ERROR_INVALID_STATE, "%s has no fence devices: see `fence level`",
                      n->node.name);
    if (by_client && !another_node_is_up(c, n))
        return refuse(reply, ERROR_HOST_NODE_NOT_AVAILABLE, "no other node is up to do it");
    if (!by_client && cluster_is_released(c))
        return refuse(reply, ERROR_INVALID_STATE, "the services are released");
    if (!by_client)
        code = automatic_fencing_check(n, cmd, reply);
    if (code != 0)
        return code;
    fencing_begin(c, n,
                  cmd->fence_node.action == FENCE_AS_CONFIGURED
                      ? n->node.fencing_off == 0
                      : cmd->fence_node.action == FENCE_REBOOT);
    if (node_is_up(n))
        node_on_unable_to_host(c, n);
    return 0;
}

uint32_t apply_fence_confirm(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node_by_name(c, cmd->name);

    if (n == NULL)
        return refuse_unknown(reply, ERROR_CLUSTER_NODE_NOT_FOUND, cmd->name);
    if (node_is_up(n) && !node_is_being_fenced(n))
        return refuse(reply, ERROR_INVALID_STATE, "%s is up: it renews its lease", n->node.name);
    if (n->node.fencing.state == FENCING_CONFIRMED)
        return 0;
    n->node.fencing.power_on = false;
    fencing_confirm(c, n, CAUSE_FENCING_CONFIRMED, NULL);
    return 0;
}

uint32_t apply_fence_attempt(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node(c, cmd->fence_attempt.node);
    const struct node_record *by = find_node(c, cmd->fence_attempt.by);
    char text[NAME_BYTES_MAX + 32];

    if (n == NULL || by == NULL || by == n)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "node %u by node %u",
                      cmd->fence_attempt.node, cmd->fence_attempt.by);
    if (!node_is_being_fenced(n) || n->node.incarnation != cmd->fence_attempt.incarnation)
        return refuse(reply, ERROR_INVALID_STATE, "%s is not to be fenced, or in another life",
                      n->node.name);
    if (cmd->fence_attempt.level < 1 || cmd->fence_attempt.level > FENCE_LEVELS_MAX)
        return refuse(reply, ERROR_INVALID_PARAMETER, "level %u", cmd->fence_attempt.level);
    n->node.fencing.by = cmd->fence_attempt.by;
    n->node.fencing.level = cmd->fence_attempt.level;
    n->node.fencing.attempt = c->index;
    snprintf(text, sizeof text, "level %u, by %s", cmd->fence_attempt.level, by->node.name);
    node_note(c, n, CAUSE_FENCING_ATTEMPT, text);
    return 0;
}

/* Record whether the fenced node was powered on again. No decision depends on this result. */
static uint32_t apply_power_on_result(struct cluster *c, struct node_record *n, bool is_on,
                                      const char *text, struct reply *reply)
{
    struct fencing *f = &n->node.fencing;

    if (f->state != FENCING_CONFIRMED || !f->power_on)
        return refuse(reply, ERROR_INVALID_STATE, "%s is not to be switched on", n->node.name);
    f->power_on = false;
    node_note(c, n, is_on ? CAUSE_POWERED_ON : CAUSE_POWER_ON_FAILED, text);
    return 0;
}

uint32_t apply_fence_result(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node(c, cmd->fence_result.node);
    uint32_t result = cmd->fence_result.result;
    const char *text = cmd->fence_result.text;

    if (n == NULL)
        return refuse(reply, ERROR_CLUSTER_NODE_NOT_FOUND, "node %u", cmd->fence_result.node);
    if (n->node.incarnation != cmd->fence_result.incarnation)
        return refuse(reply, ERROR_INVALID_STATE, "%s is in another life", n->node.name);
    if (result == FENCE_RESULT_ON || result == FENCE_RESULT_NOT_ON)
        return apply_power_on_result(c, n, result == FENCE_RESULT_ON, text, reply);
    /* An `attempt` of 0 means that the node had no fence level to try. */
    if (!node_is_being_fenced(n) || n->node.fencing.attempt != cmd->fence_result.attempt)
        return refuse(reply, ERROR_INVALID_STATE, "another attempt to fence %s has begun, or none",
                      n->node.name);
    switch (result) {
    case FENCE_RESULT_OFF:
        if (cmd->fence_result.attempt == 0)
            break;
        fencing_confirm(c, n, CAUSE_FENCED, text);
        return 0;
    case FENCE_RESULT_LEVEL_FAILED:
        n->node.fencing.attempt = 0;
        node_note(c, n, CAUSE_FENCING_LEVEL_FAILED, text);
        return 0;
    case FENCE_RESULT_FAILED:
        fencing_fail(c, n, text);
        return 0;
    }
    return refuse(reply, ERROR_INVALID_PARAMETER, "result %u", result);
}
