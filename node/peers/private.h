/* Shared by peers.c, which keeps what is known of each node, and link.c, which makes the
 * connections. */
#ifndef HOLDFAST_NODE_PEERS_PRIVATE_H
#define HOLDFAST_NODE_PEERS_PRIVATE_H

#include "base/version.h"
#include "net/datagram/packet.h"
#include "net/loop_timer.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"

enum { LINKS_MAX = 3 }; /* The current one, the coming one, and a retired one. */

/* One connection to a node. The slot is free if it has neither `dial` nor `conn`. */
struct link {
    struct peer *peer;
    struct rpc_dial *dial;
    struct rpc_conn *conn;
    bool taken; /* The keyring has accepted the other end. */
    uint64_t
        sent_expiry_ms; /* The expiry of this node's certificate, as the last hello reported it. */
    struct {
        unsigned unanswered; /* Calls of peer.datagram. */
        bool unknown;        /* The other daemon does not know that call. */
        bool has_key;        /* A key was agreed over this link. */
        uint64_t ask_ms;     /* When to ask for a key; UINT64_MAX: a call is under way, */
        uint8_t share[PACKET_KEY_BYTES]; /* with this share. */
    } datagrams;
};

struct peer {
    struct peers *peers;
    uint32_t id;
    struct link links[LINKS_MAX];
    struct link *current; /* The link whose hello was answered; or NULL. */
    struct link *coming;  /* Being made; or NULL. */
    bool queued, was_dialled; /* See dial_queue.h. */
    bool outdated;            /* `current` is to be replaced: keyring_connection_is_current(). */
    char *address;        /* As the node reported it; NULL: not reported. */
    char reached_at[80];  /* See peers_reached_at(). */
    char version[VERSION_BYTES_MAX + 1];
    uint64_t certificate_until_ms; /* As the node reported it; 0: none, or not reported. */
    uint64_t retry_at_ms; /* On the loop's clock. */
    bool refusal_logged;
    char *refusal; /* Why the node refused this one at the last attempt; NULL: it did not. */
    struct contact *contact; /* NULL: no datagram was exchanged. See datagrams_private.h. */
    struct peer *next;
};

struct dial_queue {
    struct loop_timer timer; /* Dials the next queued node. */
    struct peer *dialling;   /* The node that is being dialled, or NULL, */
    uint64_t began_ms;       /* and since when, on the loop's clock. */
    uint64_t key_changes;    /* Of the keyring, at the last dial. */
};

struct peers {
    struct peers_config config;
    struct peer *list;
    struct datagrams *datagrams;
    uv_timer_t retiring;                 /* Closes the connections that were replaced. */
    char version[VERSION_BYTES_MAX + 1]; /* This node's own. */
    struct dial_queue queue;
    bool hides_address;
    bool closing;
};

/* Get the entry of node `id`; it is made if there is none. */
struct peer *peer_of(struct peers *ps, uint32_t id);
/* Start a new connection to `p`, unless its address is not known. */
void peer_dial(struct peer *p);
/* Close the links of `p` that the keyring refuses, and note whether the current one is outdated. */
void peer_recheck_keys(struct peer *p);
/* Dialling `p` has succeeded or failed. */
void dial_queue_on_dialled(const struct peer *p);
void link_send_hello(struct link *l);
void link_close(struct link *l); /* A free slot is fine. */

#endif
