/* CHECK_FIREWALL: finds the TCP ports of a service that its owner serves, and that a firewall
 * filters on this node. A node cannot test its own firewall, so it asks the owner to probe it:
 *
 *   peer.firewall  {resource}  ->  {why_not, probed, filtered: [PORT]}
 *
 * The ports are those of the definition, and the recorded ones. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FIREWALL_H
#define HOLDFAST_NODE_CHECKS_FIREWALL_H

#include "node/checks/queue.h"

/* Only a port that is filtered here costs the running service a connection, and seldom. */
struct firewall_state {
    uint64_t run;          /* A digest of the owner, settings and start that the rest is about. */
    uint64_t tried;        /* A digest of the filtered ports that were last tried on the owner. */
    uint16_t blocked_port; /* The first of them that the owner serves; 0: none. */
    bool has_passing_port; /* The firewall filters only some of the service's ports. */
    uint64_t known_until_ms;
};

enum check_need firewall_need(struct check_job *job, const struct resource *r);
void firewall_run(struct check_job *job, const struct resource *r);
/* Answer peer.firewall of the node `caller`. `s` may be null. */
void firewall_serve(struct standby *s, uint32_t caller, const struct value *params,
                    struct rpc_request *request);

#endif
