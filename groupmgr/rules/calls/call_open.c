/* Opens the outcome of a call that was accepted. */
#include "groupmgr/rules/calls/call_outcome.h"
#include "groupmgr/rules/calls/call_watch.h"
#include "groupmgr/rules/calls/stop_proof.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/sets.h"

/* Open outcomes of one group. Calls that change nothing could otherwise pile up while the group
 * waits, for fencing say. */
enum { OPEN_OF_GROUP_MAX = 16 };

/* Abort the oldest outcome of the group whose operation has finished, if too many are open. */
static void abort_oldest_if_too_many(struct cluster *c, uint64_t group)
{
    struct outcome_record *oldest = NULL;
    unsigned count = 0;

    for (struct outcome_record *o = outcomes_of_group(c, group); o != NULL; o = o->next_of_group) {
        if (o->local)
            continue;
        count++;
        if (oldest == NULL && o->phase == CALL_SETTLES)
            oldest = o;
    }
    if (count < (group != 0 ? OPEN_OF_GROUP_MAX : 2 * NODES_MAX) || oldest == NULL)
        return;
    outcome_decide(c, oldest, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    outcome_schedule_check(c, oldest);
}

static struct outcome_record *open_outcome_record(struct cluster *c, const struct command *cmd,
                                                  struct outcome *call, const char *name)
{
    struct outcome_record *o;

    abort_oldest_if_too_many(c, call->group);
    call->id = c->index;
    call->call = cmd->kind;
    call->name = xstrdup(name);
    call->since_ms = c->now_ms;
    call->by = c->by;
    o = outcome_insert(c, call);
    o->phase = CALL_RUNS;
    outcome_schedule_check(c, o);
    return o;
}

/* If an online finds its services running, let it wait for the proof period of the call that
 * started them. */
static void inherit_proof_deadline(const struct cluster *c, struct outcome_record *o)
{
    for (const struct outcome_record *earlier = outcomes_of_group(c, o->outcome.group);
         earlier != o; earlier = earlier->next_of_group)
        if (!earlier->local && earlier->proof_ms > o->proof_ms)
            o->proof_ms = earlier->proof_ms;
}

/* COMPAT(level 4): a call for a set takes the place of earlier calls that asked for something else.
 */
static void open_legacy_set_outcome(struct cluster *c, struct outcome_record *o)
{
    o->phase = CALL_SETTLES;
    o->stopping = !call_is_online(&o->outcome);
    for (struct outcome_record *earlier = outcomes_of_group(c, o->outcome.group); earlier != o;
         earlier = earlier->next_of_group) {
        if (earlier->outcome.result != OUTCOME_OPEN ||
            outcome_operation_kind(&earlier->outcome) == outcome_operation_kind(&o->outcome))
            continue;
        earlier->outcome.cause = CAUSE_CANCELLED;
        outcome_decide_for_set(c, earlier);
        outcome_schedule_check(c, earlier);
    }
}

static void open_group_outcome(struct cluster *c, const struct command *cmd, const struct group *g,
                               const struct resource *r)
{
    const struct operation *op = g->next.id == c->index ? &g->next : &g->operation;
    struct outcome call = {.group = g->id, .resource = r != NULL ? r->id : 0, .owner = g->owner};
    bool places = cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_GROUP_MOVE;
    struct outcome_record *o;

    if (places && cmd->operate.target != NULL)
        call.target = find_node_by_name(c, cmd->operate.target)->node.id;
    else if (cmd->kind == COMMAND_GROUP_MOVE && op->id == c->index)
        call.source = op->source;
    o = open_outcome_record(c, cmd, &call, g->name);
    o->forced = cmd->kind == COMMAND_RESOURCE_OFFLINE &&
                (cmd->operate.flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) != 0;
    o->instructed = cmd->operate.instructions.len > 0;
    c->outcomes->instructed_count += o->instructed;
    if (!group_is_set(g))
        o->stopping =
            call_is_online(&call) ? operation_is_leaving(group_record(g)) : r != NULL && !o->forced;
    else if (c->level < SET_OPERATION_LEVEL)
        open_legacy_set_outcome(c, o);
    /* At lower levels a replica may lack the earlier call. */
    if (call_is_online(&call) && op->id != c->index && c->level >= KEPT_OUTCOMES_LEVEL)
        inherit_proof_deadline(c, o);
    if (call_is_offline(&call) && o->instructed)
        outcome_check_lost_resources(c, o, &cmd->operate.instructions);
}

void outcome_open(struct cluster *c, const struct command *cmd, uint32_t code)
{
    const struct resource *r;
    const struct node *n;

    if (code != 0 && code != ERROR_IO_PENDING && code != ERROR_CLUSTER_GROUP_QUEUED)
        return;
    switch (cmd->kind) {
    case COMMAND_GROUP_ONLINE:
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
        open_group_outcome(c, cmd, cluster_group_by_name(c, cmd->name), NULL);
        break;
    case COMMAND_RESOURCE_ONLINE:
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
        r = cluster_resource_by_name(c, cmd->name);
        open_group_outcome(c, cmd, r->group, r);
        break;
    case COMMAND_NODE_PAUSE:
        n = cluster_node_by_name(c, cmd->name);
        if (cmd->pause.drain)
            open_outcome_record(c, cmd, &(struct outcome){.source = n->id, .owner = n->id},
                                n->name);
        break;
    default:
        break;
    }
}
