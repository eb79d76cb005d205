#include "net/rpc/gate.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "tests/unit/net/world.h"

enum { CALLERS_MAX = 80, LONG_MS = 600000 };

/* A raw socket, and how the server ranks it. */
struct caller {
    int fd;
    enum rpc_rank rank;
    const char *share;
    struct rpc_conn *conn; /* The server's end; NULL once it is closed. */
    bool crowded;
    const char *dropped;
    unsigned served, served_at; /* Requests; and `served` of all, at its last one. */
};

static struct world w;
static struct rpc_gate *gate;
static struct rpc_gate_limits limits;
static struct caller callers[CALLERS_MAX];
static unsigned caller_count, accepted, served, deferred_done, reliefs;

static void spin(uint64_t us)
{
    for (uint64_t end = uv_hrtime() + us * 1000; uv_hrtime() < end;)
        continue;
}

static void reply_large(struct rpc_request *r, size_t len)
{
    struct bytes b = BYTES_INIT;
    struct msgpack_sink m;
    void *fill = xcalloc(1, len);

    msgpack_sink_init(&m, &b);
    sink_bin(&m.sink, fill, len);
    rpc_reply(r, &b);
    bytes_release(&b);
    free(fill);
}

/* The methods: `work` takes n microseconds, `large` is answered with n bytes, `hold` is kept. */
static void on_request(struct rpc_conn *c, struct rpc_request *r, const char *method,
                       const struct value *params, void *data)
{
    struct caller *caller = rpc_conn_user(c);
    uint64_t n = 0;

    (void)data;
    value_get_uint(params, "n", &n);
    caller->served++;
    caller->served_at = ++served;
    if (strcmp(method, "hold") == 0) {
        cr_assert_lt(w.far.held_count, (unsigned)HELD_MAX);
        w.far.held[w.far.held_count++] = r;
    } else if (strcmp(method, "large") == 0) {
        reply_large(r, n);
    } else {
        spin(n);
        rpc_reply(r, NULL);
    }
}

static void on_closed(struct rpc_conn *c, uint32_t code, void *data)
{
    (void)code;
    (void)data;
    ((struct caller *)rpc_conn_user(c))->conn = NULL;
}

static void on_accepted(struct rpc_conn *c, void *data)
{
    (void)data;
    callers[accepted].conn = c;
    rpc_conn_set_user(c, &callers[accepted++]);
}

static void judge(struct rpc_conn *c, void *data)
{
    struct caller *caller = rpc_conn_user(c);

    (void)data;
    caller->crowded = !rpc_set_connection_class(c, caller->rank, caller->share);
}

static void dropped(struct rpc_conn *c, const char *topic, const char *reason, void *data)
{
    (void)data;
    cr_assert_str_not_empty(reason);
    ((struct caller *)rpc_conn_user(c))->dropped = topic;
}

static void relieved(void *data)
{
    (void)data;
    reliefs++;
}

static void setup(void)
{
    world_setup(&w);
    limits = (struct rpc_gate_limits){
        .connections_max = 1000,
        .share_requests_max = 1000,
        .share_request_bytes_max = 4 << 20,
        .share_unread_bytes_max = 1 << 20,
        .share_bytes_max = 64 << 20,
        .clients_bytes_max = 64 << 20,
        .unauthorized_bytes_max = 64 << 20,
        .unauthorized_frame_bytes_max = 1000,
        .message_ms = LONG_MS,
        .unauthorized_ms = LONG_MS,
        .unread_ms = LONG_MS,
        .idle_ms = LONG_MS,
    };
}

/* Open the server with `limits` as they are now. */
static void serve(void)
{
    static const struct rpc_handlers handlers = {.request = on_request, .closed = on_closed};
    static const char *const peer_methods[] = {"hello", NULL};
    struct address a = {.host = "127.0.0.1"};

    gate = rpc_gate_open(&(struct rpc_gate_config){.loop = &w.loop,
                                                   .limits = limits,
                                                   .peer_methods = peer_methods,
                                                   .judge = judge,
                                                   .dropped = dropped,
                                                   .relieved = relieved});
    cr_assert_eq(rpc_server_open(&w.loop, &a, 0, NULL, &handlers, on_accepted, NULL, &w.server), 0);
    rpc_server_set_gate(w.server, gate);
}

static void teardown(void)
{
    rpc_server_close(w.server);
    w.server = NULL;
    rpc_gate_close(gate);
    for (unsigned i = 0; i < caller_count; i++)
        close(callers[i].fd);
    world_teardown(&w);
}

TestSuite(rpc_gate, .init = setup, .fini = teardown);

static struct caller *enter(enum rpc_rank rank, const char *share)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(rpc_server_port(w.server)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct caller *c = &callers[caller_count++];

    *c = (struct caller){.fd = socket(AF_INET, SOCK_STREAM, 0), .rank = rank, .share = share};
    cr_assert_eq(connect(c->fd, (struct sockaddr *)&to, sizeof to), 0);
    RUN_UNTIL(&w, accepted == caller_count);
    return c;
}

/* Send `count` requests with {n, fill: `fill_len` bytes}. They must fit into the socket. */
static void ask_filled(struct caller *c, const char *method, uint64_t n, unsigned count,
                       size_t fill_len)
{
    struct bytes b = BYTES_INIT;
    struct msgpack_sink m;
    void *fill = xcalloc(1, fill_len + 1);

    msgpack_sink_init(&m, &b);
    for (unsigned i = 0; i < count; i++) {
        sink_array(&m.sink, 4);
        sink_uint(&m.sink, 0);
        sink_uint(&m.sink, i);
        sink_str(&m.sink, method);
        sink_map(&m.sink, 2);
        sink_kv_uint(&m.sink, "n", n);
        sink_str(&m.sink, "fill");
        sink_bin(&m.sink, fill, fill_len);
    }
    cr_assert_eq(send(c->fd, b.data, b.len, 0), (ssize_t)b.len);
    bytes_release(&b);
    free(fill);
}

static void ask(struct caller *c, const char *method, uint64_t n, unsigned count)
{
    ask_filled(c, method, n, count, 0);
}

/* Make one call, so that the caller has its rank. */
static struct caller *known(enum rpc_rank rank, const char *share)
{
    struct caller *c = enter(rank, share);

    ask(c, "work", 0, 1);
    RUN_UNTIL(&w, c->served == 1);
    return c;
}

/* Run the loop for some turns, in which the server reads whatever it is willing to. */
static void settle(void)
{
    for (int i = 0; i < 50; i++)
        uv_run(&w.loop, UV_RUN_NOWAIT);
}

static void answer_one(void)
{
    rpc_reply(w.far.held[--w.far.held_count], NULL);
}

/* -------------------------------------------------------------------- time */

Test(rpc_gate, a_peer_waits_for_one_turn_however_much_clients_ask)
{
    struct caller *peer, *client;
    unsigned before;

    serve();
    peer = known(RPC_RANK_PEER, NULL);
    client = known(RPC_RANK_CLIENT, "a");
    ask(client, "work", 1000, 300);
    RUN_UNTIL(&w, client->served > 1);
    before = served;
    ask(peer, "work", 0, 1);
    RUN_UNTIL(&w, peer->served == 2);
    cr_assert_lt(client->served, 100);
    cr_assert_leq(peer->served_at - before, 2 * RPC_GATE_TURN_US / 1000 + 2);
}

Test(rpc_gate, identities_get_equal_time_whatever_their_connections_and_calls)
{
    struct caller *heavy[20], *light;
    unsigned heavy_calls = 0;

    serve();
    for (int i = 0; i < 20; i++)
        heavy[i] = known(RPC_RANK_CLIENT, "heavy");
    light = known(RPC_RANK_CLIENT, "light");
    for (int i = 0; i < 20; i++)
        ask(heavy[i], "work", 2000, 100);
    ask(light, "work", 100, 200);
    RUN_UNTIL(&w, light->served == 201);
    for (int i = 0; i < 20; i++)
        heavy_calls += heavy[i]->served - 1;
    /* 10 on a quiet machine. Turns by connection would give 2000, and turns by call 200. */
    cr_assert_lt(heavy_calls, 150);
}

Test(rpc_gate, a_crowd_rests_while_a_modest_client_is_busy_but_does_not_starve)
{
    enum { CROWD = 70, CALLS = 1000 };
    struct caller *crowd[CROWD], *modest;
    unsigned disturbed = 0;

    serve();
    for (int i = 0; i < CROWD; i++)
        crowd[i] = known(RPC_RANK_CLIENT, "crowd");
    modest = known(RPC_RANK_CLIENT, "modest");
    for (int i = 0; i < CROWD; i++)
        ask(crowd[i], "work", 200, 200);
    for (unsigned call = 1; call <= CALLS; call++) {
        unsigned before = served;

        ask(modest, "work", 100, 1);
        RUN_UNTIL(&w, modest->served == call + 1);
        disturbed += served > before + 1;
    }
    cr_assert_lt(disturbed, CALLS / 2);
    cr_assert_gt(disturbed, 0);
}

Test(rpc_gate, strangers_get_a_quarter_of_an_idle_loop)
{
    uint64_t begin_ns;
    struct caller *c;

    serve();
    c = enter(RPC_RANK_UNAUTHORIZED, NULL);
    begin_ns = uv_hrtime();
    ask(c, "work", 1000, 40);
    RUN_UNTIL(&w, c->served == 40);
    cr_assert_gt(uv_hrtime() - begin_ns, 100000000, "10 ms are free; the others take fourfold");
}

Test(rpc_gate, a_peer_that_reconnects_overtakes_a_crowd_of_its_own_host)
{
    struct caller *crowd[60], *peer;

    serve();
    for (int i = 0; i < 60; i++)
        crowd[i] = enter(RPC_RANK_UNAUTHORIZED, NULL);
    peer = enter(RPC_RANK_PEER, NULL);
    for (int i = 0; i < 60; i++)
        ask(crowd[i], "work", 1000, 1);
    ask(peer, "hello", 0, 1);
    RUN_UNTIL(&w, peer->served == 1);
    cr_assert_lt(peer->served_at, 10);
}

static void on_deferred(void *request)
{
    spin(1000);
    deferred_done++;
    rpc_reply(request, NULL);
}

Test(rpc_gate, deferred_answers_are_spread_over_turns_and_survive_a_close)
{
    struct caller *c;

    serve();
    c = known(RPC_RANK_CLIENT, "a");
    ask(c, "hold", 0, 50);
    RUN_UNTIL(&w, w.far.held_count == 50);
    for (; w.far.held_count > 0; w.far.held_count--)
        rpc_defer_work_within_quota(w.far.held[w.far.held_count - 1], on_deferred,
                                    w.far.held[w.far.held_count - 1]);
    world_step(&w);
    cr_assert(deferred_done > 0 && deferred_done <= 2 * RPC_GATE_TURN_US / 1000 + 2);
    rpc_close(c->conn);
    RUN_UNTIL(&w, c->conn == NULL);
    cr_assert_eq(deferred_done, 50);
}

/* -------------------------------------------------------------------- room */

Test(rpc_gate, room_is_kept_for_other_identities_the_administrator_and_peers)
{
    limits.connections_max = 8;
    serve();
    for (int i = 0; i < 4; i++)
        cr_assert_not(known(RPC_RANK_CLIENT, "a")->crowded);
    cr_assert(known(RPC_RANK_CLIENT, "a")->crowded);
    for (int i = 0; i < 2; i++)
        cr_assert_not(known(RPC_RANK_CLIENT, "b")->crowded);
    cr_assert(known(RPC_RANK_CLIENT, "c")->crowded);
    cr_assert_not(known(RPC_RANK_LOCAL, "root")->crowded);
    for (int i = 0; i < 10; i++)
        known(RPC_RANK_PEER, NULL);
    for (unsigned i = 0; i < caller_count; i++)
        cr_assert_eq(callers[i].dropped != NULL, callers[i].crowded, "caller %u", i);
}

Test(rpc_gate, a_silent_crowd_displaces_only_itself)
{
    struct caller *talker;

    limits.connections_max = 8;
    serve();
    talker = known(RPC_RANK_UNAUTHORIZED, NULL);
    for (int i = 0; i < 20; i++)
        enter(RPC_RANK_UNAUTHORIZED, NULL);
    cr_assert_null(talker->dropped);
    for (unsigned i = 1; i < caller_count; i++)
        cr_assert_eq(callers[i].dropped != NULL, i <= 13, "caller %u", i);
}

/* ---------------------------------------------------- requests and buffers */

Test(rpc_gate, only_callers_with_rights_may_send_large_frames)
{
    struct caller *stranger, *client;

    serve();
    stranger = enter(RPC_RANK_UNAUTHORIZED, NULL);
    client = enter(RPC_RANK_CLIENT, "a");
    ask_filled(stranger, "work", 0, 1, 1000);
    ask_filled(client, "work", 0, 1, 30000);
    RUN_UNTIL(&w, stranger->conn == NULL && client->served == 1);
    cr_assert_eq(stranger->served, 0);
}

Test(rpc_gate, an_identity_at_its_limit_of_requests_waits_and_others_do_not)
{
    struct caller *first, *second, *other;

    limits.share_requests_max = 5;
    serve();
    first = known(RPC_RANK_CLIENT, "a");
    second = known(RPC_RANK_CLIENT, "a");
    other = known(RPC_RANK_CLIENT, "b");
    ask(first, "hold", 0, 10);
    RUN_UNTIL(&w, w.far.held_count == 5);
    ask(second, "hold", 0, 10);
    ask(other, "hold", 0, 3);
    RUN_UNTIL(&w, w.far.held_count >= 9);
    settle();
    cr_assert(first->served == 1 + 5 && second->served == 1 + 1 && other->served == 1 + 3);
    while (first->served < 11 || second->served < 11) {
        RUN_UNTIL(&w, w.far.held_count > 0);
        answer_one();
    }
}

Test(rpc_gate, requests_that_a_closed_connection_has_left_still_count)
{
    struct caller *first, *second;

    limits.share_requests_max = 5;
    serve();
    first = known(RPC_RANK_CLIENT, "a");
    ask(first, "hold", 0, 5);
    RUN_UNTIL(&w, w.far.held_count == 5);
    rpc_close(first->conn);
    second = known(RPC_RANK_CLIENT, "a");
    ask(second, "hold", 0, 5);
    RUN_UNTIL(&w, second->served > 1);
    settle();
    cr_assert_eq(second->served, 2);
}

Test(rpc_gate, a_large_request_waits_for_those_of_other_connections)
{
    struct caller *first, *second, *small;

    limits.share_request_bytes_max = 10000;
    serve();
    first = known(RPC_RANK_CLIENT, "a");
    second = known(RPC_RANK_CLIENT, "a");
    small = known(RPC_RANK_CLIENT, "a");
    ask_filled(first, "hold", 0, 1, 10000);
    RUN_UNTIL(&w, first->served == 2);
    ask_filled(second, "work", 0, 1, 10000);
    ask(small, "work", 0, 1);
    RUN_UNTIL(&w, small->served == 2);
    settle();
    cr_assert_eq(second->served, 1);
    answer_one();
    RUN_UNTIL(&w, second->served == 2);
}

Test(rpc_gate, a_client_that_does_not_read_is_paused_and_goes_on_when_it_reads)
{
    static char buffer[1 << 16];
    struct caller *c;

    serve();
    c = known(RPC_RANK_CLIENT, "a");
    ask(c, "large", 100000, 300);
    RUN_UNTIL(&w, rpc_conn_waiting(c->conn) >= 1000000);
    for (int i = 0; i < 10; i++)
        settle();
    cr_assert_lt(c->served, 150);
    while (c->served < 301) {
        cr_assert(recv(c->fd, buffer, sizeof buffer, MSG_DONTWAIT) > 0 || errno == EAGAIN);
        uv_run(&w.loop, UV_RUN_NOWAIT);
    }
    cr_assert_null(c->dropped);
}

Test(rpc_gate, the_connection_that_holds_most_memory_is_closed)
{
    struct caller *small, *large;

    limits.clients_bytes_max = 8 << 20;
    serve();
    large = known(RPC_RANK_CLIENT, "a");
    small = known(RPC_RANK_CLIENT, "b");
    ask(large, "large", 6 << 20, 1);
    RUN_UNTIL(&w, large->served == 2);
    ask(small, "large", 3 << 20, 1);
    RUN_UNTIL(&w, large->conn == NULL);
    cr_assert_str_eq(large->dropped, "memory");
    cr_assert_null(small->dropped);
}

Test(rpc_gate, memory_is_given_back_again_when_the_rest_of_a_flood_has_gone)
{
    struct caller *most, *rest;

    serve();
    most = known(RPC_RANK_CLIENT, "a");
    rest = known(RPC_RANK_CLIENT, "b");
    ask(most, "large", 24 << 20, 1);
    RUN_UNTIL(&w, most->served == 2);
    /* The kernel takes the first answers. Stop well below what is released by itself. */
    while (rpc_conn_waiting(rest->conn) < 512 << 10) {
        unsigned before = rest->served;

        ask(rest, "large", 128 << 10, 1);
        RUN_UNTIL(&w, rest->served > before);
    }
    close(most->fd);
    most->fd = -1;
    RUN_UNTIL(&w, reliefs == 1);
    close(rest->fd);
    rest->fd = -1;
    RUN_UNTIL(&w, reliefs == 2);
}

Test(rpc_gate, memory_is_given_back_after_many_connections_that_followed_one_another)
{
    serve();
    for (unsigned i = 0; i < 300; i++) {
        struct caller *c = known(RPC_RANK_CLIENT, "a");

        close(c->fd);
        RUN_UNTIL(&w, c->conn == NULL);
        caller_count = accepted = 0;
    }
    RUN_UNTIL(&w, reliefs > 0);
}

/* ------------------------------------------------------------------- times */

Test(rpc_gate, each_kind_of_waiting_ends_with_its_reason)
{
    struct caller *silent, *half, *stranger, *deaf, *idle, *follower, *waiting, *peer;

    limits.message_ms = limits.unauthorized_ms = limits.unread_ms = 200;
    limits.idle_ms = 600;
    serve();
    follower = known(RPC_RANK_CLIENT, "a");
    cr_assert(rpc_gate_add_subscriber(follower->conn, 1));
    waiting = known(RPC_RANK_CLIENT, "a");
    cr_assert_not(rpc_gate_add_subscriber(waiting->conn, 1));
    ask(waiting, "hold", 0, 1);
    peer = known(RPC_RANK_PEER, NULL);
    half = known(RPC_RANK_CLIENT, "a");
    cr_assert_eq(send(half->fd, "\x94\0", 2, 0), 2);
    deaf = known(RPC_RANK_CLIENT, "a");
    ask(deaf, "large", 16 << 20, 1);
    silent = enter(RPC_RANK_CLIENT, "a");
    stranger = known(RPC_RANK_UNAUTHORIZED, NULL);
    idle = known(RPC_RANK_CLIENT, "a");
    RUN_UNTIL(&w, !silent->conn && !half->conn && !stranger->conn && !deaf->conn && !idle->conn);
    cr_assert_str_eq(silent->dropped, "silence");
    cr_assert_str_eq(half->dropped, "silence");
    cr_assert_str_eq(stranger->dropped, "no rights");
    cr_assert_str_eq(deaf->dropped, "slow reader");
    cr_assert_str_eq(idle->dropped, "idle");
    cr_assert(follower->conn != NULL && waiting->conn != NULL && peer->conn != NULL);
}
