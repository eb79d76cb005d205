/* Functional levels: no node is given what its programs do not know. */
#include <inttypes.h>

#include "node/host/config/config.h"
#include "tests/sim/oracle.h"

static unsigned level; /* By the last command that was applied first. */

static unsigned level_before;

void oracle_before_level(const struct cluster *c)
{
    level_before = cluster_level(c);
}

unsigned oracle_level_before(void)
{
    return level_before;
}

unsigned oracle_level_of_event(const struct cluster *c, const struct event *e)
{
    return e->command == COMMAND_TICK ? level_before : cluster_level(c);
}

void oracle_judge_reader(const struct cluster *c)
{
    const struct machine *m = sim.current->machine;

    if (cluster_level(c) > m->config->functional_level)
        fail("[%" PRIu64 "] %s goes on at functional level %u, its programs know %u",
             cluster_index(c), m->name, cluster_level(c), m->config->functional_level);
}

/* Commands that the first level has not, and fields of others. */
static bool is_known(const struct command *cmd)
{
    bool known = cmd->kind != COMMAND_NODE_ENDED;

    for (unsigned i = 0; cmd->kind == COMMAND_PULSE && i < cmd->pulse.renewals.count; i++)
        known &= cmd->pulse.renewals.items[i].flags == 0;
    return known;
}

static void judge_properties(const struct cluster *c)
{
    for (const struct group *g = cluster_next_group(c, NULL); g != NULL;
         g = cluster_next_group(c, g))
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->terminate_budget_ms != 0 || g->resources[i]->self_fencing != 0)
                fail("[%" PRIu64 "] %s has what functional level %u does not know",
                     cluster_index(c), g->resources[i]->name, level);
}

static void judge_raise(const struct cluster *c)
{
    for (const struct node *n = cluster_next_node(c, NULL); n != NULL; n = cluster_next_node(c, n))
        if (n->level_max < cluster_level(c))
            fail("[%" PRIu64 "] the functional level is %u, and %s knows %u", cluster_index(c),
                 cluster_level(c), n->name, n->level_max);
}

void oracle_judge_level(const struct cluster *c, const struct command *cmd, uint32_t code)
{
    if (cmd->kind == COMMAND_NODE_TYPES && cluster_level(c) < TYPES_LEVEL)
        fail("[%" PRIu64 "] a node says its types at functional level %u", cluster_index(c),
             cluster_level(c));
    if (cmd->kind >= COMMAND_REGISTRY_WRITE && cmd->kind <= COMMAND_NODE_INTERFACES &&
        cluster_level(c) < NETWORKS_LEVEL && (cmd->client == 0 || code == 0))
        fail("[%" PRIu64 "] %s at functional level %u", cluster_index(c),
             command_kind_name(cmd->kind), cluster_level(c));
    if (cluster_level(c) < LOCKS_LEVEL &&
        (cmd->kind == COMMAND_RESOURCE_LOCK || cmd->kind == COMMAND_RESOURCE_UNLOCK ||
         (cmd->kind == COMMAND_NODE_PAUSE && (cmd->pause.flags & NODE_PAUSE_WAIT_FOR_LOCKS) != 0)))
        fail("[%" PRIu64 "] %s is about locks, at functional level %u", cluster_index(c),
             command_kind_name(cmd->kind), cluster_level(c));
    if (cluster_level(c) < level)
        fail("[%" PRIu64 "] the functional level went from %u to %u", cluster_index(c), level,
             cluster_level(c));
    if (level == LEVEL_MIN && !is_known(cmd))
        fail("[%" PRIu64 "] %s is proposed at functional level %u", cluster_index(c),
             command_kind_name(cmd->kind), level);
    if (cmd->kind == COMMAND_NODE_UP && code == 0 && cmd->node_up.levels.max < cluster_level(c))
        fail("[%" PRIu64 "] node %u comes up, which does not know functional level %u",
             cluster_index(c), cmd->node_up.node, cluster_level(c));
    if (cmd->kind == COMMAND_CLUSTER_LEVEL || cmd->kind == COMMAND_CLUSTER_INIT)
        judge_raise(c);
    level = cluster_level(c);
    if (level == LEVEL_MIN)
        judge_properties(c);
}

unsigned oracle_level(void)
{
    return level;
}

void oracle_forget_level(void)
{
    level = 0;
}
