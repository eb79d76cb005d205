/* Facts about a node's life (incarnation), which the node tells when the life begins: how long its
 * leases last, and where its daemon runs. At functional level 3 and above, the state holds both
 * facts. The state also holds the address that clients may use, on which no rule depends.
 *
 * The length. Each node's file says how long its leases last, and files are changed one after the
 * other. So before the leader declares a node down, it waits for the lease length of that node's
 * life, never for its own. The length is fixed when the life begins, and a restarted daemon that
 * continues the life keeps the length. Invariant: NODE_DOWN for a lease that ran out is refused
 * unless its proposer has heard nothing for that length plus a margin for clock drift. So a leader
 * cannot declare a node down too early, even if its copy of the state had another length, or none.
 *
 * The place. By coming up, a node says that nothing of its former life runs any more. It knows that
 * from the locks in its data folder and from the monitor beside it. The locks and the monitor tell
 * only about this machine, but the folder may have been moved here from another one, or be a copy.
 * Invariant: a new life replaces the former one at once only if it is certain that the former one
 * has ended (life_succeeds()). Otherwise NODE_UP is refused until the lease of the former life has
 * run out, the TerminateBudgets of its resources are over, and any required fencing is confirmed.
 *
 * A life that began below level 3 tells both facts by NODE_LIFE, once level 3 is in force. If the
 * life ended earlier, it has told nothing, and the next life replaces it at once, as below level 3.
 * Otherwise a node with FencingRequired that was down during the upgrade would have to wait for an
 * operator. But if such a life was not declared down yet, it may still run on another machine, so
 * the next life waits until the former life's lease has run out. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_FORMER_LIFE_H
#define HOLDFAST_GROUPMGR_COMMANDS_FORMER_LIFE_H

#include "groupmgr/state/record.h"

/* life_check_next() checks a NODE_UP that follows another life of `known`. life_check_patience()
 * checks a NODE_DOWN which says that the lease of `n` ran out. Each returns 0 or refuses. */
uint32_t life_check_next(const struct cluster *c, const struct node_record *known,
                         const struct command *cmd, struct reply *reply);
uint32_t life_check_patience(const struct cluster *c, const struct node_record *n,
                             const struct command *cmd, struct reply *reply);
/* True if `next` can be certain that nothing of the life `former` runs any more. */
bool life_succeeds(const struct life_facts *next, const struct life_facts *former);
void life_note(struct cluster *c, struct node_record *n, const struct life_facts *life,
               const char *client_address);

#endif
