/* Suspicion: the step before a node that renews its lease with the voters is declared down. Its
 * renewals are not in the log, so the log must first order the voters to stop granting them
 * (node/quorum/lease/direct.h). A suspicion changes no group and is no event. */
#include "groupmgr/commands/handlers.h"
#include "groupmgr/commands/nodes/node_life.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/refuse.h"

/* Fencing that is abandoned before its first attempt has not touched the node, so it must not block
 * the node's lease renewals. */
static bool fencing_attempt_has_begun(const struct node_record *n)
{
    return node_is_being_fenced(n) && n->node.fencing.level != 0;
}

bool node_may_renew_lease_with_voters(const struct cluster *c, uint32_t id, uint64_t incarnation)
{
    const struct node_record *n = find_node(c, id);

    return n != NULL && node_is_up(n) && n->node.incarnation == incarnation &&
           n->node.life.direct && n->node.suspicion == 0 && !fencing_attempt_has_begun(n) &&
           n->node.log != LOG_REFUSED;
}

uint32_t apply_node_suspect(struct cluster *c, const struct command *cmd, struct reply *reply)
{
    struct node_record *n = find_node(c, cmd->node_suspect.node);
    uint32_t code =
        node_incarnation_check(n, cmd->node_suspect.node, cmd->node_suspect.incarnation, reply);

    if (code != 0)
        return code;
    if (!n->node.life.direct)
        return refuse(reply, ERROR_INVALID_STATE, "%s renews its lease only through the Raft log",
                      n->node.name);
    if (n->node.renewed_seq > cmd->node_suspect.renewed_seq)
        return refuse(reply, ERROR_INVALID_STATE, "%s has renewed its lease", n->node.name);
    if (n->node.suspicion == 0)
        n->node.suspicion = c->index;
    digest_touch(c, &n->tracked);
    return 0;
}

uint32_t check_node_is_suspected(const struct node_record *n, uint64_t named, struct reply *reply)
{
    if (!n->node.life.direct || named == SUSPICION_ASSUMED ||
        (named != 0 && named == n->node.suspicion))
        return 0;
    return refuse(reply, ERROR_INVALID_STATE, "the voters may have renewed the lease of %s",
                  n->node.name);
}

void node_clear_suspicion(struct cluster *c, struct node_record *n)
{
    if (n->node.suspicion == 0)
        return;
    n->node.suspicion = 0;
    digest_touch(c, &n->tracked);
}
