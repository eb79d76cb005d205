/* Remarks of other nodes about themselves. */
#include "node/peers/self_report.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>

#include "base/value.h"
#include "net/msgpack.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"
#include "tests/unit/node/ring.h"
#include "tests/unit/node/world.h"

TestSuite(self_report, .timeout = 90);

/* A world whose state has the members n1 and n2. */
struct stage {
    struct world w;
    struct self_report *exposure;
    struct peers *peers;
    struct ring ring;
    struct rpc_server *server; /* Plays node 2. */
    char address[32];
    unsigned told; /* How often node 2 got peer.exposed. */
};

static void on_request(struct rpc_conn *c, struct rpc_request *r, const char *method,
                       const struct value *params, void *data)
{
    struct bytes b = BYTES_INIT;
    struct msgpack_sink m;

    (void)c;
    (void)params;
    (void)data;
    cr_assert_str_eq(method, "peer.hello");
    msgpack_sink_init(&m, &b);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "id", 2);
    sink_kv_str(&m.sink, "disk", "disk-2");
    rpc_reply(r, &b);
    bytes_release(&b);
}

static void on_notification(struct rpc_conn *c, const char *method, const struct value *params,
                            void *data)
{
    (void)c;
    (void)params;
    cr_assert_str_eq(method, "peer.exposed");
    ((struct stage *)data)->told++;
}

static void on_closed(struct rpc_conn *c, uint32_t code, void *data)
{
    (void)c;
    (void)code;
    (void)data;
}

static const char *address_of(uint32_t id, void *data)
{
    return id == 2 ? ((struct stage *)data)->address : NULL;
}

static const char *refuse_peer(uint32_t id, const char *disk, void *data)
{
    (void)id;
    (void)disk;
    (void)data;
    return NULL;
}

static void on_connected(uint32_t id, void *data)
{
    self_report_on_connected(((struct stage *)data)->exposure, id);
}

static void open_peers(struct stage *s)
{
    static const struct rpc_handlers handlers = {on_request, on_notification, on_closed};
    struct address a;

    signal(SIGPIPE, SIG_IGN);
    cr_assert_eq(address_parse("127.0.0.1:1", 0, &a), 0);
    a.port = 0;
    cr_assert_eq(rpc_server_open(&s->w.loop, &a, 0, NULL, &handlers, NULL, s, &s->server), 0);
    snprintf(s->address, sizeof s->address, "127.0.0.1:%u", (unsigned)rpc_server_port(s->server));
    ring_setup(&s->ring, 1);
    s->peers = peers_open(&(struct peers_config){.loop = &s->w.loop,
                                                 .keyring = s->ring.k,
                                                 .cluster = "test",
                                                 .disk = "disk-1",
                                                 .address = "127.0.0.1:1",
                                                 .id = 1,
                                                 .epoch = 1,
                                                 .connect_timeout_ms = 5000,
                                                 .address_of = address_of,
                                                 .refuse_peer = refuse_peer,
                                                 .connected = on_connected,
                                                 .data = s});
}

static void on_changed(uint32_t code, const struct reply *reply, void *data)
{
    cr_assert(code == 0 && reply->code == 0, "%u %u", code, reply->code);
    *(bool *)data = true;
}

static void change(struct stage *s, struct command cmd, uint64_t seq)
{
    bool done = false;

    cmd.client = 1;
    cmd.seq = seq;
    world_change(&s->w, &cmd, 60000, on_changed, &done);
    RUN_UNTIL(&s->w, done);
}

static void setup(struct stage *s)
{
    s->told = 0;
    world_setup(&s->w);
    open_peers(s);
    s->exposure = self_report_open(&s->w.loop, s->w.replica, s->peers, 1);
    world_start(&s->w);
    change(
        s,
        (struct command){.kind = COMMAND_CLUSTER_INIT, .name = "test", .cluster.level = LEVEL_MAX},
        1);
    for (uint32_t id = 1; id <= 2; id++)
        change(s,
               (struct command){.kind = COMMAND_NODE_UP,
                                .name = id == 1 ? "n1" : "n2",
                                .node_up = {.node = id,
                                            .address = "x:1",
                                            .disk = id == 1 ? "disk-1" : "disk-2",
                                            .levels.max = LEVEL_MAX}},
               id + 1);
}

static void teardown(struct stage *s)
{
    self_report_close(s->exposure);
    peers_close(s->peers);
    rpc_server_close(s->server);
    world_teardown(&s->w);
    peers_free(s->peers);
    ring_teardown(&s->ring);
    self_report_free(s->exposure);
}

/* Node `id` says that its services would run on. */
static void hear(struct stage *s, uint32_t id, uint64_t incarnation)
{
    struct arena arena = {0};
    struct bytes params = BYTES_INIT;
    const struct value *v;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &params);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "incarnation", incarnation);
    sink_kv_str(&m.sink, "text", "they run on");
    cr_assert_eq(msgpack_read(params.data, params.len, &arena, &v), 0);
    self_report_on_peer_report(s->exposure, id, v);
    arena_release(&arena);
    bytes_release(&params);
}

/* Each node that joins has another id. */
Test(self_report, a_member_is_heard_however_many_come_after_it)
{
    struct stage s;

    setup(&s);
    const struct node *n2 = cluster_node(replica_cluster(s.w.replica), 2);
    hear(&s, 2, n2->incarnation);
    for (uint32_t id = 3; id < 3 + 3 * NODES_MAX; id++) {
        hear(&s, id, 1);
        cr_assert_not_null(get_node_orphan_service_warning(s.exposure, n2), "after node %u", id);
    }
    teardown(&s);
}

/* A new connection may be at the address in memory that the former one had. */
Test(self_report, a_node_is_told_again_over_each_new_connection)
{
    struct stage s;

    setup(&s);
    self_report_set_monitor_warning(s.exposure, "they run on", false);
    RUN_UNTIL(&s.w, s.told == 1);
    self_report_on_connected(s.exposure, 2);
    RUN_UNTIL(&s.w, s.told == 2);
    teardown(&s);
}
