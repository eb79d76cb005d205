/* Resolves the name of each node, and tries each of its addresses by TCP and UDP. The connections
 * are new, because a firewall may pass only the established ones. */
#include <stdio.h>

#include "node/calls/validate/inspection.h"
#include "node/calls/validate/probe.h"
#include "node/host/config/config.h"
#include "node/peers/datagrams.h"
#include "node/quorum/membership/disk_witness.h"

enum {
    CONNECT_MS = 2500,  /* TCP connect timeout; allows for resending a lost SYN after 1 s. */
    WAIT_MS_MAX = 8000, /* Longer than the 5 s that a resolver waits for a dead name server. */
    DATAGRAM_MS = 100,
};

struct path {
    uint32_t id;
    const char *node;
    struct probe *probe;
    bool is_elsewhere; /* The node is on another machine: a loopback address is wrong. */
    bool awaits_udp;
    struct path *next;
};

struct paths_check {
    struct inspection *in;
    struct path *first;
    uint64_t begun_ms; /* By uv_now(). */
    uint64_t elapsed_ms, send_at_ms;
};

static void start_probing_address(struct paths_check *k, const struct node *n,
                                  const struct address *to)
{
    struct inspection *in = k->in;
    const struct node *self = cluster_node(inspection_get_cluster_state(in), in->config->self);
    bool dials = n != self && n->state != NODE_DOWN;
    const struct probe question = {
        .run = probe_address, .address = *to, .limit_ms = dials ? CONNECT_MS : 0};
    struct path *p = arena_alloc(in->a, sizeof *p);

    *p = (struct path){.id = n->id,
                       .node = arena_printf(in->a, "%s", n->name),
                       .probe = probe_start(&in->validator->probes, &question),
                       .is_elsewhere = dials && !address_is_loopback(to) &&
                                       (to->port == in->config->listen->port ||
                                        (self != NULL && n->life.boot != self->life.boot)),
                       .awaits_udp = dials && !in->is_standing,
                       .next = k->first};
    k->first = p;
    in->paths += dials;
}

static void add_paths_to_node(struct paths_check *k, const struct cluster *c, const struct node *n)
{
    const struct node *self = cluster_node(c, k->in->config->self);
    struct address to;

    if (k->in->is_standing && (n == self || n->state == NODE_DOWN || n->leaving))
        return;
    if (n == find_disk_witness_node(c) || address_parse(n->address, 0, &to) != 0)
        return;
    start_probing_address(k, n, &to);
    for (unsigned i = 0; self != NULL && n != self && i < n->interface_count; i++) {
        const struct net_interface *face = n->interfaces[i];

        if (face->facts.carries_cluster || !interface_has_cluster_traffic(c, face) ||
            node_interface_in_network(self, face->network) == NULL)
            continue;
        snprintf(to.host, sizeof to.host, "%s", ip_format(&face->facts.address).text);
        start_probing_address(k, n, &to);
    }
}

static void *paths_check_start(struct inspection *in)
{
    const struct cluster *c = inspection_get_cluster_state(in);
    struct paths_check *k = arena_alloc(in->a, sizeof *k);

    *k = (struct paths_check){.in = in, .begun_ms = uv_now(in->config->loop)};
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        add_paths_to_node(k, c, n);
    return k;
}

/* UDP may use another IP address of the node's name than the TCP probe; then any answer counts. */
static bool udp_has_answered(const struct paths_check *k, const struct path *p)
{
    struct datagram_path known[DATAGRAM_PATHS_MAX];
    unsigned count =
        datagrams_list_path_states(peers_get_datagrams(k->in->config->peers), p->id, known);
    bool any = false;

    for (unsigned i = 0; i < count; i++) {
        if (strcmp(known[i].address, p->probe->resolved.host) == 0)
            return known[i].answered_ms > k->begun_ms;
        any |= known[i].answered_ms > k->begun_ms;
    }
    return any;
}

static bool paths_check_poll(void *state, uint64_t elapsed_ms)
{
    struct paths_check *k = state;
    bool is_done = true, sends = elapsed_ms >= k->send_at_ms;

    k->elapsed_ms = elapsed_ms;
    if (sends)
        k->send_at_ms = elapsed_ms + DATAGRAM_MS;
    for (struct path *p = k->first; p != NULL; p = p->next) {
        bool is_probed = probe_is_done(p->probe);

        if (p->awaits_udp && is_probed && (p->probe->fault[0] != '\0' || udp_has_answered(k, p)))
            p->awaits_udp = false;
        if (p->awaits_udp && sends)
            datagrams_send(peers_get_datagrams(k->in->config->peers), p->id, DATAGRAM_PROBE, NULL,
                           0);
        is_done &= is_probed && (!p->awaits_udp || elapsed_ms >= CONNECT_MS);
    }
    return is_done || elapsed_ms >= WAIT_MS_MAX;
}

/* Add a finding if the network path `p` is faulty. `fault` is the TCP probe's error, or "". */
static void report_network_path_problem(struct inspection *in, const struct path *p,
                                        const char *fault)
{
    const struct address *to = &p->probe->address;
    struct validation_finding f = {
        "name-unresolved",
        SEVERITY_WARNING,
        in->node,
        "address",
        to->host,
        .fix = arena_printf(in->a, "Enter the address of %s in DNS, or in /etc/hosts on %s.",
                            to->host, in->node)};
    char where[300];

    if (!p->probe->is_resolved) {
        findings_add(&in->findings, f, "Node %s cannot resolve %s, the name of %s: %s.", in->node,
                     to->host, p->node, fault);
        return;
    }
    if (p->is_elsewhere && address_is_loopback(&p->probe->resolved)) {
        findings_add(&in->findings, f,
                     "Node %s resolves %s, the name of %s, to the loopback address %s.", in->node,
                     to->host, p->node, p->probe->resolved.host);
        return;
    }
    address_format(to, where, sizeof where);
    f = (struct validation_finding){
        "path-blocked",
        SEVERITY_WARNING,
        in->node,
        "node",
        p->node,
        .fix = arena_printf(in->a,
                            "Check the cables, routes and firewalls between %s and %s. Port %u "
                            "must be open for TCP and UDP.",
                            in->node, p->node, (unsigned)to->port)};
    if (fault[0] != '\0') {
        findings_add(&in->findings, f, "Node %s cannot connect to %s at %s: %s.", in->node, p->node,
                     where, fault);
    } else if (p->awaits_udp) {
        f.reason = "udp-blocked";
        f.severity = SEVERITY_NOTICE;
        f.fix = arena_printf(
            in->a, "%s A stateless firewall must also pass UDP from that port to any port.", f.fix);
        findings_add(&in->findings, f,
                     "Node %s gets no answer by UDP from %s at %s, so lost packets can delay lease "
                     "renewals.",
                     in->node, p->node, where);
    }
}

static bool some_path_connects(const struct paths_check *k, uint32_t id)
{
    for (const struct path *p = k->first; p != NULL; p = p->next)
        if (p->id == id && probe_is_done(p->probe) && p->probe->fault[0] == '\0')
            return true;
    return false;
}

/* A name that does not resolve spoils no failover: the daemon remembers its address. */
static void note_blocked_connections(const struct paths_check *k, const struct path *p)
{
    struct inspection *in = k->in;
    char where[300];

    in->is_incomplete |= p->probe == NULL;
    if (p->probe == NULL || !probe_is_done(p->probe) || !p->probe->is_resolved ||
        some_path_connects(k, p->id))
        return;
    address_format(&p->probe->address, where, sizeof where);
    inspection_add_fault(in, p->id, arena_printf(in->a, "%s: %s", where, p->probe->fault));
}

static void paths_check_finish(void *state)
{
    const struct paths_check *k = state;
    struct inspection *in = k->in;

    for (const struct path *p = k->first; p != NULL; p = p->next) {
        bool is_probed = probe_is_done(p->probe);

        note_blocked_connections(k, p);
        if (p->probe == NULL || ((!is_probed || p->awaits_udp) && k->elapsed_ms < CONNECT_MS))
            findings_add(&in->findings, make_not_checked_finding(in->node, "node", p->node),
                         "The network check from %s to %s did not finish.", in->node, p->node);
        else
            report_network_path_problem(
                in, p, is_probed ? p->probe->fault : "there was no answer in time");
        probe_abandon(p->probe);
    }
}

const struct check check_paths = {paths_check_start, paths_check_poll, paths_check_finish};
