/* GnuTLS never touches a socket, so the event loop and the blocking client share this code. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/tls/private.h"

enum {
    FIRST_BYTE_OF_ALERT = 0x15,
    HANDSHAKE_BYTES_MAX = 32 << 10,
    PLAIN_SPACE_MIN = 256,
};

static const char binding_label[] = "EXPORTER-Channel-Binding"; /* Label defined by RFC 9266. */

struct tls_session {
    gnutls_session_t gnutls;
    struct tls_key *key;
    enum tls_side side;
    struct bytes fed; /* Received bytes; GnuTLS has consumed the first `fed_start`. */
    size_t fed_start;
    size_t gathered_bytes; /* Bytes that GnuTLS has buffered without yielding any plaintext. */
    struct bytes *wire;    /* Output buffer for ciphertext, borrowed during one call. */
    bool heard, foreign, shaken;
    const char *why; /* Static error message; NULL until the session fails. */
    struct tls_chain chain;
    struct tls_peer peer;
    char *subject, *distrust;
};

/* GnuTLS buffers a handshake message of up to 16 MiB before it checks the length, even after the
 * handshake. So limit how much it may read without returning data. */
static ssize_t on_gnutls_read(gnutls_transport_ptr_t data, void *buffer, size_t size)
{
    struct tls_session *s = data;
    size_t len = s->fed.len - s->fed_start;

    if (s->gathered_bytes > HANDSHAKE_BYTES_MAX) {
        s->why = "a handshake message exceeds 32 KiB";
        gnutls_transport_set_errno(s->gnutls, ENOBUFS);
        return -1;
    }
    if (len == 0) {
        gnutls_transport_set_errno(s->gnutls, EAGAIN);
        return -1;
    }
    if (len > size)
        len = size;
    memcpy(buffer, s->fed.data + s->fed_start, len);
    s->fed_start += len;
    s->gathered_bytes += len;
    if (s->fed_start == s->fed.len) {
        bytes_release(&s->fed); /* An idle connection keeps no receive buffer. */
        s->fed_start = 0;
    }
    return (ssize_t)len;
}

static int on_gnutls_poll(gnutls_transport_ptr_t data, unsigned)
{
    const struct tls_session *s = data;

    return s->fed.len > 0;
}

static ssize_t on_gnutls_write(gnutls_transport_ptr_t data, const void *buffer, size_t len)
{
    struct tls_session *s = data;

    bytes_append(s->wire, buffer, len);
    return (ssize_t)len;
}

/* Read the peer's certificates just before GnuTLS checks the peer's signature. The handshake
 * succeeds only if that signature is valid, so `chain` never names a key that was not proved. */
static int on_certificate_verify(gnutls_session_t gnutls, unsigned, unsigned, unsigned incoming,
                                 const gnutls_datum_t *)
{
    struct tls_session *s = gnutls_session_get_ptr(gnutls);

    if (!incoming)
        return 0;
    tls_chain_release(&s->chain);
    s->why = tls_chain_read(&s->chain, gnutls);
    return s->why == NULL ? 0 : GNUTLS_E_CERTIFICATE_ERROR;
}

static struct tls_session *session_open(struct tls_key *k, enum tls_side side)
{
    struct tls_session *s = xcalloc(1, sizeof *s);
    gnutls_datum_t protocol = {(unsigned char *)TLS_PEER_PROTOCOL, sizeof TLS_PEER_PROTOCOL - 1};
    unsigned flags = side == TLS_SERVER
                         ? GNUTLS_SERVER
                         : GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT | GNUTLS_KEY_SHARE_TOP;

    s->key = tls_key_ref(k);
    s->side = side;
    /* These calls fail only when out of memory, which Holdfast treats as fatal (base/memory.h). */
    if (gnutls_init(&s->gnutls, flags | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS) < 0 ||
        gnutls_priority_set(s->gnutls, k->priority) < 0 ||
        gnutls_credentials_set(s->gnutls, GNUTLS_CRD_CERTIFICATE, k->credentials) < 0)
        abort();
    if (side == TLS_SERVER)
        gnutls_certificate_server_set_request(s->gnutls, GNUTLS_CERT_REQUEST);
    if (side == TLS_PEER)
        gnutls_alpn_set_protocols(s->gnutls, &protocol, 1, 0);
    gnutls_session_set_ptr(s->gnutls, s);
    gnutls_handshake_set_timeout(s->gnutls, 0); /* The socket's owner enforces the timeout. */
    gnutls_handshake_set_max_packet_length(s->gnutls, HANDSHAKE_BYTES_MAX);
    gnutls_handshake_set_hook_function(s->gnutls, GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY,
                                       GNUTLS_HOOK_PRE, on_certificate_verify);
    gnutls_transport_set_ptr(s->gnutls, s);
    gnutls_transport_set_pull_function(s->gnutls, on_gnutls_read);
    gnutls_transport_set_pull_timeout_function(s->gnutls, on_gnutls_poll);
    gnutls_transport_set_push_function(s->gnutls, on_gnutls_write);
    return s;
}

static void session_close(struct tls_session *s)
{
    gnutls_deinit(s->gnutls);
    tls_key_unref(s->key);
    tls_chain_release(&s->chain);
    bytes_release(&s->fed);
    free(s->subject);
    free(s->distrust);
    free(s);
}

static void buffer_received_bytes(struct tls_session *s, const void *data, size_t len)
{
    uint8_t first = len > 0 ? *(const uint8_t *)data : 0;

    if (!s->heard && len > 0) {
        s->heard = true;
        s->foreign = first != TLS_FIRST_BYTE && first != FIRST_BYTE_OF_ALERT;
    }
    bytes_append(&s->fed, data, len);
}

static enum tls_result session_fail(struct tls_session *s, int rc)
{
    if (s->why == NULL && rc == GNUTLS_E_FATAL_ALERT_RECEIVED)
        s->why = gnutls_alert_get_name(gnutls_alert_get(s->gnutls));
    if (s->why == NULL)
        s->why = gnutls_strerror(rc);
    return TLS_FAILED;
}

static enum tls_result session_record_peer(struct tls_session *s)
{
    int rc = gnutls_prf_rfc5705(s->gnutls, sizeof binding_label - 1, binding_label, 0, "",
                                sizeof s->peer.binding, (char *)s->peer.binding);

    if (rc < 0)
        return session_fail(s, rc);
    s->peer.key = s->chain.key;
    s->peer.own = s->key->id;
    if (s->key->authority != NULL)
        tls_chain_check(&s->chain, s->key->authority, s->side, &s->subject, &s->distrust);
    s->peer.subject = s->subject;
    s->peer.distrust = s->distrust;
    tls_chain_release(&s->chain);
    s->shaken = true;
    s->gathered_bytes = 0;
    return TLS_OK;
}

static enum tls_result session_handshake(struct tls_session *s, struct bytes *wire)
{
    int rc;

    assert(!s->shaken && s->why == NULL);
    if (s->foreign) {
        s->why = "it does not speak TLS";
        return TLS_FOREIGN;
    }
    s->wire = wire;
    /* GnuTLS also returns GNUTLS_E_AGAIN after a skipped record, so retry while data is left. */
    do
        rc = gnutls_handshake(s->gnutls);
    while (rc == GNUTLS_E_AGAIN && s->fed.len > 0);
    if (rc == GNUTLS_E_AGAIN)
        return TLS_MORE;
    if (rc == 0)
        return session_record_peer(s);
    session_fail(s, rc);
    gnutls_alert_send_appropriate(s->gnutls, rc);
    return TLS_FAILED;
}

static enum tls_result session_read(struct tls_session *s, struct bytes *plain, struct bytes *wire)
{
    assert(s->shaken);
    s->wire = wire;
    while (s->fed.len > 0 || gnutls_record_check_pending(s->gnutls) > 0) {
        uint8_t *space = bytes_reserve(plain, PLAIN_SPACE_MIN);
        ssize_t n = gnutls_record_recv(s->gnutls, space, plain->size - plain->len);

        if (n > 0) {
            plain->len += (size_t)n;
            s->gathered_bytes = 0;
        } else if (n != GNUTLS_E_AGAIN) {
            return n == 0 ? TLS_CLOSED : session_fail(s, (int)n);
        }
    }
    return TLS_OK;
}

static enum tls_result session_write(struct tls_session *s, const void *data, size_t len,
                                     struct bytes *wire)
{
    assert(s->shaken);
    s->wire = wire;
    for (size_t done = 0; done < len;) {
        ssize_t n = gnutls_record_send(s->gnutls, (const uint8_t *)data + done, len - done);

        if (n <= 0)
            return session_fail(s, (int)n);
        done += (size_t)n;
    }
    return TLS_OK;
}

static void send_close_notify(struct tls_session *s, struct bytes *wire)
{
    s->wire = wire;
    gnutls_bye(s->gnutls, GNUTLS_SHUT_WR);
}

static bool session_has_received_bytes(const struct tls_session *s)
{
    return s->heard;
}

static const struct tls_peer *get_session_peer(const struct tls_session *s)
{
    return s->shaken ? &s->peer : NULL;
}

static const char *get_session_error(const struct tls_session *s)
{
    return s->why;
}

const struct tls_engine tls_gnutls_engine = {
    .key_hold = tls_key_ref,
    .key_drop = tls_key_unref,
    .open = session_open,
    .close = session_close,
    .feed = buffer_received_bytes,
    .shake = session_handshake,
    .read = session_read,
    .write = session_write,
    .finish = send_close_notify,
    .has_heard = session_has_received_bytes,
    .peer = get_session_peer,
    .why = get_session_error,
};
