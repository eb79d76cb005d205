/* Receives other nodes' messages by UDP. Only an authentic, new packet is answered, so the port
 * cannot be used to reflect traffic. A packet's source address proves nothing and is not checked,
 * so NAT and published ports work. */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/rpc/server_address.h"
#include "node/peers/datagrams_private.h"

struct listener {
    struct address address;
    struct udp *socket; /* NULL: it could not be opened. */
    bool has_failed;
    bool is_further; /* On an extra cluster network; closed when that network is removed. */
    struct listener *next;
};

/* Authenticate a UDP packet with its sender's keys. On success, c->used is the matching key. */
static bool authenticate_udp_packet(struct contact *c, const struct packet *p,
                                    const struct udp_arrival *arrival)
{
    if (!udp_peer_verify_packet(c, &c->offered, p, arrival))
        return udp_peer_verify_packet(c, &c->used, p, arrival);
    c->used = c->offered;
    c->offered = (struct datagram_key){0};
    return true;
}

static bool on_udp_packet(const struct udp_arrival *arrival, void *data)
{
    struct datagrams *d = data;
    struct packet p;
    struct contact *c =
        packet_parse(arrival->bytes, arrival->len, &p) ? udp_peer_find(d, p.from) : NULL;

    if (c == NULL || !authenticate_udp_packet(c, &p, arrival)) {
        d->counts.rejected++;
        return false;
    }
    struct datagram_answer answer = {0};
    uint8_t bytes[PACKET_BYTES_MAX];

    d->counts.udp++;
    datagrams_deliver(d, p.kind, &(struct datagram){p.from, p.payload, p.len, &answer});
    p.from = d->peers->config.id;
    p.kind = (uint8_t)answer.kind;
    p.payload = answer.payload;
    p.len = answer.len;
    udp_answer(arrival, bytes, packet_encode_with_mac(&c->used.keys, &p, bytes));
    return true;
}

static void listener_open(struct datagrams *d, struct listener *l)
{
    struct udp_config config = {d->peers->config.loop, &l->address, on_udp_packet, d};
    uint32_t code = udp_listen(&config, d->cookie, &l->socket);
    char text[300];

    address_format(&l->address, text, sizeof text);
    if (code != 0 && !l->has_failed)
        log_warn("peers",
                 "cannot listen on UDP %s: %s. Other nodes renew their leases over TCP until that "
                 "port is available",
                 text, error_text(code));
    else if (code == 0 && l->has_failed)
        log_info("peers", "listening on UDP %s", text);
    l->has_failed = code != 0;
}

void listeners_open(struct datagrams *d)
{
    for (struct listener *l = d->listeners; l != NULL; l = l->next)
        if (l->socket == NULL)
            listener_open(d, l);
}

static bool bound_address_covers(const struct address *bound, const struct address *a)
{
    return bound->port == a->port &&
           (strcmp(bound->host, a->host) == 0 || strcmp(bound->host, "::") == 0 ||
            (strcmp(bound->host, "0.0.0.0") == 0 && strchr(a->host, ':') == NULL));
}

static void listener_add(struct datagrams *d, struct address a, bool is_further)
{
    struct listener *l;

    for (l = d->listeners; l != NULL; l = l->next)
        if (bound_address_covers(&l->address, &a))
            return;
    l = xcalloc(1, sizeof *l);
    *l = (struct listener){.address = a, .is_further = is_further, .next = d->listeners};
    d->listeners = l;
    listener_open(d, l);
}

static void listener_remove(struct listener **at)
{
    struct listener *l = *at;

    *at = l->next;
    udp_close(l->socket);
    free(l);
}

void datagrams_listen(struct datagrams *d, const struct rpc_server *server)
{
    struct address address;

    for (unsigned i = 0; rpc_server_address(server, i, &address); i++)
        listener_add(d, address, false);
    listeners_update(d);
}

void datagrams_listen_on_absent_address(struct datagrams *d, const struct address *address)
{
    listener_add(d, *address, false);
    listeners_update(d);
}

void listeners_update(struct datagrams *d)
{
    if (d->listeners == NULL) /* Too early: datagrams_listen() may yet bind a wildcard address. */
        return;
    struct node_addresses own = datagrams_get_node_addresses(d, d->peers->config.id);

    for (struct listener **at = &d->listeners; *at != NULL;) {
        bool stays = !(*at)->is_further;

        for (unsigned i = 1; i < own.count; i++)
            stays |= strcmp((*at)->address.host, own.hosts[i]) == 0;
        if (stays)
            at = &(*at)->next;
        else
            listener_remove(at);
    }
    for (unsigned i = 1; i < own.count; i++)
        listener_add(d, get_node_address_by_index(&own, i), true);
}

void listeners_close(struct datagrams *d)
{
    while (d->listeners != NULL)
        listener_remove(&d->listeners);
}
