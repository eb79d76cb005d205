/* A fuzz target for the parameters of calls. The input is a list of calls, each a map with its
 * `method`. Each is checked by its row of the table. One that changes something is made a command,
 * which goes through the log's encoding and is applied to a small cluster. Afterwards the state
 * must be sound, and its views must not show the secret that it began with. */
#include <string.h>

#include "consensus/consensus_private.h"
#include "net/msgpack.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "tests/fuzz/fuzz.h"

#define PLANTED "0pen-sesame"

enum { CALLS_MAX = 32 };

static void apply(struct cluster *c, const struct command *cmd)
{
    struct reply reply;

    cluster_apply(c, cluster_now_ms(c) + 100, cmd, &reply);
}

static void populate(struct cluster *c)
{
    static const char *const nodes[] = {"A", "B", "C"};
    static char name[] = "Secrets", item[] = "pw=" PLANTED;
    const struct property secret = {
        .name = name, .type = PROPERTY_SZ, .text = item, .text_len = sizeof item - 1};

    apply(c, &(struct command){
                 .kind = COMMAND_CLUSTER_INIT, .name = "fuzz", .cluster.level = LEVEL_MAX});
    for (unsigned i = 0; i < sizeof nodes / sizeof nodes[0]; i++)
        apply(c, &(struct command){.kind = COMMAND_NODE_UP,
                                   .name = nodes[i],
                                   .node_up = {.levels.max = LEVEL_MAX,
                                               .node = i + 1,
                                               .address = "host:1",
                                               .disk = nodes[i]}});
    apply(c, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"});
    apply(c, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                               .name = "r",
                               .settings = {.group = "g",
                                            .type = "Generic Application",
                                            .properties = {&secret, 1}}});
    const struct interface_facts eth0 = {.adapter = "eth0",
                                         .address = {4, 24, {10, 0, 0, 1}},
                                         .has_link = true,
                                         .carries_cluster = true};
    apply(c,
          &(struct command){.kind = COMMAND_NODE_INTERFACES,
                            .node_interfaces = {1, cluster_node(c, 1)->incarnation, {&eth0, 1}}});
    MUST(cluster_resource_by_name(c, "r") != NULL);
}

/* Give `api` a fourth founder, D, that has never been up. */
static void add_absent_founder(struct api *api)
{
    static char name[] = "D", address[] = "host:4";
    static struct raft_server server = {.id = 4, .address = address, .role = RAFT_VOTER};
    static struct consensus consensus = {.raft.configuration = {.servers = &server, .n = 1}};
    static struct config file = {.peers = {{.id = 4, .name = name, .address = address}},
                                 .peer_count = 1};

    api->consensus = &consensus;
    api->config.file = &file;
}

/* Each node must be able to read what one has built: else all of them stop. */
static void apply_from_log(struct cluster *c, const struct command *cmd, struct arena *a)
{
    struct bytes entry = BYTES_INIT;
    const struct value *tree;
    struct msgpack_sink m;
    struct command read;

    msgpack_sink_init(&m, &entry);
    command_write(cmd, &m.sink);
    MUST(msgpack_read(entry.data, entry.len, a, &tree) == 0);
    MUST(command_read(tree, a, &read) == 0);
    apply(c, &read);
    bytes_release(&entry);
}

static void call(struct api *api, const struct value *params)
{
    struct cluster *c = replica_cluster(api->config.replica);
    struct building b = {.api = api, .params = params};
    const struct method *m = NULL;
    struct reply why = {0};
    const char *name;

    if (value_get_str(params, "method", NAME_BYTES_MAX, &name))
        m = method_find(name, false) != NULL ? method_find(name, false) : method_find(name, true);
    if (m == NULL || method_check_params(m, params, "method", b.fault) != 0 || !m->is_command)
        return;
    if (build_command(&b, m, get_call_handlers(m)->build) == 0 &&
        check_command_functional_level(c, &b.cmd, &why) == 0 &&
        build_check_stop_instructions(&b) == 0)
        apply_from_log(c, &b.cmd, &b.arena);
    arena_release(&b.arena);
}

/* Returns whether the views show the planted secret. */
static bool show(struct cluster *c)
{
    const struct view v = {.cluster = c, .self = 1};
    struct bytes shown = BYTES_INIT;
    const struct value *tree;
    struct arena a = {0};
    struct msgpack_sink m;
    bool leaks;

    msgpack_sink_init(&m, &shown);
    sink_array(&m.sink, 5);
    view_nodes(&v, &m.sink);
    view_groups(&v, &m.sink);
    view_resources(&v, NULL, VIEW_ALL, &m.sink);
    view_events(&v, 0, UINT64_MAX, UINT32_MAX, true, &m.sink);
    view_fencing(&v, &m.sink);
    MUST(msgpack_read(shown.data, shown.len, &a, &tree) == 0);
    leaks = memmem(shown.data, shown.len, PLANTED, strlen(PLANTED)) != NULL;
    arena_release(&a);
    bytes_release(&shown);
    return leaks;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct replica_listener nobody;
    static struct api api;
    const struct value *calls;
    struct arena a = {0};

    fuzz_quiet();
    if (msgpack_read(data, size, &a, &calls) == 0 && calls->type == VALUE_ARRAY) {
        api.config.replica = replica_new("A", 1, &nobody);
        struct cluster *c = replica_cluster(api.config.replica);

        add_absent_founder(&api);
        populate(c);
        for (uint32_t i = 0; i < calls->len && i < CALLS_MAX; i++)
            call(&api, &calls->items[i]);
        cluster_check(c);
        /* The fuzzer sees what is compared, and may write the same word into a name. */
        MUST(!show(c) || memmem(data, size, PLANTED, strlen(PLANTED)) != NULL);
        replica_free(api.config.replica);
    }
    arena_release(&a);
    return 0;
}
