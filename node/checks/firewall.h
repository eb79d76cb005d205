/* CHECK_FIREWALL: finds the TCP ports of a service that its owner serves, and that a firewall
 * filters on this node. A node cannot test its own firewall, so it asks the owner to probe it:
 *
 *   peer.firewall  {resource}  ->  {has_probed, filtered_port}
 *
 * Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FIREWALL_H
#define HOLDFAST_NODE_CHECKS_FIREWALL_H

#include "node/checks/queue.h"

/* Only a port that is filtered here costs the running service a connection, and seldom. */
struct firewall_state {
    uint64_t run;           /* A digest of the owner, settings and start that the rest is about. */
    uint16_t filtered_port; /* The port that was last tried on the owner; 0: none. */
    bool owner_serves_it;
    uint64_t known_until_ms;
};

enum check_need firewall_need(struct check_job *job, const struct resource *r);
void firewall_run(struct check_job *job, const struct resource *r);
/* Answer peer.firewall of the node `caller`. `s` may be null. */
void firewall_serve(struct standby *s, uint32_t caller, const struct value *params,
                    struct rpc_request *request);

#endif
