/* Sends and receives peer.connections (resets.h). For each address and node, one small piece is
 * under way at a time, so a long list delays nothing else on the connection. */
#include <sys/param.h>

#include "base/error.h"
#include "net/message.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "node/resets/private.h"

enum {
    PIECE_BYTES = 800 * sizeof(struct listed),
    CALL_MS = 5000,
    COMPARE_MS = 5000, /* A node may have lost its list, or have found an older one. */
};

/* Write the piece of `l` at `offset`. Returns its length. */
static size_t write_piece(struct sink *out, const char *key, const struct list *l, uint64_t offset)
{
    size_t all = l->count * sizeof *l->items, from = (size_t)MIN(offset, all);
    size_t len = MIN(all - from, (size_t)PIECE_BYTES);

    sink_kv_bin(out, key, (const uint8_t *)l->items + from, len);
    return len;
}

/* ------------------------------------------------------------------ the owner */

static void end_transfer(struct holder *h)
{
    list_put(&h->wanted, NULL);
    list_put(&h->changes, NULL);
    bytes_release(&h->received);
    h->ip->transfers--;
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data);

/* Send the next piece of the changes; without changes, ask for the next piece of the list. */
static void call(struct holder *h)
{
    struct rpc_conn *conn = peers_get(h->ip->resets->config.peers, h->node);
    struct message m;

    if (conn == NULL) {
        end_transfer(h);
        return;
    }
    struct sink *out = message_begin_map(&m);

    sink_kv_uint(out, "resource", h->ip->resource);
    sink_kv_uint(out, "offset", h->changes != NULL ? h->sent : h->received.len);
    if (h->changes != NULL) {
        write_piece(out, "changes", h->changes, h->sent);
        sink_kv_uint(out, "digest", h->wanted->digest);
    }
    message_call(conn, "peer.connections", &m, CALL_MS, on_answer, h);
}

/* This and on_read() return whether another call follows. */
static bool on_sent(struct holder *h, const struct value *result)
{
    h->sent += PIECE_BYTES;
    if (h->sent <= h->changes->count * sizeof(struct listed))
        return true;
    list_put(&h->changes, NULL);
    if (value_number(result, "digest") != h->wanted->digest)
        return true;
    list_put(&h->has, list_hold(h->wanted));
    /* An empty list cannot be lost, and the next change reveals an older one. */
    h->due_ms = h->has->count > 0 ? uv_now(h->ip->resets->config.loop) + COMPARE_MS : UINT64_MAX;
    return false;
}

static bool on_read(struct holder *h, const struct value *result)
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
    list_put(&h->has, list); /* If it has changed between the pieces, it is read once more. */
    if (floating_ip_adopt(h->ip, list))
        resets_wake(h->ip->resets);
    return false;
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct holder *h = data;

    (void)message;
    if (code == 0 && (h->changes != NULL ? on_sent(h, result) : on_read(h, result)))
        call(h);
    else
        end_transfer(h);
}

/* Get the entry of `node`, or one that no member has; NULL if all are in use. */
static struct holder *holder_of(struct floating_ip *ip, const struct cluster *c, uint32_t node)
{
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++)
        if (h->node == node)
            return h;
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++) {
        if (h->wanted != NULL || (h->node != 0 && cluster_node(c, h->node) != NULL))
            continue;
        list_put(&h->has, NULL);
        *h = (struct holder){.ip = ip, .node = node};
        return h;
    }
    return NULL;
}

void exchange_lists(struct floating_ip *ip)
{
    const struct resets_config *config = &ip->resets->config;
    const struct cluster *c = replica_cluster(config->replica);
    const struct resource *r = cluster_resource(c, ip->resource);

    for (const struct node *n = NULL; r != NULL && (n = cluster_next_node(c, n)) != NULL;) {
        bool may_own = n->id != config->self && !n->witness && resource_possible_on(r, n->id);
        struct holder *h = may_own ? holder_of(ip, c, n->id) : NULL;

        if (h == NULL || h->wanted != NULL)
            continue;
        if (h->has == NULL) /* The former owner has sent the same list to all. */
            h->has = list_hold(ip->list);
        if (n->state == NODE_DOWN || peers_get(config->peers, n->id) == NULL) {
            h->due_ms = 0;
        } else if (h->has->digest != ip->list->digest || uv_now(config->loop) >= h->due_ms) {
            h->wanted = list_hold(ip->list);
            h->changes = list_combine(h->has, LIST_CHANGES, ip->list, CHANGES_MAX);
            h->sent = h->due_ms = 0;
            ip->transfers++;
            call(h);
        }
    }
}

/* -------------------------------------------------------------- the other nodes */

/* The digest reveals any change that was lost, repeated or reordered on the way. */
static void take_changes(struct floating_ip *ip, const struct value *params, const uint8_t *piece,
                         size_t len)
{
    if (value_number(params, "offset") == 0)
        bytes_clear(&ip->incoming);
    if (ip->incoming.len + len <= CHANGES_MAX * sizeof(struct listed))
        bytes_append(&ip->incoming, piece, len);
    if (len == PIECE_BYTES || ip->incoming.len == 0)
        return;
    struct list *l = list_read(ip->incoming.data, ip->incoming.len, CHANGES_MAX);
    if (l != NULL)
        list_put(&l, list_combine(ip->list, LIST_CHANGES, l, LISTED_MAX));
    if (l != NULL && l->digest == value_number(params, "digest"))
        floating_ip_set_list(ip, list_hold(l));
    list_put(&l, NULL);
    bytes_release(&ip->incoming);
}

void resets_serve(struct resets *s, struct rpc_request *rpc, const struct value *params)
{
    struct floating_ip *ip = floating_ip_find(s, value_number(params, "resource"));
    struct message m;
    const uint8_t *piece;
    size_t len;

    /* A former owner answers once its last sample is in the list. The caller tries again. */
    if (ip == NULL || ip->is_here || ip->owes_sample || ip->is_sampled) {
        rpc_reply_error(rpc, ip == NULL ? ERROR_RESOURCE_NOT_FOUND : ERROR_BUSY, NULL);
        return;
    }
    struct sink *out = message_begin_map(&m);

    if (value_get_bin(params, "changes", &piece, &len)) {
        take_changes(ip, params, piece, len);
        sink_kv_uint(out, "digest", ip->list->digest);
    } else {
        write_piece(out, "list", ip->list, value_number(params, "offset"));
    }
    message_reply(rpc, &m);
}
