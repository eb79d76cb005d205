/* A fuzz target for whatever the other end of a connection sends. The input's first byte says who
 * hears it and how (enum way), the second in which pieces. The rest is sent over a pair of sockets
 * to a real connection, which must end cleanly once the sender has. */
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "net/client/client.h"
#include "net/msgpack.h"
#include "net/rpc/rpc_private.h"
#include "tests/fuzz/fuzz.h"

enum way {
    TO_SERVER,        /* The first bytes of an accepted connection: frames, or a handshake. */
    TO_DIALLER,       /* The answer to a dialler's handshake. */
    FRAMES_IN_TLS,    /* After a real handshake: frames, encrypted as they should be. */
    RECORDS_IN_TLS,   /* After a real handshake: the bytes as they are. */
    TO_BLOCKING_CALL, /* The answer to a call of net/client/client.h. */
    WAYS
};

enum { SHAKE_TURNS_MAX = 1000, WAIT_MS = 10000, INPUT_BYTES_MAX = 65536 };

static struct tls_key *key;

/* ------------------------------------------------------------ the connection */

static void on_request(struct rpc_conn *c, struct rpc_request *r, const char *method,
                       const struct value *params, void *data)
{
    struct bytes echo = BYTES_INIT;
    struct msgpack_sink m;

    (void)c, (void)data;
    msgpack_sink_init(&m, &echo);
    sink_value(&m.sink, params);
    if (strlen(method) % 2 == 0)
        rpc_reply(r, &echo);
    else
        rpc_reply_error(r, 1, method);
    bytes_release(&echo);
}

static void on_closed(struct rpc_conn *c, uint32_t code, void *data)
{
    bool *is_closed = data;

    (void)c, (void)code;
    MUST(!*is_closed);
    *is_closed = true;
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    unsigned *answers = data;

    MUST(code == 0 ? result != NULL : message != NULL);
    ++*answers;
}

/* ---------------------------------------------------------------- the sender */

struct sender {
    int fd;
    struct tls_session *session; /* NULL: none. */
};

/* Send `wire`, let the connection work, and take what it has answered. */
static void exchange(const struct sender *s, struct bytes *wire)
{
    uint8_t answer[4096];
    ssize_t n;

    if (wire->len > 0)
        send(s->fd, wire->data, wire->len, MSG_NOSIGNAL);
    bytes_clear(wire);
    uv_run(uv_default_loop(), UV_RUN_NOWAIT);
    while ((n = recv(s->fd, answer, sizeof answer, 0)) > 0)
        if (s->session != NULL)
            tls_engine_of_key(key)->feed(s->session, answer, (size_t)n);
}

static void shake(struct sender *s, struct bytes *wire)
{
    enum tls_result result = TLS_MORE;

    s->session = tls_engine_of_key(key)->open(key, TLS_CLIENT);
    for (unsigned turn = 0; result == TLS_MORE && turn < SHAKE_TURNS_MAX; turn++) {
        result = tls_engine_of_key(key)->shake(s->session, wire);
        exchange(s, wire);
    }
    MUST(result == TLS_OK);
}

static void send_to_connection(enum way way, size_t piece, const uint8_t *data, size_t size)
{
    static const struct rpc_handlers handlers = {.request = on_request, .closed = on_closed};
    struct bytes wire = BYTES_INIT;
    struct sender s = {0};
    bool is_closed = false;
    unsigned answers = 0;
    struct rpc_conn *c;
    int pair[2];

    MUST(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    s.fd = pair[0];
    c = rpc_conn_from_fd(uv_default_loop(), pair[1], NULL, &handlers, &is_closed);
    if (way == TO_DIALLER)
        rpc_tls_begin(c, key, NULL);
    else
        rpc_offer_optional_tls(c, key);
    rpc_call(c, "asks", &wire, 0, on_answer, &answers);
    if (way == FRAMES_IN_TLS || way == RECORDS_IN_TLS)
        shake(&s, &wire);
    for (size_t at = 0, len; at < size && !is_closed; at += len) {
        len = size - at < piece ? size - at : piece;
        if (way == FRAMES_IN_TLS)
            tls_engine_of_key(key)->write(s.session, data + at, len, &wire);
        else
            bytes_append(&wire, data + at, len);
        exchange(&s, &wire);
    }
    close(s.fd);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    MUST(is_closed && answers == 1);
    if (s.session != NULL)
        tls_engine_of_key(key)->close(s.session);
    bytes_release(&wire);
}

static void send_to_client(const uint8_t *data, size_t size)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), fd;
    const struct value *result;
    struct address address;
    struct client *client;
    struct arena a = {0};
    const char *text;

    snprintf(name.sun_path, sizeof name.sun_path, "%s/socket", fuzz_folder());
    MUST(bind(listener, (struct sockaddr *)&name, sizeof name) == 0 && listen(listener, 1) == 0);
    MUST(address_parse(arena_printf(&a, "unix:%s", name.sun_path), 1, &address) == 0 &&
         address.is_unix);
    MUST(client_open(&address, WAIT_MS, &client, NULL) == 0);
    fd = accept(listener, NULL, NULL);
    MUST(send(fd, data, size, 0) == (ssize_t)size && shutdown(fd, SHUT_WR) == 0);
    if (client_call(client, "asks", &(struct bytes)BYTES_INIT, WAIT_MS, &a, &result, &text) == 0)
        (void)client_wait_notification(client, WAIT_MS, &a, &text, &result);
    client_close(client);
    close(fd);
    close(listener);
    arena_release(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2 || size > INPUT_BYTES_MAX)
        return 0;
    fuzz_quiet();
    signal(SIGPIPE, SIG_IGN);
    MUST(key != NULL || tls_key_make("A", "fuzz", &key) == 0);
    if (data[0] % WAYS == TO_BLOCKING_CALL)
        send_to_client(data + 2, size - 2);
    else
        send_to_connection((enum way)(data[0] % WAYS), data[1] != 0 ? data[1] : size, data + 2,
                           size - 2);
    return 0;
}
