/* Foresees whether a service that has never reported its guard could need more than the lease.
 * Reads only /proc, which does not block. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_FIRST_START_H
#define HOLDFAST_NODE_SERVICES_FIRST_START_H

struct resource;

/* A script or agent may hand its work to anything. Any other service may write to a file server, if
 * this node has mounted one. */
bool first_start_may_need_guard(const struct resource *r);

#endif
