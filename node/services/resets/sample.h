/* Lists the connections of floating IPs; sends tickle ACKs to stale ones. Blocks; any thread. */
#ifndef HOLDFAST_NODE_SERVICES_RESETS_SAMPLE_H
#define HOLDFAST_NODE_SERVICES_RESETS_SAMPLE_H

#include "node/services/resets/list.h"

struct sample {
    struct sample *next;
    struct in6_addr address; /* The floating IP; IPv4 is stored as ::ffff:a.b.c.d. */
    /* Connections that get a tickle ACK unless they are open here; NULL if none is due. */
    struct list *to_tickle;
    unsigned round;
    bool resets_unused; /* Call reset_unused_connections() first. */

    /* sample_tcp_connections() fills in the members below. */
    struct list *open, *closing;
    const char *notice; /* Why client connections may not get reset (static); or NULL. */
    bool has_failed;    /* The sockets could not be listed. */
    uint32_t interface; /* The interface that has the address and a link; 0: none. */
    bool has_counter;   /* Clients' packets arrive on `interface`. */
    uint32_t packets;   /* Unicast packets that `interface` has received. */

    struct bytes found_open, found_closing;
};

/* List the TCP connections of all IPs in the list `first`, with one dump of the kernel's sockets.
 * Returns the CPU time used in ms, not counting the sending of tickle ACKs. */
uint64_t sample_tcp_connections(struct sample *first);
/* tickle.c: send one tickle ACK to each of `clients`. Returns false if nothing can be sent. */
bool send_tickle_acks(const struct sample *s, const struct list *clients);
void reset_unused_connections(const struct in6_addr *address);

#endif
