/* The format of a UDP packet between nodes, and its authentication. No I/O. Any thread.
 *
 *   bytes 0-7    cookie      chosen by the listener: see udp.h
 *         8-11   from        the sender's node id
 *         12-15  key number  which of the keys between the two nodes
 *         16-23  number      counts the messages, from 1; an answer repeats it
 *         24     path        distinguishes the copies of one message; an answer repeats it
 *         25     kind
 *         26-    payload
 *   last 16      HMAC-SHA-256 of all the bytes before, truncated
 *
 * Numbers are big-endian. Another format needs another label in packet_keys_derive().
 *
 * Invariant: packet_verify_and_mark_seen() is true at most once for each packet that the other end
 * has sealed, and for nothing else. Each direction has its own key, so a reflected packet fails,
 * too. Only an authentic packet moves a window. */
#ifndef HOLDFAST_NET_DATAGRAM_PACKET_H
#define HOLDFAST_NET_DATAGRAM_PACKET_H

#include <stddef.h>
#include <stdint.h>

#include "net/tls/tls.h"

enum {
    PACKET_HEAD_BYTES = 26,
    PACKET_PAYLOAD_BYTES_MAX = 400,
    PACKET_MAC_BYTES = 16,
    PACKET_BYTES_MAX = PACKET_HEAD_BYTES + PACKET_PAYLOAD_BYTES_MAX + PACKET_MAC_BYTES,
    PACKET_KEY_BYTES = 32,
    PACKET_PATHS_MAX = 8,
    PACKET_WINDOW = 64, /* Replay window: packets this far behind the newest are refused. */
};

struct packet {
    uint64_t cookie;
    uint32_t from, key_number;
    uint64_t number;
    uint8_t path, kind;
    const uint8_t *payload; /* Points into the caller's buffer. */
    size_t len;
};

/* The key material that two nodes have exchanged over TCP for their UDP packets. The caller sends
 * messages, and the listener answers them. Each contributes one random share. */
enum packet_side { PACKET_CALLER, PACKET_LISTENER };
struct packet_agreement {
    uint8_t shares[2][PACKET_KEY_BYTES]; /* Each side's random bytes, by enum packet_side. */
    uint32_t nodes[2];                   /* Each side's node id, by enum packet_side. */
    uint32_t epoch;
    uint8_t binding[TLS_BINDING_BYTES]; /* The TLS channel binding; zeros without TLS. */
};

/* One node's send and receive keys for UDP packets, and its anti-replay windows. */
struct packet_keys {
    uint8_t seals[PACKET_KEY_BYTES], checks[PACKET_KEY_BYTES];
    struct packet_window {
        uint64_t highest;
        uint64_t seen; /* Bit i: packet number `highest` - i was accepted. */
    } windows[PACKET_PATHS_MAX];
};

/* Derive the UDP packet keys of `side`. Returns false if GnuTLS fails; *ret is then invalid. */
bool packet_keys_derive(const struct packet_agreement *a, enum packet_side side,
                        struct packet_keys *ret);
/* Write `p` with its MAC. Returns the length, or 0 if the cryptographic library fails. */
size_t packet_encode_with_mac(const struct packet_keys *k, const struct packet *p,
                              uint8_t ret[PACKET_BYTES_MAX]);
/* Parse an untrusted UDP packet, to find its key. This does not authenticate the packet. */
bool packet_parse(const uint8_t *bytes, size_t len, struct packet *ret);
/* Return whether a UDP packet is authentic and not a replay; if so, record its sequence number. */
bool packet_verify_and_mark_seen(struct packet_keys *k, const uint8_t *bytes, size_t len);

#endif
