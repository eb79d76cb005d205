/* Samples the connections of floating IPs, and tickles the stale ones. Blocks; any thread. */
#ifndef HOLDFAST_NODE_RESETS_SAMPLE_H
#define HOLDFAST_NODE_RESETS_SAMPLE_H

#include <stdbool.h>

#include "node/resets/list.h"

struct sample {
    struct sample *next;
    struct in6_addr address; /* IPv4 is mapped. */
    struct list *to_tickle;  /* Connections open here are left out. NULL: no round is due. */
    unsigned round;
    bool resets_unused; /* Call reset_unused_connections() first. */

    /* The results. */
    struct list *open, *closing;
    const char *notice; /* Static: why clients may not be reset. NULL: all is well. */
    bool has_failed;    /* The lists prove nothing. */
    uint32_t interface; /* The interface that has the address and a link; 0: none. */
    bool has_counter;   /* The clients' packets arrive on that interface, */
    uint32_t packets;   /* and it has received so many unicast packets. */

    struct bytes found_open, found_closing;
};

/* Take all samples of the chain, in one walk. Returns its CPU time in ms, without the tickles. */
uint64_t samples_take(struct sample *first);
/* tickle.c: send one round to `clients`. Returns false if nothing can be sent. */
bool send_tickles(const struct sample *s, const struct list *clients);
/* unused_connections.c: reset the connections that only hold up the stop of their service. */
void reset_unused_connections(const struct in6_addr *address);

#endif
