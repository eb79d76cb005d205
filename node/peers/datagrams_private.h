/* What the files of datagrams.h share with each other, and with peers.c.
 *
 *   datagrams.c        the handlers, and the way over the connection
 *   datagram_keys.c    agrees on keys, and checks that their holders are still accepted
 *   datagram_paths.c   sends by UDP, receives the answers, and rates each path
 *   datagram_listen.c  receives by UDP, and answers
 *
 * There is no timer: all that is due is done when a message is sent. Times are the loop's. */
#ifndef HOLDFAST_NODE_PEERS_DATAGRAMS_PRIVATE_H
#define HOLDFAST_NODE_PEERS_DATAGRAMS_PRIVATE_H

#include "net/datagram/packet.h"
#include "net/datagram/udp.h"
#include "node/peers/datagrams_serve.h"
#include "node/peers/node_addresses.h"
#include "node/peers/private.h"

struct datagram_answer {
    enum datagram_kind kind;
    size_t len;
    uint8_t payload[DATAGRAM_PAYLOAD_BYTES_MAX];
};

struct datagram_key {
    uint32_t number; /* 0: there is no key. */
    struct packet_keys keys;
    bool has_tls;
    struct tls_peer tls; /* The peer's TLS identity at key agreement; its strings are static. */
};

/* Counts consecutive events of one kind, such as unanswered packets. A zeroed struct has none. */
struct streak {
    unsigned count;
    uint64_t first_ms, last_ms;
};

struct path {
    struct contact *contact;
    struct address address;
    uint8_t index;        /* This path's index in contact->paths. */
    struct udp *socket;   /* NULL: none could be opened yet. */
    uint64_t reopen_ms;   /* When to replace the socket; UINT64_MAX after an answer. */
    uint64_t sent_ms;     /* When the last message was sent. */
    uint64_t answered_ms; /* When the last answer came. */
    uint64_t awaited;     /* Sequence number of the last message; 0: it was answered. */
    uint64_t awaited_ms;  /* Since when this path has been waiting for an answer. */
    struct streak unanswered;
    bool has_worked;
};

struct contact {
    struct datagrams *datagrams;
    struct peer *peer;

    /* The key and paths for the messages that this node sends. */
    struct datagram_key key;
    /* Number that packets need to pass the peer's filter. */
    uint64_t cookie;
    uint64_t number;                        /* The sequence number of the last message. */
    struct path *paths[DATAGRAM_PATHS_MAX]; /* Owned; NULL: a free entry. */
    struct address resolved; /* The peer's last known IP address, if it has only one. */
    uint64_t relist_ms;      /* When to read the peer's addresses again. */
    uint64_t answered_ms;    /* When the last UDP answer came, on any path. */
    struct streak tcp_only;  /* Answers over TCP since the last one by UDP. */

    /* The keys for the peer's messages. The reply that offers a new key may be lost with its
     * connection. So `used` is kept until a packet shows that the peer has `offered`. */
    struct datagram_key used, offered;
};

struct datagrams {
    struct peers *peers;
    struct {
        datagram_handler call;
        void *data;
    } handlers[DATAGRAM_KINDS];
    struct listener *listeners;
    uint64_t cookie;
    uint32_t key_number;       /* Serial number of the last UDP key that was offered. */
    uint64_t blocked_until_ms; /* When a peer's report that UDP is blocked expires. */
    struct datagram_counts counts;
};

/* A path's state, such as that UDP is blocked, is forgotten after so long without a message. */
enum { DATAGRAM_MEMORY_MS = 15000 };

static inline uint64_t datagrams_now_ms(const struct datagrams *d)
{
    return uv_now(d->peers->config.loop);
}

/* datagrams.c */
struct datagrams *datagrams_open(struct peers *peers);
void datagrams_close(struct datagrams *d);
void datagrams_free(struct datagrams *d); /* Call before the peers are freed. */
/* Get the UDP state for node `id`. If there is none, create it, or (_find) return NULL. */
struct contact *udp_peer_find_or_create(struct datagrams *d, uint32_t id);
struct contact *udp_peer_find(const struct datagrams *d, uint32_t id);
void datagrams_deliver(const struct datagrams *d, uint64_t kind, const struct datagram *message);

/* datagram_keys.c */
/* Request a UDP key over connection `l` if it is new, or periodically while no path `works`. */
void udp_peer_request_key(struct link *l, bool works);
bool udp_peer_is_authorized(const struct contact *c, const struct tls_peer *tls);
/* Return whether the UDP packet `arrival`, parsed as `p`, is authentic and not a replay. */
bool udp_peer_verify_packet(const struct contact *c, struct datagram_key *key,
                            const struct packet *p, const struct udp_arrival *arrival);

/* datagram_paths.c */
struct node_addresses datagrams_get_node_addresses(const struct datagrams *d, uint32_t id);
struct address get_node_address_by_index(const struct node_addresses *known, unsigned index);
/* Send a UDP packet on all paths to a peer. Returns whether one path is known to work. */
bool udp_peer_send_on_all_paths(struct contact *c, enum datagram_kind kind, const void *payload,
                                size_t len);
void udp_peer_close_paths(struct contact *c);
void failure_streak_add(struct streak *s, uint64_t now_ms);
/* Return whether a run of failures is too long to be explained by random packet loss. */
bool failure_streak_is_long(const struct streak *s, uint64_t now_ms);

/* datagram_listen.c */
void listeners_open(struct datagrams *d);   /* Open the UDP listeners that are not open yet. */
void listeners_update(struct datagrams *d); /* Listen on this node's extra addresses. */
void listeners_close(struct datagrams *d);

#endif
