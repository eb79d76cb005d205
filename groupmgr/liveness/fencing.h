/* Fencing: a lost node is powered off before its groups fail over.
 *
 *     NONE -> UNDER_WAY -> CONFIRMED
 *                 |  `---> FAILED -> UNDER_WAY (again)
 *                 `-> NONE (it stopped on its own)        all -> NONE: NODE_UP
 *
 * The leader reads the next step from the state (node/quorum/fencing/fence.h) and keeps no other
 * record, so a new leader can continue the fencing.
 *
 * Invariant: fencing powers off only the incarnation for which it began. It begins for the
 * present incarnation only, and while it is under way no other incarnation can begin (NODE_UP is
 * refused). Each attempt is a command of its own: a deposed leader can begin none, and the result
 * of an attempt that another node has taken over is refused.
 *
 * Invariant: a node's groups get no new owner between its death and the end of its fencing:
 * placement.c excludes all nodes, and group_change_owner() checks it again.
 *
 * The cluster's maintenance does not suspend fencing, nor does Pacemaker's. A lost node may still
 * write, an operator may move its groups meanwhile, and a reboot is what brings a hung node back.
 *
 * While fencing is under way the log does not renew the lease, and from the first attempt on the
 * voters do not either. So if fencing fails, the lease runs out and the node is declared down, as
 * it would be without any fencing. If fencing succeeds, nothing waits for lease expiry. */
#ifndef HOLDFAST_GROUPMGR_LIVENESS_FENCING_H
#define HOLDFAST_GROUPMGR_LIVENESS_FENCING_H

#include "groupmgr/state/record.h"

const char *verify_node_fencing(const struct cluster *c, const struct node_record *n,
                                enum check_scope scope);
/* Begin to fence `n` if it has fence devices. Call this just before `n` is marked as down. If `n`
 * says that it has stopped, it needs no fencing. */
void fencing_on_death(struct cluster *c, struct node_record *n, enum cause cause);
void fencing_forget(struct node_record *n);
/* Begin to fence `n`. If `power_on` is true, `n` is powered on again afterwards. */
void fencing_begin(struct cluster *c, struct node_record *n, bool power_on);
/* Record that `n` is off, and let its groups fail over, even if its lease has not expired.
 * `text` may be NULL. */
void fencing_confirm(struct cluster *c, struct node_record *n, enum cause cause, const char *text);
void fencing_fail(struct cluster *c, struct node_record *n, const char *text);
bool another_node_is_up(const struct cluster *c, const struct node_record *n);

#endif
