/* tunnel_dial(): the one plain call that takes a connection from an RPC server. */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/address.h"
#include "net/message.h"
#include "net/socket.h"
#include "net/tunnel/tunnel.h"

enum { ANSWER_BYTES_MAX = 1024 };

static bool connect_and_send(int fd, const struct addrinfo *to, const char *method,
                             const struct bytes *params)
{
    struct message m;
    struct sink *s = message_begin(&m);

    sink_array(s, 4);
    sink_uint(s, 0); /* Message type: request. */
    sink_uint(s, 1); /* The request id. */
    sink_str(s, method);
    msgpack_sink_encoded(&m.msgpack, params->data, params->len);
    const struct bytes *frame = message_bytes(&m);
    bool is_sent = connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
                   send(fd, frame->data, frame->len, MSG_NOSIGNAL) == (ssize_t)frame->len;

    message_release(&m);
    return is_sent;
}

/* Returns NULL, or why the call has failed. Nothing follows the answer until this end sends more.
 */
static const char *receive_answer(int fd, struct arena *a)
{
    enum msgpack_scan_result scanned = MSGPACK_SCAN_MORE;
    uint8_t received[ANSWER_BYTES_MAX];
    struct msgpack_scan scan = {0};
    const struct value *frame;
    size_t len = 0;

    while (scanned == MSGPACK_SCAN_MORE) {
        ssize_t more = recv(fd, received + len, sizeof received - len, 0);

        if (more <= 0)
            return "it does not answer";
        len += (size_t)more;
        scanned = msgpack_scan(&scan, received, len, sizeof received);
    }
    if (scanned != MSGPACK_SCAN_DONE || msgpack_read(received, scan.position, a, &frame) != 0 ||
        frame->type != VALUE_ARRAY || frame->len != 4)
        return "its answer is invalid";
    if (frame->items[2].type == VALUE_NIL)
        return NULL;
    return arena_strdup(a, value_text_or(&frame->items[2], "message", SIZE_MAX, "it refuses"));
}

int tunnel_dial(const char *address, const char *method, const struct bytes *params,
                uint32_t limit_ms, char error[TUNNEL_ERROR_BYTES])
{
    const struct timeval limit = {limit_ms / 1000, (suseconds_t)(limit_ms % 1000) * 1000};
    struct address parsed;
    struct addrinfo *to =
        address_parse(address, 0, &parsed) == 0 ? socket_literal(parsed.host, parsed.port) : NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *why;

    if (to == NULL) {
        snprintf(error, TUNNEL_ERROR_BYTES, "%s is no IP address with a port", address);
        return -1;
    }
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
        !connect_and_send(fd, to, method, params))
        why = strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
    else
        why = receive_answer(fd, &a);
    if (why != NULL) {
        snprintf(error, TUNNEL_ERROR_BYTES, "%s: %s", address, why);
        if (fd >= 0)
            close(fd);
        fd = -1;
    }
    freeaddrinfo(to);
    return fd;
}
