#include "node/calls/proposal/call.h"

#include <stdlib.h>
#include <utlist.h>

#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/nodes/networks.h"
#include "net/message.h"
#include "node/calls/handlers.h"
#include "node/calls/proposal/view.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/peers/inquiry.h"
#include "node/replica/replica.h"
#include "resources/inspect/start_record.h"
#include "resources/os/subprocess.h"

enum { DISCOVERIES_MAX = 4, POLL_MS = 20, CONNECT_MS = 5000, ANSWER_MS = DISCOVERY_MS + 1000 };

/* ------------------------------------------------------- looking at this node */

struct discovery {
    struct api *api;
    struct subprocess *process;
    struct bytes input, output;
    rpc_done done;
    void *data;
    struct discovery *prev, *next;
};

/* Write the values that `property` has in the cluster's resources. */
static void write_property(const struct cluster *c, const char *key, const char *property,
                           struct sink *s)
{
    sink_kv_array_begin(s, key);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (resource_text_property(g->resources[i], property)[0] != '\0')
                sink_str(s, resource_text_property(g->resources[i], property));
    sink_end(s);
}

static void write_question(const struct value *params, const char *storage, struct sink *s)
{
    static const char *const keys[] = {"service", "services", "without", "directories", "watch_ms"};

    sink_kv_str(s, "storage", storage);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        sink_str(s, keys[i]);
        sink_value(s, value_get(params, keys[i]));
    }
}

static void on_discovery_exit(int end, void *data)
{
    struct discovery *d = data;
    const struct value *found;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    DL_DELETE(d->api->discoveries, d);
    if (end == 0 && msgpack_read(d->output.data, d->output.len, &a, &found) == 0)
        d->done(0, NULL, found, d->data);
    else if (end == SUBPROCESS_TIMED_OUT)
        d->done(ERROR_SERVICE_REQUEST_TIMEOUT,
                "the service, its manager or its disk has not answered in time", NULL, d->data);
    else
        d->done(ERROR_PROCESS_ABORTED,
                "the process that looks at the service has failed. Try again", NULL, d->data);
    bytes_release(&d->input);
    bytes_release(&d->output);
    free(d);
}

void discovery_run(struct api *api, const char *verb, struct message *input, rpc_done done,
                   void *data)
{
    struct discovery *d;
    unsigned count;

    DL_COUNT(api->discoveries, d, count);
    if (api->closing || count >= DISCOVERIES_MAX) {
        message_release(input);
        done(ERROR_BUSY, "the node is stopping, or is looking at other services. Try again", NULL,
             data);
        return;
    }
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    d = xcalloc(1, sizeof *d);
    *d = (struct discovery){
        .api = api, .input = message_take_bytes(input), .done = done, .data = data};
    DL_APPEND(api->discoveries, d);
    subprocess_start(
        api->config.loop,
        &(struct subprocess_plan){.args = (char *[]){arena_strdup(&a, api->config.file->monitor),
                                                     arena_strdup(&a, verb), NULL},
                                  .input = &d->input,
                                  .timeout_ms = DISCOVERY_MS,
                                  .output = &d->output,
                                  .output_bytes_max = DISCOVERY_BYTES_MAX,
                                  .done = on_discovery_exit,
                                  .data = d},
        &d->process);
}

static void discover_here(struct api *api, const struct value *params, const char *storage,
                          rpc_done done, void *data)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct message input;
    struct sink *s = message_begin_map(&input);

    sink_kv_str(s, "dir", arena_printf(&a, "%s/" OBSERVED_DIRECTORY, api->config.file->data_dir));
    write_question(params, storage, s);
    write_property(api_cluster(api), "devices", "Device", s);
    write_property(api_cluster(api), "managed", "ServiceName", s);
    discovery_run(api, DISCOVERY_VERB, &input, done, data);
}

void discoveries_close(struct api *a)
{
    for (const struct discovery *d = a->discoveries; d != NULL; d = d->next)
        subprocess_abandon(d->process);
}

void proposal_serve_peer(const struct request *r)
{
    discover_here(r->api, r->params, value_text(r->params, "storage"), reply_forwarded, r->rpc);
}

/* ------------------------------------------------------------ the client's call */

struct proposal_call {
    struct deferred *held;
    struct inquiry inquiry;
    uint32_t node;
    const char *node_name;
    struct bytes question;
    bool is_answered;
};

static void answer_call(uint32_t code, const char *why, const struct value *found, void *data)
{
    struct proposal_call *call = data;
    const struct request *r = &call->held->request;
    struct arena *a = &call->held->arena;
    struct message result;
    struct group_proposal p;

    call->is_answered = true;
    if (code == 0) {
        why = proposal_make(&p, api_cluster(r->api), call->node_name, r->params, found, a);
        code = why != NULL ? ERROR_INVALID_PARAMETER : 0;
    }
    if (code != 0) {
        rpc_reply_error(r->rpc, code,
                        arena_printf(a, "on %s: %s", call->node_name,
                                     why != NULL && why[0] != '\0' ? why : error_text(code)));
        return;
    }
    proposal_write(&p, message_begin_map(&result));
    message_reply(r->rpc, &result);
}

static void call_free(struct proposal_call *call)
{
    deferred_free(call->held);
    bytes_release(&call->question);
    free(call);
}

static void on_found_here(uint32_t code, const char *why, const struct value *found, void *call)
{
    answer_call(code, why, found, call);
    call_free(call);
}

static bool ask_node(void *data)
{
    struct proposal_call *call = data;

    return !inquiry_ask(&call->inquiry, call->node, "peer.discover", &call->question, ANSWER_MS) &&
           inquiry_elapsed_ms(&call->inquiry) < CONNECT_MS;
}

static void on_node_answer(const struct inquiry_answer *answer, void *call)
{
    answer_call(answer->code, answer->message, answer->result, call);
}

static void on_inquiry_done(void *data)
{
    struct proposal_call *call = data;

    if (!call->is_answered)
        answer_call(ERROR_HOST_NODE_NOT_AVAILABLE, "the node cannot be reached", NULL, call);
    call_free(call);
}

static void begin_call(const struct request *r, const struct node *n)
{
    static const struct inquiry_plan plan = {
        .poll_ms = POLL_MS, .poll = ask_node, .answered = on_node_answer, .done = on_inquiry_done};
    struct proposal_call *call = xcalloc(1, sizeof *call);
    const char *data = value_text(r->params, "data");
    const char *storage = proposal_names_mirror(data)    ? DISCOVERY_MIRROR
                          : proposal_names_storage(data) ? data
                                                         : "";
    struct message question;

    call->held = deferred_new(r);
    call->node = n->id;
    call->node_name = arena_strdup(&call->held->arena, n->name);
    if (n->id == r->api->config.self) {
        discover_here(r->api, r->params, storage, on_found_here, call);
        return;
    }
    write_question(r->params, storage, message_begin_map(&question));
    call->question = message_take_bytes(&question);
    inquiry_start(&call->inquiry, &plan, r->api->config.peers, call);
}

void proposal_serve(const struct request *r)
{
    const struct cluster *c = api_cluster(r->api);
    const char *named = value_text(r->params, "node");
    const struct node *n =
        named[0] != '\0' ? cluster_node_by_name(c, named) : cluster_node(c, r->api->config.self);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *fault = proposal_check_params(c, r->params, &a);

    if (r->api->closing)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    else if (n == NULL)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_NODE_NOT_FOUND, named);
    else if (n->witness)
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER,
                        arena_printf(&a, "%s is a witness, which runs no groups", n->name));
    else if (fault != NULL)
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, fault);
    else
        begin_call(r, n);
}
