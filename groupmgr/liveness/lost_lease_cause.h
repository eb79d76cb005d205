/* Records why a node lost its lease. No decision depends on it.
 *
 * The leader and the node each know a part of the reason. The leader knows how long it heard
 * nothing from the node. The node itself can distinguish a cut network from a frozen machine, and
 * reports the reason when it joins again. */
#ifndef HOLDFAST_GROUPMGR_LIVENESS_LOST_LEASE_CAUSE_H
#define HOLDFAST_GROUPMGR_LIVENESS_LOST_LEASE_CAUSE_H

#include "groupmgr/state/record.h"

void lease_loss_record(struct cluster *c, struct node_record *n, const struct command *cmd);
/* Record why node `n` lost its lease, if its NODE_UP command `cmd` gives a reason. */
void lease_loss_record_reason(struct cluster *c, struct node_record *n, const struct command *cmd);

#endif
