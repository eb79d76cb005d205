#include "clients/cli/setup/client_file.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/key_id.h"
#include "clients/cli/call/call.h"
#include "clients/common/answers.h"
#include "clients/common/web_servers.h"
#include "net/msgpack.h"

enum { ANSWERS_MS = 8000, POLL_MS = 100, REG_BINARY_TYPE = 3 };

static const char ABOUT[] = "client file";

/* What the holdfast-web of a node has answered. */
struct server {
    bool is_running; /* holdfast-web has answered the current query, so it is running. */
    struct address listen;
    struct key_id key;
    bool is_issued;
    const char *name; /* The host name by which Windows can verify the certificate, or "". */
};

struct client_file {
    const char *nodes, *keys; /* The file's lines with node addresses, and with keys. */
    bool has_authority;
    unsigned running; /* How many listed web servers have answered this query. */
};

static int publish_query_to_web_servers(struct cli *cli)
{
    uint64_t question = request_new_client_id();
    const struct value *result;
    struct call call;

    call_init(&call, "registry.write", true);
    struct sink *s = call_value(&call, "steps");
    sink_array(s, 1);
    sink_map(s, 5);
    sink_kv_str(s, "do", "set");
    sink_kv_str(s, "key", WEB_SERVERS_KEY);
    sink_kv_str(s, "value", WEB_SERVERS_QUESTION);
    sink_kv_uint(s, "type", REG_BINARY_TYPE);
    sink_kv_bin(s, "data", &question, sizeof question);
    return cli_call(cli, &call, ABOUT, &cli->arena, &result);
}

/* Read the address and key that the holdfast-web of `node` has published in the registry's
 * `values`; false if none. It counts as running if it has answered any client's newest query. */
static bool read_server_answer(const struct value *values, const struct value *node,
                               struct arena *a, struct server *ret)
{
    const uint8_t *data, *asked, *seen;
    size_t len, asked_len, seen_len;
    const struct value *answer;

    if (!value_get_bin(tree_find_named(values, value_text(node, "name")), "data", &data, &len) ||
        msgpack_read(data, len, a, &answer) != 0 ||
        address_parse(value_text(answer, "listen"), 0, &ret->listen) != 0 ||
        !key_id_parse(value_text(answer, "key"), &ret->key))
        return false;
    ret->is_issued = value_is_true(answer, "issued");
    ret->name = ret->is_issued ? value_text(answer, "name") : "";
    ret->is_running =
        value_get_bin(tree_find_named(values, WEB_SERVERS_QUESTION), "data", &asked, &asked_len) &&
        value_get_bin(answer, "question", &seen, &seen_len) && seen_len == asked_len &&
        memcmp(seen, asked, seen_len) == 0;
    return true;
}

static bool all_servers_answered(const struct value *values, const struct value *nodes,
                                 struct arena *a)
{
    VALUE_EACH (node, nodes) {
        struct server server;

        if (!field_equals(node, "state", "Down") &&
            !(read_server_answer(values, node, a, &server) && server.is_running))
            return false;
    }
    return true;
}

static int await_server_answers(struct cli *cli, const struct value *nodes,
                                struct value *ret_values)
{
    for (uint64_t end_ms = clock_boot_ms() + ANSWERS_MS;; sleep_ms(POLL_MS)) {
        const struct value *key;
        struct call call;

        call_init(&call, "registry.get", false);
        call_str(&call, "key", WEB_SERVERS_KEY);
        int status = cli_call(cli, &call, ABOUT, &cli->arena, &key);
        if (status != CLI_DONE)
            return status;
        *ret_values = tree_array_at(key, "values");
        if (all_servers_answered(ret_values, nodes, &cli->arena) || clock_boot_ms() >= end_ms)
            return CLI_DONE;
    }
}

/* Choose where clients reach `server`. Returns false if it listens only on loopback, unless the
 * whole node does, as in a cluster on one machine. */
static bool choose_web_server_address(const struct server *server, const struct value *node,
                                      struct address *ret)
{
    struct address of_node = {0};
    const char *host = server->listen.host;

    if (address_parse(value_text(node, "client_address"), 0, &of_node) != 0)
        (void)address_parse(value_text(node, "address"), 0, &of_node);
    if (address_is_loopback(&server->listen) && !address_is_loopback(&of_node))
        return false;
    if (server->name[0] != '\0')
        host = server->name;
    else if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0)
        host = of_node.host;
    *ret = (struct address){.port = server->listen.port};
    snprintf(ret->host, sizeof ret->host, "%s", host);
    return true;
}

static void add_unique_line(struct arena *a, const char **lines, const char *word,
                            const char *value)
{
    const char *line = arena_printf(a, "%s = %s\n", word, value);

    if (strstr(*lines, line) == NULL)
        *lines = arena_printf(a, "%s%s", *lines, line);
}

/* Add `node` to the file if possible. Returns a warning about its holdfast-web, or NULL. */
static const char *add_node_lines(struct client_file *f, const struct value *values,
                                  const struct value *node, struct arena *a)
{
    struct address address;
    struct server server;
    char text[300];

    if (!read_server_answer(values, node, a, &server))
        return "does not answer, so the node is left out";
    if (!choose_web_server_address(&server, node, &address))
        return "listens only on loopback, so the node is left out: set `listen` in section [web] "
               "of its holdfast.conf";
    add_unique_line(a, &f->nodes, "node", address_format(&address, text, sizeof text));
    add_unique_line(a, &f->keys, "key", key_id_text(&server.key).text);
    f->has_authority |= server.name[0] != '\0';
    f->running += server.is_running;
    if (!server.is_running)
        return "does not answer, so its last known address and key are used";
    if (server.is_issued && server.name[0] == '\0')
        return "has a certificate for none of its names, so the file works only until the "
               "certificate gets a new key: add its name to `hosts` in section [web]";
    return NULL;
}

int client_file_build(struct cli *cli, const char **ret_text)
{
    struct client_file f = {.nodes = "", .keys = ""};
    const struct value *cluster;
    struct value values;
    int status = cli_read(cli, "cluster.status", NULL, ABOUT, &cluster);

    if (status != CLI_DONE)
        return status;
    const struct value nodes = tree_array_at(cluster, "nodes");
    if ((status = publish_query_to_web_servers(cli)) != CLI_DONE ||
        (status = await_server_answers(cli, &nodes, &values)) != CLI_DONE)
        return status;
    const char *warnings = "";
    VALUE_EACH (node, &nodes) {
        const char *warning = add_node_lines(&f, &values, node, &cli->arena);

        if (warning != NULL)
            warnings = arena_printf(&cli->arena, "%swarning: holdfast-web on %s %s\n", warnings,
                                    value_text(node, "name"), warning);
    }
    /* With --json, standard error must hold nothing but the error report if the command fails. */
    if (f.running > 0 || !cli_has(cli, OPTION_JSON))
        fputs(warnings, cli->io->err);
    if (f.running == 0) {
        cli_report(cli, ABOUT, ERROR_SERVICE_NOT_ACTIVE,
                   "no node runs a holdfast-web that clients can reach, so no token was created",
                   "on each node, set `listen = [::]` in section [web] of holdfast.conf, and run "
                   "`systemctl restart holdfast-web`");
        return CLI_FAILED;
    }
    *ret_text = arena_printf(&cli->arena,
                             "# For ClusAPI.dll. Keep this file secret: it has a token.\n"
                             "cluster = %s\n%s%s%s",
                             value_text(cluster, "name"), f.nodes, f.keys,
                             f.has_authority ? "authority = system\n" : "");
    return CLI_DONE;
}
