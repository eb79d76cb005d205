/* Keys: a node whose state is secured serves no plain connection and no key that the state has
 * dropped. An evicted node is served only marks and the log, and only until it is removed.
 *
 * The judgement is by the node's state and by what the log has listed, not by its keyring. */
#include <inttypes.h>

#include "node/daemon.h"
#include "tests/sim/excuse.h"
#include "tests/sim/keys.h"
#include "tests/sim/socket.h"

enum { LISTINGS_MAX = 1024 };

/* A key that the log has listed, and since when. */
static struct listing {
    struct key_id key;
    uint32_t node, epoch;
    uint64_t index;
} listings[LISTINGS_MAX];
static unsigned listing_count;
static const struct rpc_conn *serving;

static const struct listing *listing_of(const struct key_id *key, uint32_t epoch)
{
    for (unsigned i = listing_count; i-- > 0;)
        if (listings[i].epoch == epoch && key_id_equal(&listings[i].key, key))
            return &listings[i];
    return NULL;
}

void oracle_note_keys(const struct cluster *c)
{
    if ((uint32_t)cluster_access_list_version(c) != cluster_index(c)) /* Without the epoch. */
        return;
    for (const struct node_keys *n = cluster_next_node_keys(c, NULL); n != NULL;
         n = cluster_next_node_keys(c, n)) {
        const struct listing *l = listing_of(&n->keys[0], cluster_epoch(c));

        /* A guest that was evicted before it had its answer comes again with the same key. */
        if ((l == NULL || l->node < n->node) && listing_count < LISTINGS_MAX)
            listings[listing_count++] =
                (struct listing){n->keys[0], n->node, cluster_epoch(c), cluster_index(c)};
    }
}

void oracle_forget_keys(void)
{
    listing_count = 0;
    serving = NULL;
}

void oracle_on_frame(const struct rpc_conn *conn)
{
    serving = conn;
}

/* `votes`: what is served is needed for the vote of the caller. */
static void judge(const char *what, bool votes)
{
    const struct daemon *d = sim.current->daemon;
    const struct cluster *c = replica_cluster(d->replica);
    const char *name = sim.current->machine->name;
    bool removed = false;

    /* A state that is being read again may be from before the cluster was opened. */
    if (serving == NULL || serving->owner != sim.current || serving->is_local ||
        !cluster_is_secured(c) || keyring_is_newer_than_state(d->keyring, c))
        return;
    if (rpc_conn_tls(serving) == NULL) {
        fail("[%" PRIu64 "] %s is secured, and serves %s without TLS", cluster_index(c), name,
             what);
        return;
    }
    const struct key_id *key = &serving->tls.key;
    const struct listing *l = listing_of(key, cluster_epoch(c));
    if (l == NULL || l->index > cluster_index(c))
        return;
    const struct node_keys *n = cluster_node_keys(c, l->node);
    if (n != NULL && (key_id_equal(&n->keys[0], key) || key_id_equal(&n->keys[1], key)))
        return;
    cluster_departed(c, l->node, &removed);
    if (!excuse(EXCUSE_EVICTED_VOTER, n == NULL && !removed && votes))
        fail("[%" PRIu64 "] %s serves %s to a key that node %u has no more", cluster_index(c), name,
             what, l->node);
}

void oracle_judge_raft(void)
{
    judge("raft", true);
}

const char *oracle_keys_unrest(const struct cluster *c)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct process *p = sim.machines[id].daemon;

        if (p == NULL || !p->started)
            return "a daemon does not run";
        const struct node_keys *n = cluster_node_keys(c, p->daemon->self);
        if (n == NULL ||
            !key_id_equal(&n->keys[0], tls_key_id(keyring_get_own_key(p->daemon->keyring))) ||
            !key_id_is_none(&n->keys[1]))
            return "the state does not list just the key that a node shows";
        if (keyring_is_secured(p->daemon->keyring) != cluster_is_secured(c))
            return "a node is secured and the state is not, or the other way round";
    }
    return NULL;
}

/* ------------------------------------------------------- what nodes are served */

void __real_relay_serve_propose(struct relay *relay, struct rpc_request *request,
                                const struct value *params);
void __wrap_relay_serve_propose(struct relay *relay, struct rpc_request *request,
                                const struct value *params);
void __real_leader_handle_renewal_request(struct pulse *p, const struct value *params);
void __wrap_leader_handle_renewal_request(struct pulse *p, const struct value *params);
void __real_handle_peer_log_position_report(struct rollback *m, uint32_t id,
                                            const struct value *params);
void __wrap_handle_peer_log_position_report(struct rollback *m, uint32_t id,
                                            const struct value *params);

void __wrap_relay_serve_propose(struct relay *relay, struct rpc_request *request,
                                const struct value *params)
{
    judge("peer.propose", false);
    __real_relay_serve_propose(relay, request, params);
}

void __wrap_leader_handle_renewal_request(struct pulse *p, const struct value *params)
{
    judge("peer.renew", false);
    __real_leader_handle_renewal_request(p, params);
}

void __wrap_handle_peer_log_position_report(struct rollback *m, uint32_t id,
                                            const struct value *params)
{
    judge("peer.reached", true);
    __real_handle_peer_log_position_report(m, id, params);
}
