/* Takes a running group off a node whose interface for one of its addresses is a dead port
 * (state/nodes/network.h). The address's driver sees a carrier there, so only the cluster can act.
 *
 * Invariant: the group stops only for a node on which none of its addresses lacks a link. So a
 * switch that is down for all nodes moves nothing. The failover is not counted: the service has not
 * failed. */
#ifndef HOLDFAST_GROUPMGR_RULES_DEAD_PORT_H
#define HOLDFAST_GROUPMGR_RULES_DEAD_PORT_H

#include "groupmgr/state/record.h"

/* Plan the failover of `g`, or drop the plan. Call this after each change of the group. */
void dead_port_update_timer(struct cluster *c, struct group_record *g);
/* Call dead_port_update_timer() for the groups of `n`, after a change of its interfaces. */
void dead_ports_update_node(struct cluster *c, const struct node_record *n);
/* Call dead_ports_update_node() for all nodes with an isolated interface, after a change of the
 * cluster. */
void dead_ports_update_all(struct cluster *c);
void dead_port_due(struct cluster *c, struct group_record *g);

#endif
