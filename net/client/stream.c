#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/client/client.h"
#include "net/client/client_private.h"

#define READ_SIZE ((size_t)16 << 10)

static int socket_send(int fd, const struct bytes *data, uint64_t deadline_ms)
{
    size_t sent = 0;

    while (sent < data->len) {
        ssize_t n = send(fd, data->data + sent, data->len - sent, MSG_NOSIGNAL);
        int rc = 0;

        if (n >= 0) {
            sent += (size_t)n;
            continue;
        }
        if (errno == EAGAIN || errno == EWOULDBLOCK)
            rc = client_poll(fd, POLLOUT, deadline_ms);
        else if (errno != EINTR)
            rc = errno;
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* Receive at least one byte. Returns 0 or an errno; ECONNRESET at the end of the stream. */
static int socket_receive(int fd, void *space, size_t size, uint64_t deadline_ms, size_t *ret_len)
{
    for (;;) {
        ssize_t n = recv(fd, space, size, 0);
        int rc = 0;

        if (n > 0) {
            *ret_len = (size_t)n;
            return 0;
        }
        if (n == 0)
            return ECONNRESET;
        if (errno == EAGAIN || errno == EWOULDBLOCK)
            rc = client_poll(fd, POLLIN, deadline_ms);
        else if (errno != EINTR)
            rc = errno;
        if (rc != 0)
            return rc;
    }
}

static int send_ciphertext(struct client_stream *s, uint64_t deadline_ms)
{
    int rc = socket_send(s->fd, &s->wire, deadline_ms);

    bytes_release(&s->wire);
    return rc;
}

static int receive_ciphertext(struct client_stream *s, uint64_t deadline_ms)
{
    __attribute__((uninitialized)) uint8_t buffer[READ_SIZE];
    size_t len = 0;
    int rc = socket_receive(s->fd, buffer, sizeof buffer, deadline_ms, &len);

    if (rc == 0)
        s->engine->feed(s->session, buffer, len);
    return rc;
}

uint32_t client_stream_handshake(struct client_stream *s, struct tls_key *key, const char *peer,
                                 uint64_t deadline_ms, char **ret_why)
{
    enum tls_result result;
    const char *why;
    int rc;

    s->engine = tls_engine_of_key(key);
    s->session = s->engine->open(key, TLS_CLIENT);
    do {
        result = s->engine->shake(s->session, &s->wire);
        rc = send_ciphertext(s, deadline_ms);
        if (rc == 0 && result == TLS_MORE)
            rc = receive_ciphertext(s, deadline_ms);
    } while (rc == 0 && result == TLS_MORE);
    if (rc == 0 && result == TLS_OK)
        return ERROR_SUCCESS;
    /* A server without TLS cannot parse the handshake, and closes the connection. */
    if (result == TLS_FOREIGN || (rc == ECONNRESET && !s->engine->has_heard(s->session))) {
        *ret_why = xasprintf("cannot connect to %s: it does not speak TLS", peer);
        return ERROR_NOT_SUPPORTED;
    }
    why = result == TLS_FAILED ? s->engine->why(s->session) : strerror(rc);
    *ret_why = xasprintf("cannot connect to %s: the TLS handshake failed: %s", peer, why);
    return RPC_S_SERVER_UNAVAILABLE;
}

int client_stream_send(struct client_stream *s, const struct bytes *data, uint64_t deadline_ms)
{
    if (s->session == NULL)
        return socket_send(s->fd, data, deadline_ms);
    if (s->engine->write(s->session, data->data, data->len, &s->wire) != TLS_OK)
        return EPROTO;
    return send_ciphertext(s, deadline_ms);
}

static int receive_decrypted(struct client_stream *s, struct bytes *in, uint64_t deadline_ms)
{
    size_t before = in->len;
    int rc = 0;

    while (rc == 0 && !s->peer_finished) {
        enum tls_result result = s->engine->read(s->session, in, &s->wire);

        if (result == TLS_FAILED)
            return EBADMSG;
        s->peer_finished = result == TLS_CLOSED;
        if (in->len > before)
            return 0;
        if (!s->peer_finished)
            rc = receive_ciphertext(s, deadline_ms);
    }
    return rc != 0 ? rc : ECONNRESET;
}

int client_stream_receive(struct client_stream *s, struct bytes *in, uint64_t deadline_ms)
{
    uint8_t *space;
    size_t len = 0;
    int rc;

    if (s->session != NULL)
        return receive_decrypted(s, in, deadline_ms);
    space = bytes_reserve(in, READ_SIZE);
    rc = socket_receive(s->fd, space, in->size - in->len, deadline_ms, &len);
    in->len += len;
    return rc;
}

void client_stream_close(struct client_stream *s)
{
    /* No close_notify is sent: frames show their own end, and a forked child that closes its copy
     * of the client must not close its parent's connection. */
    if (s->session != NULL)
        s->engine->close(s->session);
    if (s->fd >= 0)
        close(s->fd);
    bytes_release(&s->wire);
}

void client_stream_interrupt(struct client_stream *s)
{
    shutdown(s->fd, SHUT_RDWR);
}

void client_stream_free(struct client_stream *s)
{
    client_stream_close(s);
    free(s);
}

/* ----------------------------------------------------- clients on a socket */

uint32_t client_open_tls(const struct address *address, struct tls_key *key, unsigned timeout_ms,
                         struct client **ret, char **ret_why)
{
    uint64_t deadline_ms = clock_boot_ms() + timeout_ms;
    struct client_stream *s = xcalloc(1, sizeof *s);
    char peer[300];
    char *why = NULL;
    uint32_t code;

    s->fd = -1;
    address_format(address, peer, sizeof peer);
    code = client_connect(address, deadline_ms, &s->fd, &why);
    if (code == ERROR_SUCCESS && key != NULL)
        code = client_stream_handshake(s, key, peer, deadline_ms, &why);
    if (code == ERROR_SUCCESS) {
        *ret = client_new(s, address);
        return ERROR_SUCCESS;
    }
    if (ret_why != NULL)
        *ret_why = why;
    else
        free(why);
    client_stream_free(s);
    return code;
}

uint32_t client_open(const struct address *address, unsigned timeout_ms, struct client **ret,
                     char **ret_why)
{
    return client_open_tls(address, NULL, timeout_ms, ret, ret_why);
}

const struct tls_peer *client_get_tls_peer(const struct client *c)
{
    const struct client_stream *s = client_get_stream(c);

    return s->session != NULL ? s->engine->peer(s->session) : NULL;
}
