#include "node/calls/report/job.h"

#include <stdlib.h>

#include "api/report.h"
#include "api/witness.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/nodes/tiebreaker.h"
#include "net/msgpack.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/services/redact.h"
#include "resources/os/subprocess.h"

enum {
    PIECE_BYTES = 64 << 10,
    YIELD_MS = 10000, /* Another caller may replace a report that is unread for this long. */
    LIST_BYTES_MAX = REGISTRY_BYTES_MAX, /* Size limit of each list sent to the collector. */
};

struct report_job {
    struct api *api;
    uint64_t id, asked_ms;
    struct subprocess *collector; /* The collector process; NULL: it has exited. */
    struct bytes input, output;
    uv_timer_t expiry;
    bool is_abandoned;
};

struct list {
    struct msgpack_sink *to;
    size_t begin; /* Offset of the array's first item. */
};

static struct list begin_msgpack_array(struct msgpack_sink *to, const char *key)
{
    sink_kv_array_begin(&to->sink, key);
    return (struct list){to, to->out->len};
}

static bool list_has_space(const struct list *l)
{
    return l->to->out->len - l->begin < LIST_BYTES_MAX;
}

static bool append_secret_value(const struct secret_place *place, void *data)
{
    struct list *l = data;

    sink_str(&l->to->sink, place->value);
    return list_has_space(l);
}

/* List all registry values below `key`, to be masked as possible secrets. Skip the subtree `own`:
 * Holdfast's data about alerts and the witness needs no masking. */
static bool append_registry_values(struct list *l, const struct registry_key *key,
                                   const struct registry_key *own)
{
    if (key == own)
        return true;
    for (unsigned i = 0; i < key->value_count && list_has_space(l); i++)
        sink_bin(&l->to->sink, key->values[i]->data, key->values[i]->len);
    for (unsigned i = 0; i < key->subkey_count; i++)
        append_registry_values(l, key->subkeys[i], own);
    return list_has_space(l);
}

static void write_collector_input(const struct request *r, struct bytes *out)
{
    static const char *const passed[] = {"since_ms", "until_ms", "definition", "with_arguments",
                                         "with_output"};
    const struct cluster *c = replica_cluster(r->api->config.replica);
    const struct config *file = r->api->config.file;
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    sink_map_begin(&m.sink);
    for (size_t i = 0; i < COUNT(passed); i++) {
        const struct value *v = value_get(r->params, passed[i]);

        sink_str(&m.sink, passed[i]);
        sink_value(&m.sink, v != NULL ? v : &(struct value){0});
    }
    sink_kv_str(&m.sink, "data", file->data_dir);
    sink_kv_str(&m.sink, "log", file->log);
    sink_kv_str(&m.sink, "socket", file->socket);
    struct list secrets = begin_msgpack_array(&m, "secrets");
    bool has_secrets = secrets_visit(c, append_secret_value, &secrets);
    sink_end(&m.sink);
    if (cluster_tiebreaker(c) != NULL)
        sink_kv_str(&m.sink, "bucket_key", cluster_tiebreaker(c)->key);
    struct list registry = begin_msgpack_array(&m, "registry");
    bool has_registry = append_registry_values(&registry, cluster_registry_key(c, ""),
                                               cluster_registry_key(c, "Holdfast"));
    sink_end(&m.sink);
    sink_kv_bool(&m.sink, "knows_secrets",
                 has_secrets && has_registry && consensus_has_applied(r->api->consensus));
    sink_end(&m.sink);
}

static void free_report_job_after_close(uv_handle_t *handle)
{
    struct report_job *j = handle->data;

    bytes_release(&j->output);
    free(j);
}

void report_job_close(struct api *a)
{
    struct report_job *j = a->report;

    if (j == NULL)
        return;
    j->is_abandoned = true;
    if (j->collector != NULL) {
        subprocess_kill(j->collector);
        return;
    }
    a->report = NULL;
    uv_close((uv_handle_t *)&j->expiry, free_report_job_after_close);
}

static void on_report_job_expired(uv_timer_t *timer)
{
    const struct report_job *j = timer->data;

    report_job_close(j->api);
}

/* Ignore the collector's exit status: the output itself shows whether it is complete. */
static void on_collector_exited(int, void *data)
{
    struct report_job *j = data;

    j->collector = NULL;
    bytes_release(&j->input);
    if (j->is_abandoned)
        report_job_close(j->api);
}

static struct report_job *start_report_collector(const struct request *r)
{
    struct report_job *j = xcalloc(1, sizeof *j);
    char *args[] = {"/proc/self/exe", "--report", "--config", r->api->config.file->path, NULL};
    const struct subprocess_plan plan = {.args = args,
                                         .input = &j->input,
                                         .timeout_ms = REPORT_COLLECT_MS,
                                         .output = &j->output,
                                         .output_bytes_max = REPORT_PART_BYTES_MAX,
                                         .done = on_collector_exited,
                                         .data = j};

    j->api = r->api;
    j->id = value_number(r->params, "id");
    uv_timer_init(r->api->config.loop, &j->expiry);
    j->expiry.data = j;
    write_collector_input(r, &j->input);
    /* If the start fails, on_collector_exited() is still called. */
    (void)subprocess_start(r->api->config.loop, &plan, &j->collector);
    return j;
}

/* List the nodes to collect a report from, except the disk witness, which has no machine. After a
 * start without quorum the cluster state may be empty, so add the configuration file's peers. */
static void write_nodes(const struct api *a, struct sink *s)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    const struct config *file = a->config.file;

    sink_kv_array_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (!n->witness || strcmp(n->name, WITNESS_NAME) != 0)
            sink_str(s, n->name);
    for (unsigned i = 0; !consensus_has_applied(a->consensus) && i < file->peer_count; i++)
        if (cluster_node_by_name(c, file->peers[i].name) == NULL)
            sink_str(s, file->peers[i].name);
    sink_end(s);
}

static void reply_with_report_chunk(struct report_job *j, struct rpc_request *rpc, size_t offset)
{
    size_t len = j->output.len - offset < PIECE_BYTES ? j->output.len - offset : PIECE_BYTES;
    bool done = j->collector == NULL && offset + len == j->output.len;
    struct message answer;
    struct sink *s = message_begin_map(&answer);

    sink_kv_str(s, "node", j->api->config.file->node);
    write_nodes(j->api, s);
    sink_kv_bin(s, "data", len > 0 ? j->output.data + offset : (const uint8_t *)"", len);
    sink_kv_bool(s, "done", done);
    message_reply(rpc, &answer);
    j->asked_ms = clock_boot_ms();
    uv_timer_start(&j->expiry, on_report_job_expired, REPORT_COLLECT_MS, 0);
    if (done)
        report_job_close(j->api);
}

void report_job_serve(const struct request *r)
{
    uint64_t id = value_number(r->params, "id"), offset = value_number(r->params, "offset");
    struct api *a = r->api;

    if (a->report != NULL && a->report->id != id &&
        clock_boot_ms() - a->report->asked_ms >= YIELD_MS)
        report_job_close(a);
    if (a->report == NULL && offset == 0)
        a->report = start_report_collector(r);

    struct report_job *j = a->report;
    if (j != NULL && j->id == id && !j->is_abandoned && offset <= j->output.len)
        reply_with_report_chunk(j, r->rpc, (size_t)offset);
    else if (offset == 0)
        rpc_reply_error(r->rpc, ERROR_BUSY, "the node is collecting another report: try again");
    else
        rpc_reply_error(r->rpc, ERROR_NOT_FOUND,
                        "the node no longer has this report: start again with `holdfast report`");
}
