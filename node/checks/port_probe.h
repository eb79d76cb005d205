/* Finds out whether a firewall filters a TCP port of another node. A port on which nothing listens
 * answers with a reset. A filtered port answers with an ICMP error, or not at all. Never blocks. */
#ifndef HOLDFAST_NODE_CHECKS_PORT_PROBE_H
#define HOLDFAST_NODE_CHECKS_PORT_PROBE_H

#include <uv.h>

#include "groupmgr/groupmgr.h"

enum port_state {
    PORT_UNKNOWN, /* The probe has failed on this node, or the other node is unreachable. */
    PORT_SILENT,  /* The peer has not answered yet. */
    PORT_REJECTED,
    PORT_CLOSED,
    PORT_OPEN,
};

struct port_probe {
    uint16_t port;
    enum port_state state;
    int fd; /* Open only while the state is PORT_SILENT. */
};

constexpr unsigned PORT_SCAN_PROBES_MAX = 128;

/* Probes that run at the same time. A connection is closed at once, without any data. */
struct port_scan {
    struct port_probe probes[PORT_SCAN_PROBES_MAX]; /* In the order of their addition. */
    unsigned count;

    /* Private. */
    uv_timer_t timer;
    const bool *closing;
    uint64_t until_ms;
    void (*done)(const struct port_scan *scan, void *data);
    void *data;
};

/* Begin a scan, to which the caller adds probes at once. `done` is called once, later: when all
 * have an answer, after 2.5 s, or when `*closing` is set. The scan is freed after that. */
struct port_scan *port_scan_start(uv_loop_t *loop, const bool *closing,
                                  void (*done)(const struct port_scan *, void *), void *data);
/* Add a probe, unless the scan is full. */
void port_scan_add(struct port_scan *scan, const struct ip_address *to, uint16_t port);

#endif
