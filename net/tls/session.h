/* One end of a TLS connection, without its socket: bytes of the wire go in and come out. Private to
 * net/. A session belongs to one thread at a time.
 *
 * The functions are called through pointers in the TLS key. So a program that never makes a key,
 * such as the monitor, uses rpc.h without linking GnuTLS, and its processes start 5 ms sooner. */
#ifndef HOLDFAST_NET_TLS_SESSION_H
#define HOLDFAST_NET_TLS_SESSION_H

#include "net/tls/tls.h"

/* The first byte of a TLS connection. No frame of MessagePack-RPC begins with it. */
enum { TLS_FIRST_BYTE = 0x16 };

struct tls_session;

/* TLS_PEER is a client that names TLS_PEER_PROTOCOL in its first bytes (ALPN). That proves nothing.
 * It only lets a busy server take the handshake sooner (net/rpc/gate.h). */
enum tls_side { TLS_CLIENT, TLS_PEER, TLS_SERVER };
#define TLS_PEER_PROTOCOL "holdfast-peer"

enum tls_result {
    TLS_OK,
    TLS_MORE,    /* The handshake needs more of the peer's bytes. */
    TLS_CLOSED,  /* The peer has sent close_notify. */
    TLS_FOREIGN, /* The peer's first byte is not TLS. */
    TLS_FAILED,  /* See why(). The session can only be freed. */
};

/* Each function with a parameter `wire` appends to it what must be sent to the peer. */
struct tls_engine {
    struct tls_key *(*key_hold)(struct tls_key *k);
    void (*key_drop)(struct tls_key *k);

    /* Create a TLS session, which takes a reference to the key `k`. */
    struct tls_session *(*open)(struct tls_key *k, enum tls_side side);
    void (*close)(struct tls_session *s);
    /* Buffer bytes received from the peer, for shake() or read(). */
    void (*feed)(struct tls_session *s, const void *data, size_t len);
    /* Continue the handshake. One call may compute for a millisecond. */
    enum tls_result (*shake)(struct tls_session *s, struct bytes *wire);
    /* After the handshake: decrypt all that was fed, and append it to `plain`. */
    enum tls_result (*read)(struct tls_session *s, struct bytes *plain, struct bytes *wire);
    enum tls_result (*write)(struct tls_session *s, const void *data, size_t len,
                             struct bytes *wire);
    /* Notify the peer that this side sends no more. */
    void (*finish)(struct tls_session *s, struct bytes *wire);

    bool (*has_heard)(const struct tls_session *s);
    /* Get the peer's authenticated identity; NULL until the TLS handshake completes. */
    const struct tls_peer *(*peer)(const struct tls_session *s);
    const char *(*why)(const struct tls_session *s);
};

static inline const struct tls_engine *tls_engine_of_key(const struct tls_key *k)
{
    return *(const struct tls_engine *const *)k; /* `engine` is the first member of tls_key. */
}

#endif
