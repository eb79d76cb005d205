/* Handles NODE_LEAVING, by which a node says that it is about to stop: it receives no more groups,
 * and a drain moves its groups away (DrainOnShutdown). */
#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/node_life.h"
#include "groupmgr/liveness/hosting.h"
#include "groupmgr/rules/drain.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/transition.h"

uint32_t apply_node_leaving(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node(c, cmd->node_leaving.node);
    uint32_t code =
        node_life_check(n, cmd->node_leaving.node, cmd->node_leaving.incarnation, reply);

    if (code != 0)
        return code;
    if (n->node.leaving)
        return 0;
    n->node.leaving = true;
    node_enter(c, n, n->node.state, CAUSE_NODE_LEAVING);
    node_stops_hosting(c, n);
    if (c->settings.drain_on_shutdown == 1)
        drain_begin(c, n, 0, NULL);
    return 0;
}
