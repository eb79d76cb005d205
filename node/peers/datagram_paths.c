/* Sends this node's messages by UDP, and rates each path by the answers.
 *
 * Each path has a socket of its own. Packets to a dead machine wait for ARP in the sender's buffer,
 * and in a shared socket they would leave no space for the packets to live machines. A flood on
 * this node's port does not reach these sockets either. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/datagram/numeric_address.h"
#include "node/peers/datagrams_private.h"

enum {
    /* A UDP path counts as unreliable once an answer is this late. A message that is then repeated
     * goes over TCP, too. */
    ANSWER_MS = 10,
    RELIST_MS = 1000,
    /* Reopen a silent UDP socket after this time: a new source port gets a new NAT entry. */
    REOPEN_MS = 3000,
    BLOCKED_PROBE_MS = 1000, /* Packet interval on a UDP path that has never worked. */
    STREAK_COUNT = 8,
    STREAK_MS = 3000,
};

_Static_assert((int)DATAGRAM_PATHS_MAX == PACKET_PATHS_MAX &&
                   (int)DATAGRAM_PAYLOAD_BYTES_MAX == PACKET_PAYLOAD_BYTES_MAX &&
                   (int)PACKET_BYTES_MAX < UDP_BYTES_MAX,
               "a message must fit a packet, and the receive buffer must exceed any packet");

void failure_streak_add(struct streak *s, uint64_t now_ms)
{
    if (s->count == 0 || now_ms - s->last_ms > DATAGRAM_MEMORY_MS)
        *s = (struct streak){.first_ms = now_ms};
    s->count += s->count < STREAK_COUNT;
    s->last_ms = now_ms;
}

bool failure_streak_is_long(const struct streak *s, uint64_t now_ms)
{
    return s->count == STREAK_COUNT && s->last_ms - s->first_ms >= STREAK_MS &&
           now_ms - s->last_ms <= DATAGRAM_MEMORY_MS;
}

struct node_addresses datagrams_get_node_addresses(const struct datagrams *d, uint32_t id)
{
    struct node_addresses known = {0};

    if (d->peers->config.addresses_of != NULL)
        d->peers->config.addresses_of(id, &known, d->peers->config.data);
    return known;
}

struct address get_node_address_by_index(const struct node_addresses *known, unsigned index)
{
    struct address a = {.port = known->port};

    memcpy(a.host, known->hosts[index], sizeof known->hosts[index]);
    return a;
}

static bool is_same_address(const struct address *a, const struct address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

static bool address_is_in_list(const struct address_list *list, const struct address *a)
{
    for (unsigned i = 0; i < list->count; i++)
        if (is_same_address(&list->items[i], a))
            return true;
    return false;
}

/* List a node's IP addresses for UDP, without any DNS look-up. If the node has only a host name,
 * use the IP address of its TCP connection. */
static void list_addresses(struct contact *c, struct address_list *ret)
{
    const struct link *l = c->peer->current;
    struct node_addresses known = datagrams_get_node_addresses(c->datagrams, c->peer->id);
    const struct peers_config *config = &c->peer->peers->config;
    struct address a;

    ret->count = 0;
    if (known.count > 1) {
        for (unsigned i = 0; i < known.count; i++)
            if (known.hosts[i][0] != '\0')
                ret->items[ret->count++] = get_node_address_by_index(&known, i);
        return;
    }
    if (numeric_address_parse(config->address_of(c->peer->id, config->data), &a) ||
        (l != NULL && numeric_address_parse(rpc_conn_peer(l->conn), &a)))
        c->resolved = a;
    if (c->resolved.port != 0)
        ret->items[ret->count++] = c->resolved;
}

static void path_remove(struct contact *c, unsigned index)
{
    if (c->paths[index] != NULL)
        udp_close(c->paths[index]->socket);
    free(c->paths[index]);
    c->paths[index] = NULL;
}

static void path_add(struct contact *c, const struct address *a)
{
    uint8_t place = DATAGRAM_PATHS_MAX;

    for (uint8_t i = DATAGRAM_PATHS_MAX; i-- > 0;)
        if (c->paths[i] == NULL)
            place = i;
        else if (is_same_address(&c->paths[i]->address, a))
            return;
    if (place == DATAGRAM_PATHS_MAX)
        return;
    c->paths[place] = xcalloc(1, sizeof(struct path));
    *c->paths[place] = (struct path){.contact = c, .address = *a, .index = place};
}

static void update_paths(struct contact *c)
{
    struct address_list list;

    list_addresses(c, &list);
    for (unsigned i = 0; i < DATAGRAM_PATHS_MAX; i++)
        if (c->paths[i] != NULL && !address_is_in_list(&list, &c->paths[i]->address))
            path_remove(c, i);
    for (unsigned i = 0; i < list.count; i++)
        path_add(c, &list.items[i]);
}

void udp_peer_close_paths(struct contact *c)
{
    for (unsigned i = 0; i < DATAGRAM_PATHS_MAX; i++)
        path_remove(c, i);
}

static bool on_udp_answer(const struct udp_arrival *arrival, void *data)
{
    struct path *path = data;
    struct contact *c = path->contact;
    struct datagrams *d = c->datagrams;
    struct packet p;

    if (!packet_parse(arrival->bytes, arrival->len, &p) || p.path != path->index ||
        !udp_peer_verify_packet(c, &c->key, &p, arrival)) {
        d->counts.rejected++;
        return false;
    }
    d->counts.udp++;
    if (p.number == path->awaited)
        path->awaited = 0;
    path->has_worked = true;
    path->answered_ms = c->answered_ms = datagrams_now_ms(d);
    path->reopen_ms = UINT64_MAX;
    path->unanswered = c->tcp_only = (struct streak){0};
    datagrams_deliver(d, p.kind, &(struct datagram){c->peer->id, p.payload, p.len, NULL});
    return true;
}

static void path_send(struct path *path, struct packet *p, uint64_t now_ms)
{
    const struct contact *c = path->contact;
    uint8_t bytes[PACKET_BYTES_MAX];

    if (!path->has_worked && failure_streak_is_long(&path->unanswered, now_ms) &&
        now_ms - path->sent_ms < BLOCKED_PROBE_MS)
        return;
    if (path->socket == NULL || now_ms >= path->reopen_ms) {
        udp_close(path->socket);
        path->socket = udp_connect(
            &(struct udp_config){c->peer->peers->config.loop, &path->address, on_udp_answer, path});
        path->reopen_ms = UINT64_MAX;
    }
    if (path->reopen_ms == UINT64_MAX)
        path->reopen_ms = now_ms + REOPEN_MS;
    if (path->awaited == 0)
        path->awaited_ms = now_ms;
    path->awaited = p->number;
    path->sent_ms = now_ms;
    failure_streak_add(&path->unanswered, now_ms);
    p->path = path->index;
    if (path->socket != NULL &&
        !udp_send(path->socket, bytes, packet_encode_with_mac(&c->key.keys, p, bytes)))
        path->reopen_ms = now_ms;
}

bool udp_peer_send_on_all_paths(struct contact *c, enum datagram_kind kind, const void *payload,
                                size_t len)
{
    uint64_t now_ms = datagrams_now_ms(c->datagrams);
    bool works = false;

    if (c->key.number == 0)
        return false;
    if (now_ms >= c->relist_ms) {
        update_paths(c);
        c->relist_ms = now_ms + RELIST_MS;
    }
    struct packet p = {.cookie = c->cookie,
                       .from = c->peer->peers->config.id,
                       .key_number = c->key.number,
                       .number = ++c->number,
                       .kind = (uint8_t)kind,
                       .payload = payload,
                       .len = len};
    for (unsigned i = 0; i < DATAGRAM_PATHS_MAX; i++) {
        struct path *path = c->paths[i];

        if (path == NULL)
            continue;
        works |= path->has_worked && now_ms - path->sent_ms <= DATAGRAM_MEMORY_MS &&
                 (path->awaited == 0 || now_ms - path->awaited_ms < ANSWER_MS);
        path_send(path, &p, now_ms);
    }
    return works;
}

static enum datagram_path_state path_state(const struct path *path, uint64_t now_ms)
{
    if (failure_streak_is_long(&path->unanswered, now_ms))
        return DATAGRAM_PATH_SILENT;
    if (path->has_worked && now_ms - path->answered_ms <= DATAGRAM_MEMORY_MS)
        return DATAGRAM_PATH_WORKS;
    return DATAGRAM_PATH_UNKNOWN;
}

unsigned datagrams_list_path_states(const struct datagrams *d, uint32_t id,
                                    struct datagram_path ret[DATAGRAM_PATHS_MAX])
{
    const struct contact *c = udp_peer_find(d, id);
    unsigned count = 0;

    for (unsigned i = 0; c != NULL && i < DATAGRAM_PATHS_MAX; i++) {
        const struct path *path = c->paths[i];

        if (path == NULL)
            continue;
        struct datagram_path *out = &ret[count++];
        *out = (struct datagram_path){.port = path->address.port,
                                      .state = path_state(path, datagrams_now_ms(d)),
                                      .has_worked = path->has_worked,
                                      .answered_ms = path->answered_ms};
        snprintf(out->address, sizeof out->address, "%.*s", (int)sizeof out->address - 1,
                 path->address.host);
    }
    return count;
}
