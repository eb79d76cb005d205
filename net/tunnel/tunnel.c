#include "net/tunnel/tunnel.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "net/auth/proof.h"
#include "net/socket.h"
#include "net/tls/session.h"

enum {
    PIECE_BYTES = 128 << 10,
    /* The sender takes data that waits in the kernel for delivered, so keep little there. */
    UNSENT_BYTES_MAX = 256 << 10,
    UNACKNOWLEDGED_MS_MAX = 30000,
};

struct queue {
    struct bytes bytes;
    size_t sent; /* This much of `bytes` has been written. */
};

struct tunnel {
    int fd;
    enum tunnel_side side;
    uint64_t until_ms;
    const struct tls_engine *engine;
    struct tls_session *session; /* NULL before tunnel_authenticate(). */
    struct queue wire;           /* Encrypted, for the other end. */
    struct queue plain;          /* Decrypted, from the other end. */
    bool is_over;                /* The other end sends no more, or the connection is broken. */
    char verdict[TUNNEL_ERROR_BYTES];
    uint8_t piece[PIECE_BYTES];
};

struct tunnel *tunnel_new(int fd, enum tunnel_side side, uint64_t until_ms)
{
    struct tunnel *t = xcalloc(1, sizeof *t);

    t->fd = fd;
    t->side = side;
    t->until_ms = until_ms;
    socket_tune_tcp(fd, 0);
    socket_limit_unsent(fd, UNSENT_BYTES_MAX, UNACKNOWLEDGED_MS_MAX);
    return t;
}

void tunnel_set_deadline(struct tunnel *t, uint64_t until_ms)
{
    t->until_ms = until_ms;
}

void tunnel_free(struct tunnel *t)
{
    if (t == NULL)
        return;
    if (t->session != NULL)
        t->engine->close(t->session);
    close(t->fd);
    bytes_release(&t->wire.bytes);
    bytes_release(&t->plain.bytes);
    free(t);
}

/* -------------------------------------------------------------------- sockets */

static bool is_temporary(ssize_t result)
{
    return result < 0 && (errno == EAGAIN || errno == EINTR);
}

static bool queue_is_empty(const struct queue *q)
{
    return q->bytes.len == 0;
}

/* Write what `fd` takes now. If it is broken, drop the rest and return false. */
static bool queue_write(struct queue *q, int fd)
{
    if (queue_is_empty(q))
        return true;
    ssize_t len =
        send(fd, q->bytes.data + q->sent, q->bytes.len - q->sent, MSG_DONTWAIT | MSG_NOSIGNAL);

    if (is_temporary(len))
        return true;
    q->sent = len < 0 ? q->bytes.len : q->sent + (size_t)len;
    if (q->sent == q->bytes.len)
        q->bytes.len = q->sent = 0;
    return len >= 0;
}

/* Wait for one of the events. Returns false at the tunnel's deadline. */
static bool await_events(const struct tunnel *t, struct pollfd *fds, nfds_t count)
{
    for (uint64_t now_ms; (now_ms = clock_boot_ms()) < t->until_ms;) {
        uint64_t wait_ms = t->until_ms - now_ms;

        if (poll(fds, count, wait_ms < INT_MAX ? (int)wait_ms : INT_MAX) > 0)
            return true;
    }
    return false;
}

/* A socket that nothing is wanted of is left out, or its hang-up would end each wait at once. */
static struct pollfd wanted_events(int fd, bool reads, bool writes)
{
    return (struct pollfd){.fd = reads || writes ? fd : -1,
                           .events = (short)((reads ? POLLIN : 0) | (writes ? POLLOUT : 0))};
}

static void decrypt(struct tunnel *t)
{
    t->is_over |= t->engine->read(t->session, &t->plain.bytes, &t->wire.bytes) != TLS_OK;
}

static void receive_from_other_end(struct tunnel *t)
{
    ssize_t len = recv(t->fd, t->piece, sizeof t->piece, MSG_DONTWAIT);

    if (len <= 0) {
        t->is_over |= !is_temporary(len);
        return;
    }
    t->engine->feed(t->session, t->piece, (size_t)len);
    if (t->engine->peer(t->session) != NULL)
        decrypt(t);
}

static bool flush_wire(struct tunnel *t)
{
    while (queue_write(&t->wire, t->fd)) {
        if (queue_is_empty(&t->wire))
            return true;
        if (!await_events(t, &(struct pollfd){.fd = t->fd, .events = POLLOUT}, 1))
            break;
    }
    return false;
}

/* Send what is queued, and wait for more from the other end. Returns false if nothing can come. */
static bool exchange(struct tunnel *t)
{
    if (t->is_over || !flush_wire(t) ||
        !await_events(t, &(struct pollfd){.fd = t->fd, .events = POLLIN}, 1))
        return false;
    receive_from_other_end(t);
    return true;
}

static bool send_exactly(struct tunnel *t, const void *data, size_t len)
{
    return t->engine->write(t->session, data, len, &t->wire.bytes) == TLS_OK && flush_wire(t);
}

static bool receive_exactly(struct tunnel *t, void *ret, size_t len)
{
    while (t->plain.bytes.len < len)
        if (!exchange(t))
            return false;
    memcpy(ret, t->plain.bytes.data, len);
    bytes_consume(&t->plain.bytes, len);
    return true;
}

/* -------------------------------------------------------------------- opening */

static bool shake_hands(struct tunnel *t)
{
    enum tls_result result;

    while ((result = t->engine->shake(t->session, &t->wire.bytes)) == TLS_MORE)
        if (!exchange(t))
            return false;
    if (result != TLS_OK)
        return false;
    decrypt(t);
    return true;
}

/* Get why an exchange has ended early. A slow node must not be reported like an impostor. */
static const char *explain_silence(const struct tunnel *t, const char *otherwise)
{
    return clock_boot_ms() >= t->until_ms ? "the other end has not answered in time" : otherwise;
}

/* Returns NULL, or why the other end is not accepted. */
static const char *exchange_proofs(struct tunnel *t, const struct proof_keys *keys)
{
    const struct tls_peer *peer = t->engine->peer(t->session);
    uint8_t of_answerer[PROOF_MEMBER_BYTES], of_dialler[PROOF_CLIENT_BYTES];
    bool has_arrived, is_proved;

    if (t->side == TUNNEL_ANSWERS) {
        proof_make_for_member(keys->member_key, peer, of_answerer);
        has_arrived = send_exactly(t, of_answerer, sizeof of_answerer) &&
                      receive_exactly(t, of_dialler, sizeof of_dialler);
        is_proved = has_arrived &&
                    proof_verify_client(keys->guest_digest, peer, of_dialler, sizeof of_dialler);
    } else {
        proof_make_for_client(keys, peer, of_dialler);
        has_arrived = send_exactly(t, of_dialler, sizeof of_dialler) &&
                      receive_exactly(t, of_answerer, sizeof of_answerer);
        is_proved = has_arrived && proof_verify_member(keys, peer, of_answerer, sizeof of_answerer);
    }
    if (!has_arrived)
        return explain_silence(t, "the other end has closed the connection");
    return is_proved ? NULL : "the other end has not proved the tunnel's secret";
}

const char *tunnel_authenticate(struct tunnel *t, const uint8_t secret[TUNNEL_SECRET_BYTES])
{
    struct proof_keys keys;
    struct tls_key *key;

    if (proof_derive_keys(secret, TUNNEL_SECRET_BYTES, &keys) != 0 ||
        tls_key_make("tunnel", "holdfast", &key) != 0)
        return "GnuTLS cannot make a key";
    t->engine = tls_engine_of_key(key);
    t->session = t->engine->open(key, t->side == TUNNEL_DIALS ? TLS_CLIENT : TLS_SERVER);
    tls_key_unref(key);
    if (!shake_hands(t))
        return explain_silence(t, "the TLS handshake has failed");
    return exchange_proofs(t, &keys);
}

bool tunnel_send_verdict(struct tunnel *t, const char *refusal)
{
    snprintf(t->verdict, sizeof t->verdict, "%s", refusal != NULL ? refusal : "");
    return send_exactly(t, t->verdict, sizeof t->verdict);
}

const char *tunnel_await_verdict(struct tunnel *t)
{
    if (!receive_exactly(t, t->verdict, sizeof t->verdict))
        return "the other end has not answered";
    t->verdict[sizeof t->verdict - 1] = '\0';
    return t->verdict[0] != '\0' ? t->verdict : NULL;
}

bool tunnel_await_data(struct tunnel *t)
{
    while (queue_is_empty(&t->plain))
        if (!exchange(t))
            return false;
    return true;
}

bool tunnel_await_readable(struct tunnel *t, int fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = t->fd, .events = POLLRDHUP}};

    return await_events(t, fds, 2) && fds[0].revents != 0;
}

/* ------------------------------------------------------------------- relaying */

/* Encrypt what `fd` has now. Returns false once it is closed. */
static bool receive_from_local_socket(struct tunnel *t, int fd)
{
    ssize_t len = recv(fd, t->piece, sizeof t->piece, MSG_DONTWAIT);

    if (len > 0)
        t->is_over |= t->engine->write(t->session, t->piece, (size_t)len, &t->wire.bytes) != TLS_OK;
    else if (!is_temporary(len))
        t->engine->finish(t->session, &t->wire.bytes);
    return len > 0 || is_temporary(len);
}

/* A socket is read only when its last piece has been passed on, so memory is bounded, and neither
 * direction waits for the other. The end whose socket was closed leaves last: if it closed the
 * connection with unread data, the reset would discard what it has sent. */
void tunnel_relay(struct tunnel *t, int fd)
{
    bool is_open = true;

    while (!t->is_over || !queue_is_empty(&t->plain)) {
        bool reads_tunnel = !t->is_over && queue_is_empty(&t->plain);
        bool reads_local = !t->is_over && is_open && queue_is_empty(&t->wire);
        struct pollfd fds[] = {wanted_events(t->fd, reads_tunnel, !queue_is_empty(&t->wire)),
                               wanted_events(fd, reads_local, !queue_is_empty(&t->plain))};

        if (!await_events(t, fds, 2))
            return;
        if (reads_tunnel && fds[0].revents != 0)
            receive_from_other_end(t);
        if (reads_local && !t->is_over && fds[1].revents != 0)
            is_open = receive_from_local_socket(t, fd);
        /* A socket that cannot be written shows that it is closed when it is read. */
        queue_write(&t->wire, t->fd);
        queue_write(&t->plain, fd);
    }
}
