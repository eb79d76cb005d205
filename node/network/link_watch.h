/* Probes the ports of floating IPs in rounds (floating_ports.h, link_probe.h). A dead port is known
 * after about eight rounds, which is 1.6 s with the default LinkProbeInterval.
 *
 * Silence is counted in probes, not in time, so a stalled daemon finds none. It means something
 * only where these probes are known to be answered: a network may filter them. Slower ways then
 * find the dead port (node/peers/paths/reachability.h). No result bears on safety. Loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_LINK_WATCH_H
#define HOLDFAST_NODE_NETWORK_LINK_WATCH_H

#include <uv.h>

#include "node/network/floating_ports.h"

struct link_watch;
struct replica;

enum link_verdict {
    LINK_UNKNOWN, /* The port is not probed, or has never been answered. */
    LINK_ANSWERS,
    LINK_DOUBTFUL, /* The last few probes are unanswered. */
    LINK_SILENT,
    LINK_RECOVERED, /* The port was silent until a few seconds ago. */
};

/* `changed` is called after each round while some port does anything but answer, and when the list
 * of ports has changed. */
struct link_watch *link_watch_open(uv_loop_t *loop, struct replica *replica, uint32_t self,
                                   void (*changed)(void *data), void *data);
void link_watch_close(struct link_watch *w);
void link_watch_free(struct link_watch *w); /* Call after the event loop has exited. */
void link_watch_on_state_change(struct link_watch *w);

/* Get the ports; NULL until they have been listed. */
const struct floating_ports *link_watch_ports(const struct link_watch *w);
enum link_verdict link_watch_verdict(const struct link_watch *w, uint64_t interface);
/* Set in `facts` what the probes have shown about a port without an address. */
void link_watch_fill_unnumbered(const struct link_watch *w, const struct floating_port *port,
                                struct interface_facts *facts);

#endif
