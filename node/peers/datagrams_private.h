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
    struct tls_peer tls; /* What the connection had proved. Its texts are static. */
};

/* Counts consecutive events of one kind, such as unanswered packets. A zeroed struct has none. */
struct streak {
    unsigned count;
    uint64_t first_ms, last_ms;
};

struct path {
    struct contact *contact;
    struct address address;
    uint8_t index;        /* In contact->paths. */
    struct udp *socket;   /* NULL: none could be opened yet. */
    uint64_t reopen_ms;   /* The socket is replaced then; UINT64_MAX after an answer. */
    uint64_t sent_ms;     /* Of the last message. */
    uint64_t answered_ms; /* Of the last answer. */
    uint64_t awaited;     /* The number of the last message; 0: it was answered. */
    uint64_t awaited_ms;  /* Since when `awaited` is not 0. */
    struct streak unanswered;
    bool has_worked;
};

/* The datagrams between this node and another one. */
struct contact {
    struct datagrams *datagrams;
    struct peer *peer;

    /* For the messages that this node sends. */
    struct datagram_key key;
    uint64_t cookie;                        /* The other node's. */
    uint64_t number;                        /* Of the last message. */
    struct path *paths[DATAGRAM_PATHS_MAX]; /* Owned; NULL: a free entry. */
    struct address resolved;                /* The last IP address of a node that has only one. */
    uint64_t relist_ms;                     /* The node's addresses are read again then. */
    uint64_t answered_ms;                   /* Of the last answer on any path. */
    struct streak tcp_only; /* Answers over the connection since the last one by UDP. */

    /* For the messages that the other node sends. The answer that offers a key may be lost with
     * its connection. So `used` is kept until a packet shows that the node has `offered`. */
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
    uint32_t key_number;       /* Of the last key that was offered. */
    uint64_t blocked_until_ms; /* Another node has reported that UDP does not reach this one. */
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
void datagrams_free(struct datagrams *d); /* Before the peers are freed. */
/* contact_of() makes the contact if there is none; contact_find() then returns NULL. */
struct contact *contact_of(struct datagrams *d, uint32_t id);
struct contact *contact_find(const struct datagrams *d, uint32_t id);
/* Pass an authentic message or answer to its handler. */
void datagrams_deliver(const struct datagrams *d, uint64_t kind, const struct datagram *message);

/* datagram_keys.c */
/* Ask for a key over `l` if that link is new, or from time to time while no path `works`. */
void contact_request_key(struct link *l, bool works);
/* Return whether the node at the other end is accepted now, with what `tls` has proved. */
bool contact_is_accepted(const struct contact *c, const struct tls_peer *tls);
/* Return whether `arrival`, which was parsed as `p`, is authentic by `key`, and new. */
bool contact_accept_packet(const struct contact *c, struct datagram_key *key,
                           const struct packet *p, const struct udp_arrival *arrival);

/* datagram_paths.c */
struct node_addresses datagrams_addresses_of(const struct datagrams *d, uint32_t id);
struct address datagrams_address_at(const struct node_addresses *known, unsigned index);
/* Send on all paths. Returns whether one of them is known to work. */
bool contact_send(struct contact *c, enum datagram_kind kind, const void *payload, size_t len);
void contact_close_paths(struct contact *c);
void streak_add(struct streak *s, uint64_t now_ms);
/* Return whether `s` is too long for chance: a lossy network makes only short ones. */
bool streak_is_long(const struct streak *s, uint64_t now_ms);

/* datagram_listen.c */
void listeners_open(struct datagrams *d);   /* Opens those that are not open yet. */
void listeners_update(struct datagrams *d); /* Match this node's further addresses. */
void listeners_close(struct datagrams *d);

#endif
