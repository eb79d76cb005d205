#include "node/peers/dial_queue.h"

#include <sys/param.h>

#include "node/host/identity/keyring.h"
#include "node/peers/private.h"

enum { PAUSE_TIMES = 8, PAUSE_MS_PER_NODE = 100, DIAL_MS_MAX = 1000, SPREAD_MS = 500 };

/* Get the next queued node to connect to. Start after this node's id, to spread the load. */
static struct peer *find_next_queued_peer(const struct peers *ps)
{
    struct peer *next = NULL;

    for (struct peer *p = ps->list; p != NULL; p = p->next)
        if (p->queued && !p->was_dialled &&
            (next == NULL || p->id - ps->config.id < next->id - ps->config.id))
            next = p;
    return next;
}

/* Return whether node keys are still being registered, so that connections might be refused. */
static bool node_keys_are_still_changing(struct peers *ps)
{
    struct keyring *k = ps->config.keyring;
    uint64_t seen = ps->queue.key_changes;

    ps->queue.key_changes = keyring_status(k).changes;
    return keyring_is_secured(k) &&
           (seen != ps->queue.key_changes ||
            keyring_find_node_by_key(k, tls_key_id(keyring_get_own_key(k))) == 0);
}

static void connect_next_queued_peer(void *data)
{
    struct peers *ps = data;
    struct dial_queue *q = &ps->queue;

    if (find_next_queued_peer(ps) != NULL && node_keys_are_still_changing(ps)) {
        q->dialling = NULL;
        loop_timer_start(&q->timer, connect_next_queued_peer, SPREAD_MS, 0);
        return;
    }
    while ((q->dialling = find_next_queued_peer(ps)) != NULL) {
        struct peer *p = q->dialling;

        p->queued = false;
        (void)peers_get(ps, p->id);
        if (p->coming != NULL) {
            q->began_ms = uv_now(ps->config.loop);
            loop_timer_start(&q->timer, connect_next_queued_peer, DIAL_MS_MAX, 0);
            return;
        }
    }
}

/* Get the pause before this node connects to the next peer. It is the last handshake's duration
 * times the node count, within limits, so the whole cluster makes about one handshake at a time. */
static uint64_t delay_before_next_connect_ms(const struct peers *ps, uint64_t took_ms)
{
    uint64_t nodes = 0;

    for (const struct peer *p = ps->list; p != NULL; p = p->next)
        nodes++;
    uint64_t times = MAX(PAUSE_TIMES, nodes), most_ms = MAX(DIAL_MS_MAX, nodes * PAUSE_MS_PER_NODE);

    return MIN(times * took_ms, most_ms - took_ms);
}

void dial_queue_on_dialled(const struct peer *p)
{
    struct dial_queue *q = &p->peers->queue;
    uint64_t took_ms = MIN(uv_now(p->peers->config.loop) - q->began_ms, DIAL_MS_MAX);

    if (q->dialling != p)
        return;
    q->dialling = NULL;
    loop_timer_start(&q->timer, connect_next_queued_peer,
                     delay_before_next_connect_ms(p->peers, took_ms), 0);
}

struct rpc_conn *peers_get_or_queue_connection(struct peers *ps, uint32_t id)
{
    if (peers_is_dialling(ps, id))
        return NULL;
    if (ps->closing || peer_of(ps, id)->was_dialled)
        return peers_get(ps, id);
    peer_of(ps, id)->queued = true;
    if (!loop_timer_is_pending(&ps->queue.timer))
        connect_next_queued_peer(ps);
    return NULL;
}

bool peer_connection_is_queued(struct peers *ps, uint32_t id)
{
    const struct peer *p = peer_of(ps, id);

    return p->queued && !p->was_dialled;
}
