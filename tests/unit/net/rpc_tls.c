#include <criterion/criterion.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/client/client.h"
#include "net/tls/session.h"
#include "tests/unit/net/world.h"

static struct world w;

static void setup(void)
{
    world_setup(&w);
}

static void teardown(void)
{
    world_teardown(&w);
}

TestSuite(rpc_tls, .init = setup, .fini = teardown);

static struct answer call(const char *method, uint64_t n)
{
    struct bytes b = BYTES_INIT;
    struct answer a = {0};

    rpc_call(w.near.conn, method, params_n(&b, n), 0, answer_done, &a);
    bytes_release(&b);
    RUN_UNTIL(&w, a.count > 0);
    return a;
}

static void connect_tls(const struct rpc_limits *limits)
{
    world_serve_tls(&w, limits);
    world_dial(&w, NULL);
    cr_assert_eq(w.dial_code, 0);
    cr_assert_eq(call("echo", 7).n, 7);
}

/* Append params {n: 1, fill: `len` bytes} to `b`. */
static void params_large(struct bytes *b, size_t len)
{
    char *fill = xcalloc(1, len + 1);
    struct msgpack_sink m;

    memset(fill, 'x', len);
    msgpack_sink_init(&m, b);
    sink_map(&m.sink, 2);
    sink_kv_str(&m.sink, "fill", fill);
    sink_kv_uint(&m.sink, "n", 1);
    free(fill);
}

Test(rpc_tls, both_ends_learn_the_other_key_and_one_binding)
{
    const struct tls_peer *near, *far;
    struct tls_peer first;

    connect_tls(NULL);
    near = rpc_conn_tls(w.near.conn);
    far = rpc_conn_tls(w.far.conn);
    cr_assert(key_id_equal(&near->key, tls_key_id(w.far_key)));
    cr_assert(key_id_equal(&near->own, tls_key_id(w.near_key)));
    cr_assert(key_id_equal(&far->key, tls_key_id(w.near_key)));
    cr_assert(far->subject == NULL && far->distrust == NULL);
    cr_assert_arr_eq(near->binding, far->binding, TLS_BINDING_BYTES);
    first = *near;
    rpc_close(w.near.conn);
    RUN_UNTIL(&w, w.far.closed == 1);
    cr_assert_eq(w.far.code, 0);
    world_dial(&w, NULL);
    cr_assert_arr_neq(rpc_conn_tls(w.near.conn)->binding, first.binding, TLS_BINDING_BYTES);
}

Test(rpc_tls, one_port_serves_plain_clients_too)
{
    world_serve_tls(&w, NULL);
    tls_key_unref(w.near_key);
    w.near_key = NULL;
    world_dial(&w, NULL);
    cr_assert_eq(call("echo", 3).n, 3);
    cr_assert_null(rpc_conn_tls(w.far.conn));
}

Test(rpc_tls, a_server_without_a_key_is_recognized)
{
    world_serve_tls(&w, NULL);
    rpc_server_set_key(w.server, NULL);
    world_dial(&w, NULL);
    cr_assert_eq(w.dial_code, ERROR_NOT_SUPPORTED);
    cr_assert_eq(w.near.closed, 0, "a failed dial has no connection");
}

Test(rpc_tls, large_frames_arrive_whole_and_in_order)
{
    struct bytes b = BYTES_INIT;
    struct answer large[3] = {{0}};

    connect_tls(NULL);
    params_large(&b, 3 << 20);
    for (int i = 0; i < 3; i++)
        rpc_call(w.near.conn, "echo", &b, 0, answer_done, &large[i]);
    bytes_release(&b);
    cr_assert_eq(call("echo", 9).n, 9);
    for (int i = 0; i < 3; i++)
        cr_assert(large[i].code == 0 && large[i].n == 1);
    cr_assert_eq(rpc_conn_waiting(w.far.conn), 0);
}

Test(rpc_tls, the_last_answer_is_delivered_before_the_close)
{
    connect_tls(NULL);
    cr_assert_str_eq(call("last", 0).message, "go away");
    RUN_UNTIL(&w, w.near.closed == 1 && w.far.closed == 1);
    cr_assert_eq(w.near.code, 0);
}

Test(rpc_tls, requests_wait_at_the_limit_and_go_on)
{
    struct answer a[3] = {{0}};

    connect_tls(&(struct rpc_limits){.in_flight_max = 1});
    for (int i = 0; i < 3; i++)
        rpc_call(w.near.conn, "hold", NULL, 0, answer_done, &a[i]);
    for (int i = 0; i < 3; i++) {
        RUN_UNTIL(&w, w.far.held_count > 0);
        cr_assert_eq(w.far.held_count, 1);
        rpc_reply(w.far.held[--w.far.held_count], NULL);
    }
    RUN_UNTIL(&w, a[2].count == 1);
}

static void on_detached(uv_stream_t *stream, void *data)
{
    cr_assert_null(stream);
    *(bool *)data = true;
}

Test(rpc_tls, detaching_is_refused)
{
    bool done = false;

    connect_tls(NULL);
    rpc_detach(w.near.conn, on_detached, &done);
    w.near.conn = NULL;
    RUN_UNTIL(&w, done && w.far.closed == 1);
}

Test(rpc_tls, a_broken_handshake_ends_the_connection)
{
    static const char hello[] = "\x16\x03\x01\x00\x08\x01\x00\x00\x04junk";
    int fd;

    world_serve_tls(&w, NULL);
    fd = world_raw(&w);
    raw_send(&w, fd, hello, sizeof hello - 1);
    RUN_UNTIL(&w, w.far.closed == 1);
    cr_assert_eq(w.far.code, ERROR_INVALID_DATA);
    cr_assert_eq(world_logged(&w, "failed the TLS 1.3 handshake"), 1);
    close(fd);
}

Test(rpc_tls, a_huge_hello_is_not_gathered)
{
    /* Full records, of which the first announces a ClientHello of 8 MiB. */
    static const uint8_t record[5 + (16 << 10)] = {0x16, 3, 1, 0x40, 0, 1, 0x80, 0, 0};
    const struct tls_engine *e;
    struct bytes wire = BYTES_INIT;
    struct tls_session *s;

    world_serve_tls(&w, NULL);
    e = tls_engine_of_key(w.near_key);
    s = e->open(w.near_key, TLS_SERVER);
    e->feed(s, record, sizeof record);
    cr_assert_eq(e->shake(s, &wire), TLS_MORE);
    e->feed(s, record, sizeof record);
    e->feed(s, record, sizeof record);
    cr_assert_eq(e->shake(s, &wire), TLS_FAILED);
    cr_assert_not_null(strstr(e->why(s), "32 KiB"));
    bytes_release(&wire);
    e->close(s);
}

/* Shake hands over a raw socket, as a client. */
static struct tls_session *raw_shake(int fd)
{
    const struct tls_engine *e = tls_engine_of_key(w.near_key);
    struct tls_session *s = e->open(w.near_key, TLS_CLIENT);
    struct bytes wire = BYTES_INIT;
    enum tls_result result = TLS_MORE;

    while (result == TLS_MORE) {
        char buffer[4096];
        ssize_t n = recv(fd, buffer, sizeof buffer, MSG_DONTWAIT);

        if (n > 0)
            e->feed(s, buffer, (size_t)n);
        result = e->shake(s, &wire);
        for (size_t i = 0; i < wire.len; i++) { /* The server gets one byte at a time. */
            raw_send(&w, fd, wire.data + i, 1);
            uv_run(&w.loop, UV_RUN_NOWAIT);
        }
        bytes_release(&wire);
        uv_run(&w.loop, UV_RUN_NOWAIT);
    }
    cr_assert_eq(result, TLS_OK);
    return s;
}

Test(rpc_tls, a_changed_byte_is_never_dispatched)
{
    static const char notification[] = "\x93\x02\xa1n\xc0";
    struct bytes wire = BYTES_INIT;
    const struct tls_engine *e;
    struct tls_session *s;
    int fd;

    world_serve_tls(&w, NULL);
    e = tls_engine_of_key(w.near_key);
    fd = world_raw(&w);
    s = raw_shake(fd);
    e->write(s, notification, sizeof notification - 1, &wire);
    raw_send(&w, fd, wire.data, wire.len);
    RUN_UNTIL(&w, w.far.notifications == 1);
    bytes_clear(&wire);
    e->write(s, notification, sizeof notification - 1, &wire);
    wire.data[8] ^= 1;
    raw_send(&w, fd, wire.data, wire.len);
    RUN_UNTIL(&w, w.far.closed == 1);
    cr_assert(w.far.code == ERROR_INVALID_DATA && w.far.notifications == 1);
    bytes_release(&wire);
    e->close(s);
    close(fd);
}

Test(rpc_tls, a_unix_peer_has_its_groups)
{
    const uint32_t *gids;
    char address[64];

    snprintf(address, sizeof address, "unix:%s/s", w.dir);
    world_serve(&w, address, NULL);
    world_dial(&w, NULL);
    RUN_UNTIL(&w, w.far.conn != NULL);
    cr_assert_eq(rpc_conn_gids(w.far.conn, &gids), 1 + (unsigned)getgroups(0, NULL));
    cr_assert_eq(gids[0], getegid());
}

/* What a blocking client in a thread of its own has found. */
struct visit {
    uint32_t open_code, call_code;
    struct key_id server;
    uint64_t n;
};

static void *visit_run(void *data)
{
    struct visit *v = data;
    struct bytes params = BYTES_INIT;
    const struct value *result;
    struct arena a = {0};
    struct client *c;

    v->open_code = client_open_tls(&w.address, w.near_key, 60000, &c, NULL);
    if (v->open_code != 0)
        return NULL;
    v->server = client_get_tls_peer(c)->key;
    params_large(&params, 1 << 20);
    v->call_code = client_call(c, "echo", &params, 60000, &a, &result, NULL);
    if (v->call_code == 0)
        value_get_uint(result, "n", &v->n);
    bytes_release(&params);
    arena_release(&a);
    client_close(c);
    return NULL;
}

static struct visit visit(void)
{
    unsigned closed = w.far.closed;
    struct visit v = {0};
    pthread_t thread;

    cr_assert_eq(pthread_create(&thread, NULL, visit_run, &v), 0);
    RUN_UNTIL(&w, w.far.closed > closed);
    pthread_join(thread, NULL);
    return v;
}

Test(rpc_tls, the_blocking_client_speaks_tls_or_says_that_the_server_does_not)
{
    struct visit v;

    world_serve_tls(&w, NULL);
    v = visit();
    cr_assert(v.open_code == 0 && v.call_code == 0 && v.n == 1);
    cr_assert(key_id_equal(&v.server, tls_key_id(w.far_key)));
    rpc_server_set_key(w.server, NULL);
    cr_assert_eq(visit().open_code, ERROR_NOT_SUPPORTED);
}
