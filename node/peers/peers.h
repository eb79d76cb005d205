/* Connections from this node to the others, and what nodes answer each other. The parameters of
 * these calls are in api/calls.def.
 *
 *   peer.keys      before the hello, if the node has shown a key that is not listed: {vouchers}
 *   peer.hello     first on each connection: {id, disk, epoch, level, version}, with the functional
 *                  level in force, and {only_marks}: why no other call is taken from this node;
 *                  on TLS also {keys}, that node's list of keys (node/host/identity/keyring.h), and
 *                  {certificate_until_ms}
 *   peer.propose   {code, index, detail}
 *   peer.barrier   {position}; with `glance`, a settled leader answers without a barrier
 *   peer.log       {term, index, leader, waiting}: its log's end, and data_dir_check_is_pending()
 *   peer.agent     nil: this node has that fence agent, and can use it
 *   peer.type, peer.control: see node/calls/type_search.c and node/calls/control.c
 *   peer.datagram, peer.datagram_key: see node/peers/datagrams_serve.h
 *   peer.connections: see node/services/resets/resets.h
 *   peer.seen, peer.unlisted: see node/calls/access.c and node/calls/secure.c
 *   peer.mark, peer.watchdog, peer.output, peer.trouble: see node/quorum/membership/rollback.h,
 * node/calls/fence_watchdog.c, node/calls/resource_logs.c and node/peers/self_report.h
 *
 * Notifications: peer.renew, and peer.renewed if that was accepted; peer.digest, the digest of the
 * sender's copy of the state; peer.reached (node/quorum/membership/rollback.h), peer.exposed
 * (node/peers/self_report.h), peer.lacks (node/checks/check_record.h), peer.majority_ends
 * (node/stop.c); peer.listed, the leader's list of keys.
 *
 * There is one connection to each other node. It is made when first needed, and again 100 ms after
 * it broke, for as long as peers_get() is called for it. A connection that is plain or has an old
 * key is replaced while it works, and stays open for the answers that are still to come.
 *
 * Invariant: a lost answer in a handshake delays peers_get() no longer than a lost message on an
 * open connection does, which is `user_timeout_ms`. The kernel cannot notice that loss, because
 * this node has sent nothing that is unacknowledged. So peers_get() begins another attempt when the
 * latest one is that old. The oldest attempt goes on beside it until its own time limit: the other
 * node may only be busy, and would never finish a handshake if each were given up.
 *
 * Invariant: a node that the keyring refuses is sent no hello, and none of its words counts. Loop
 * thread only. */
#ifndef HOLDFAST_NODE_PEERS_PEERS_H
#define HOLDFAST_NODE_PEERS_PEERS_H

#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"

struct keyring;
struct node_addresses;
struct peers;
struct rpc_conn;
struct value;

struct peers_config {
    uv_loop_t *loop;
    struct keyring *keyring; /* Borrowed. */
    const char *cluster;     /* Borrowed. */
    const char *disk;
    const char *address; /* Address of this node, at which the others are to dial it. */
    uint32_t id;
    uint32_t epoch;                 /* Epoch of the cluster: consensus/storage/epoch.h. */
    uint64_t founders;              /* consensus/storage/bootstrap_id.h. */
    unsigned level_max;             /* The highest functional level that this node knows. */
    unsigned lease_ms, election_ms; /* In this node's file: see node/quorum/lease/length.c. */
    unsigned connect_timeout_ms;
    unsigned user_timeout_ms;
    /* HOST:PORT of a node (borrowed); NULL: not known; "": the node is gone for good. */
    const char *(*address_of)(uint32_t id, void *data);
    /* Get the addresses of a node, also of this one. Never blocks. May be NULL. */
    void (*addresses_of)(uint32_t id, struct node_addresses *ret, void *data);
    /* Get the name of a node for log lines; borrowed until the next call. */
    const char *(*label_of)(uint32_t id, void *data);
    /* See consensus_callbacks.origin. */
    uint64_t (*origin)(void *data);
    /* See consensus_callbacks.refuse_peer. */
    const char *(*refuse_peer)(uint32_t id, const char *disk, void *data);
    /* Return whether node `id` was evicted, or its data directory was given up. */
    bool (*has_left)(uint32_t id, void *data);
    /* A member says that this node is no longer a member: it was evicted, or left behind in a
     * former epoch. */
    void (*expelled)(const char *message, void *data);
    /* Return whether the node is not to be dialled yet; *ret_refusal is then what peers_refusal()
     * gives. See initial_member_key_is_awaited(). May be NULL. */
    bool (*withholds)(uint32_t id, const char **ret_refusal, void *data);
    /* A connection became usable. */
    void (*connected)(uint32_t id, void *data);
    void *data;
};

struct peers *peers_open(const struct peers_config *config);
/* Set whether each hello tells this node's address; by default it does. A node that may be a copy
 * of another one must not attract the calls that are meant for that node. */
void peers_tell_address(struct peers *p, bool tell);
/* Close all connections. */
void peers_close(struct peers *p);
/* Once the loop has run after peers_close(). */
void peers_free(struct peers *p);

/* Get the usable connection to node `id`. NULL: there is none, and one is being made. */
struct rpc_conn *peers_get(struct peers *p, uint32_t id);
/* Return whether a connection to node `id` is being made. */
bool peers_is_dialling(const struct peers *p, uint32_t id);
/* Node `id` answers again: the next peers_get() does not wait out the pause after a failure. */
void peers_hurry(struct peers *p, uint32_t id);
/* Close the connections to node `id`, which has moved to another machine. */
void peers_redial(struct peers *p, uint32_t id);
/* Node `id` has told where it is to be dialled. This address counts from now on: the node may have
 * been moved, and can tell the cluster of the move only once it is reached at the new address. */
void peers_learn_address(struct peers *p, uint32_t id, const char *address);
/* Get the address that node `id` has told; NULL: none. Borrowed. */
const char *peers_address(const struct peers *p, uint32_t id);
/* Get the IP address and port of the last connection to node `id`; NULL: none. Borrowed. */
const char *peers_reached_at(const struct peers *p, uint32_t id);
/* Note that node `id` runs `version` (base/version.h). Each daemon that starts says hello to all
 * others (rollback.h), so the noted version stays current. */
void peers_learn_version(struct peers *p, uint32_t id, const char *version);
/* Get the version that node `id` runs; NULL: not known. Borrowed until control returns to the
 * loop. */
const char *peers_version(const struct peers *p, uint32_t id);
/* Note when the certificate of node `id` expires, as its hello or its answer to one has `said`. A
 * node that renews its certificate says hello again, since its connections may stay. */
void peers_learn_expiry(struct peers *p, uint32_t id, const struct value *said);
/* Get when the certificate of [tls] of node `id` expires, in ms since 1970; 0: not known. */
uint64_t peers_expiry(const struct peers *p, uint32_t id);
/* Get why node `id` refused this node when it was last dialled, in its own words; NULL: it did not,
 * or it did not answer. Borrowed until control returns to the loop. */
const char *peers_refusal(const struct peers *p, uint32_t id);
/* Get why this node refused the key that last answered at the address of node `id`; NULL: it did
 * not, or nothing answered. Borrowed until control returns to the loop. */
const char *peers_distrust(const struct peers *p, uint32_t id);
/* Get whether the connection to node `id` is TLS; for this node's own id, whether all are. Returns
 * false if there is no connection. */
bool peers_speak_tls(const struct peers *p, uint32_t id, bool *ret_tls);
/* Ask node `id` again whether this node is a member; expelled() is called if it is not. */
void peers_probe(struct peers *p, uint32_t id);
/* The keyring has changed: close the connections that it refuses, and replace the outdated ones. */
void peers_judge(struct peers *p);
/* Tell the keyring's list to each node that is connected by TLS. */
void peers_tell_keys(struct peers *p);

#endif
