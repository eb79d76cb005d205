/* history.get: the state as it was at an index or a time. A thread of the pool reads the log,
 * applies it again, and writes the answer: each of these takes long with a large state. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/calls.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/msgpack.h"
#include "node/calls/handlers.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/replica/history/renewal_gaps.h"
#include "node/replica/history/stories.h"
#include "node/replica/past.h"
#include "node/replica/replica.h"

enum { PAST_EVENTS = 20 };
/* A caller's clock may be ahead of this node's by so much. */
enum { AHEAD_MS_MAX = 60000 };

struct past_query {
    uv_work_t work; /* Must be first: its pointer is cast to the query. */
    struct api *api;
    const struct method *method;
    struct rpc_request *request;
    struct past_moment at;
    uint64_t limit;
    struct replica_rest rest;
    enum view_detail detail; /* Of the resources. */
    bool overview;           /* Answer as cluster.overview does. */
    uint64_t asked_ms;       /* Wall-clock time of the call. */
    uint32_t code;           /* Result of past_read(), as is `why`. */
    char *why;
    struct bytes answer;
};

/* Get the time that the answer speaks of: the one that was asked for, if it has come, else that of
 * the last command. */
static uint64_t moment_ms(const struct past_query *q, const struct cluster *past)
{
    bool by_time = q->at.stamp_ms <= q->asked_ms && cluster_index(past) != q->at.index;

    return by_time ? q->at.stamp_ms : cluster_now_ms(past);
}

static void write_past(const struct past_query *q, struct cluster *past,
                       const struct story_log *story_log, struct sink *s)
{
    /* The view has no consensus and no executor: they would show the present leader and processes,
     * not those at the requested time. */
    struct view v = {.cluster = past, .self = q->api->config.self, .story_log = story_log};

    if (q->overview) {
        view_overview(&v, moment_ms(q, past), "", s);
        return;
    }
    sink_map(s, 7);
    sink_kv_uint(s, "index", cluster_index(past));
    sink_kv_uint(s, "time_ms", cluster_now_ms(past));
    sink_kv_bool(s, "quorum",
                 !log_gap_outlasts_leases(past, cluster_now_ms(past), moment_ms(q, past)));
    sink_str(s, "nodes");
    view_nodes(&v, s);
    sink_str(s, "groups");
    view_groups(&v, s);
    sink_str(s, "resources");
    view_resources(&v, NULL, q->detail, s);
    sink_str(s, "events");
    view_events(&v, 0, UINT64_MAX, PAST_EVENTS, true, s);
}

static void on_work(uv_work_t *work)
{
    struct past_query *q = (struct past_query *)work;
    struct cluster *past = NULL;
    struct story_log *story_log = NULL;
    struct msgpack_sink m;

    q->code = past_read(q->api->config.raft_dir, q->at, q->limit, &past,
                        q->overview ? &story_log : NULL, &q->why);
    msgpack_sink_init(&m, &q->answer);
    if (q->code == 0) {
        past_pass_rest(past, q->at, q->rest.from_ms, q->rest.ms);
        write_past(q, past, story_log, &m.sink);
    }
    cluster_free(past);
    story_log_free(story_log);
}

static void on_work_done(uv_work_t *work, int status)
{
    struct past_query *q = (struct past_query *)work;

    if (status != 0)
        rpc_reply_error(q->request, ERROR_CLUSTER_NODE_SHUTTING_DOWN, "this node is stopping");
    else if (q->code != 0)
        rpc_reply_error(q->request, q->code, q->why);
    else if (!refuse_if_not_permitted(q->api, q->request, q->method))
        rpc_reply(q->request, &q->answer);
    bytes_release(&q->answer);
    free(q->why);
    free(q);
}

static bool is_future(const struct request *r, uint64_t stamp_ms)
{
    return stamp_ms > clock_wall_ms() + AHEAD_MS_MAX &&
           stamp_ms > replica_now_ms(r->api->config.replica);
}

void serve_past(const struct request *r)
{
    struct past_moment at = {UINT64_MAX, UINT64_MAX};
    bool has_index = value_get_uint(r->params, "index", &at.index);
    bool has_time = value_get_uint(r->params, "time_ms", &at.stamp_ms);
    enum view_detail detail = VIEW_ALL;
    bool overview = value_is_str(value_get(r->params, "detail"), "overview");
    const char *text;
    struct past_query *q;

    if (param_is_given(r->params, "detail") && !overview &&
        (!value_get_str(r->params, "detail", 16, &text) || !view_detail_read(text, &detail))) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER,
                        "`detail` must be all, state, name or overview");
        return;
    }
    if (!has_index && !has_time) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, "`index` or `time_ms` is missing");
        return;
    }
    if (overview && !has_index && is_future(r, at.stamp_ms)) {
        rpc_reply_error(r->rpc, ERROR_NOT_FOUND, "the requested time is in the future");
        return;
    }
    q = xcalloc(1, sizeof *q);
    q->api = r->api;
    q->method = r->method;
    q->request = r->rpc;
    q->at = at;
    q->detail = detail;
    q->overview = overview;
    q->asked_ms = clock_wall_ms();
    q->rest = replica_rest(r->api->config.replica);
    q->limit = cluster_index(replica_cluster(r->api->config.replica));
    work_queue_add(&r->api->histories, r->api->config.loop, r->rpc, &q->work, on_work,
                   on_work_done);
}
