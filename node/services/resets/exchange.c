/* Copies each floating IP's list of TCP connections between nodes (resets.h). Only one small chunk
 * per IP and node is in flight, so a long list delays no other traffic between the nodes. */
#include <sys/param.h>

#include "base/error.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "node/services/resets/private.h"

enum {
    PIECE_BYTES = 800 * sizeof(struct listed),
    CALL_MS = 5000,
    COMPARE_MS = 5000, /* Interval of comparing connection lists: a peer's may be lost or old. */
};

static size_t write_list_chunk(struct sink *out, const char *key, const struct list *l,
                               uint64_t offset)
{
    size_t all = l->count * sizeof *l->items, from = (size_t)MIN(offset, all);
    size_t len = MIN(all - from, (size_t)PIECE_BYTES);

    sink_kv_bin(out, key, (const uint8_t *)l->items + from, len);
    return len;
}

/* ------------------------------------------------------------------ the owner */

static void finish_transfer(struct holder *h)
{
    list_replace(&h->target, NULL);
    list_replace(&h->changes, NULL);
    bytes_release(&h->received);
    h->ip->transfers--;
}

static void on_chunk_reply(uint32_t code, const char *message, const struct value *result,
                           void *data);

/* Send the next chunk of list changes; without changes, fetch a chunk of the peer's list. */
static void transfer_next_chunk(struct holder *h)
{
    struct rpc_conn *conn = peers_get(h->ip->resets->config.peers, h->node);
    struct message m;

    if (conn == NULL) {
        finish_transfer(h);
        return;
    }
    struct sink *out = message_begin_map(&m);

    sink_kv_uint(out, "resource", h->ip->resource);
    sink_kv_uint(out, "offset", h->changes != NULL ? h->sent : h->received.len);
    if (h->changes != NULL) {
        write_list_chunk(out, "changes", h->changes, h->sent);
        sink_kv_uint(out, "digest", h->target->digest);
    }
    message_call(conn, "peer.connections", &m, CALL_MS, on_chunk_reply, h);
}

/* Handle the reply to a sent chunk of changes. Returns whether another call is needed. */
static bool on_change_chunk_sent(struct holder *h, const struct value *result)
{
    h->sent += PIECE_BYTES;
    if (h->sent <= h->changes->count * sizeof(struct listed))
        return true;
    list_replace(&h->changes, NULL);
    if (value_number(result, "digest") != h->target->digest)
        return true;
    list_replace(&h->has, list_ref(h->target));
    /* Schedule the next comparison with the peer's list. An empty list waits for a change. */
    h->due_ms = h->has->count > 0 ? uv_now(h->ip->resets->config.loop) + COMPARE_MS : UINT64_MAX;
    return false;
}

static bool on_list_chunk_received(struct holder *h, const struct value *result)
{
    const uint8_t *piece;
    size_t len;

    if (!value_get_bin(result, "list", &piece, &len) ||
        h->received.len + len > LISTED_MAX * sizeof(struct listed))
        return false;
    bytes_append(&h->received, piece, len);
    if (len == PIECE_BYTES)
        return true;
    struct list *list = list_read(h->received.data, h->received.len, LISTED_MAX);
    if (list == NULL)
        return false;
    list_replace(&h->has, list); /* A list that changed between two chunks is read again. */
    if (floating_ip_merge_connections(h->ip, list))
        resets_sample_connections_soon(h->ip->resets);
    return false;
}

static void on_chunk_reply(uint32_t code, const char *, const struct value *result, void *data)
{
    struct holder *h = data;

    if (code == 0 &&
        (h->changes != NULL ? on_change_chunk_sent(h, result) : on_list_chunk_received(h, result)))
        transfer_next_chunk(h);
    else
        finish_transfer(h);
}

/* Find or allocate the record of which TCP connections of `ip` the peer `node` knows; or NULL. */
static struct holder *find_peer_connection_list(struct floating_ip *ip, const struct cluster *c,
                                                uint32_t node)
{
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++)
        if (h->node == node)
            return h;
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++) {
        if (h->target != NULL || (h->node != 0 && cluster_node(c, h->node) != NULL))
            continue;
        list_replace(&h->has, NULL);
        *h = (struct holder){.ip = ip, .node = node};
        return h;
    }
    return NULL;
}

void replicate_connection_list(struct floating_ip *ip)
{
    const struct resets_config *config = &ip->resets->config;
    const struct cluster *c = replica_cluster(config->replica);
    const struct resource *r = cluster_resource(c, ip->resource);

    for (const struct node *n = NULL; r != NULL && (n = cluster_next_node(c, n)) != NULL;) {
        bool may_own = n->id != config->self && !n->witness && resource_possible_on(r, n->id);
        struct holder *h = may_own ? find_peer_connection_list(ip, c, n->id) : NULL;

        if (h == NULL || h->target != NULL)
            continue;
        if (h->has == NULL) /* Assume that the IP's last owner sent the peer our list, too. */
            h->has = list_ref(ip->list);
        if (n->state == NODE_DOWN || peers_get(config->peers, n->id) == NULL) {
            h->due_ms = 0;
        } else if (h->has->digest != ip->list->digest || uv_now(config->loop) >= h->due_ms) {
            h->target = list_ref(ip->list);
            h->changes = list_combine(h->has, LIST_CHANGES, ip->list, CHANGES_MAX);
            h->sent = h->due_ms = 0;
            ip->transfers++;
            transfer_next_chunk(h);
        }
    }
}

/* -------------------------------------------------------------- the other nodes */

/* The digest reveals any change that was lost, repeated or reordered on the way. */
static void receive_connection_list_changes(struct floating_ip *ip, const struct value *params,
                                            const uint8_t *piece, size_t len)
{
    if (value_number(params, "offset") == 0)
        bytes_clear(&ip->incoming);
    if (ip->incoming.len + len <= CHANGES_MAX * sizeof(struct listed))
        bytes_append(&ip->incoming, piece, len);
    if (len == PIECE_BYTES || ip->incoming.len == 0)
        return;
    struct list *l = list_read(ip->incoming.data, ip->incoming.len, CHANGES_MAX);
    if (l != NULL)
        list_replace(&l, list_combine(ip->list, LIST_CHANGES, l, LISTED_MAX));
    if (l != NULL && l->digest == value_number(params, "digest"))
        floating_ip_set_connections(ip, list_ref(l));
    list_replace(&l, NULL);
    bytes_release(&ip->incoming);
}

void serve_peer_connection_list(struct resets *s, struct rpc_request *rpc,
                                const struct value *params)
{
    struct floating_ip *ip = floating_ip_find(s, value_number(params, "resource"));
    struct message m;
    const uint8_t *piece;
    size_t len;

    /* Refuse until this node has released the IP and listed its connections. Callers retry. */
    if (ip == NULL || ip->is_here || ip->owes_sample || ip->is_sampled) {
        rpc_reply_error(rpc, ip == NULL ? ERROR_RESOURCE_NOT_FOUND : ERROR_BUSY, NULL);
        return;
    }
    struct sink *out = message_begin_map(&m);

    if (value_get_bin(params, "changes", &piece, &len)) {
        receive_connection_list_changes(ip, params, piece, len);
        sink_kv_uint(out, "digest", ip->list->digest);
    } else {
        write_list_chunk(out, "list", ip->list, value_number(params, "offset"));
    }
    message_reply(rpc, &m);
}
