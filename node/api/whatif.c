/* whatif.run: what would happen if some calls were made. The calls are rehearsed
 * (groupmgr/rehearse.h) on a copy of the state. The copy has all changes that the cluster made
 * before the request came.
 *
 *   request -> barrier -> types -> commands -> fork -> the bytes -> another thread: play -> answer
 *
 * A forked copy of this process writes the bytes (state_copy.h). The thread uses only those bytes
 * and its own struct whatif. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "consensus/consensus.h"
#include "groupmgr/rehearse.h"
#include "net/msgpack.h"
#include "node/api/build.h"
#include "node/api/forecast.h"
#include "node/api/group_traces.h"
#include "node/api/handlers.h"
#include "node/api/held.h"
#include "node/api/misgivings.h"
#include "node/api/private.h"
#include "node/api/rights.h"
#include "node/api/state_copy.h"
#include "node/api/staying.h"
#include "node/api/step_types.h"
#include "node/relay.h"
#include "node/replica.h"

enum {
    STEPS_MAX = 1024,   /* Steps of one rehearsal. */
    WAITS_MAX = 64,     /* Waits among them: each looks at all resources. */
    CHANGES_MAX = 4000, /* Changes in an answer of at most 4 MiB; more are only counted. */
    REHEARSALS_MAX = 2, /* At once: each takes a thread, and the memory of a copy. */
    TURN_MS = 10,       /* For building commands in one turn of the loop. */
    CHANGES_BYTES_MAX = 2 << 20,
};
static const uint64_t horizon_ms_max = UINT64_C(366) * 86400000;

/* What the loop has made of a step. */
struct built {
    struct bytes command; /* Encoded; nil for a wait. */
    char *warning;        /* Owned; NULL: none. */
};

struct whatif {
    uv_work_t work;
    struct api *api;
    const struct method *method;
    struct rpc_request *request;
    uint64_t horizon_ms;
    struct held *held;
    const struct value *steps; /* The calls, as they came. Borrows from `held`. */
    struct step_types types;
    struct built *built; /* One for each step. */
    uint32_t built_count;
    struct state_copy state;
    struct bytes commands; /* The calls as commands: an encoded array, with nil for a wait. */
    uint64_t down;         /* Nodes taken down by the steps: bits in the order of
                            * cluster_next_node(). */
    bool quorum;           /* A majority of the voters would be left. */
    bool outdated;         /* This node reaches no majority now. */
    struct bytes changes, answer;
    uint32_t change_count, dropped;
    uint32_t read_code; /* Of the barrier. */
    uint32_t code; /* Reason for giving no answer; 0: none. */
    char fault[READ_FAILURE_BYTES];
    /* Used only in the other thread. */
    struct view view;
    struct group_traces traces;
    const struct command *first_command;
    struct arena fault_arena; /* Has the latest answer of on_start(). */
    struct msgpack_sink to;
};

static void whatif_free(struct whatif *w)
{
    held_free(w->held);
    for (uint32_t i = 0; i < w->built_count; i++) {
        bytes_release(&w->built[i].command);
        free(w->built[i].warning);
    }
    free(w->built);
    arena_release(&w->types.arena);
    arena_release(&w->fault_arena);
    state_copy_release(&w->state);
    bytes_release(&w->commands);
    bytes_release(&w->changes);
    bytes_release(&w->answer);
    group_traces_release(&w->traces);
    free(w);
}

static void whatif_refuse(struct whatif *w)
{
    rpc_reply_error(w->request, w->code, w->fault[0] != '\0' ? w->fault : NULL);
    whatif_free(w);
}

/* ------------------------------------------------------------- what is played */

static void on_change(const struct event *e, uint64_t after_ms, void *data)
{
    struct whatif *w = data;

    /* The nodes' ends stay: callers take an answer without changes for harmless. */
    if (!w->quorum && e->object != OBJECT_NODE)
        return;
    group_traces_note(&w->traces, w->view.cluster, e);
    if (w->change_count >= CHANGES_MAX || w->changes.len > CHANGES_BYTES_MAX) {
        w->dropped++;
        return;
    }
    w->change_count++;
    view_whatif_event(&w->view, e, after_ms, &w->to.sink);
}

static void on_change_alone(const struct event *e, uint64_t after_ms, void *data)
{
    struct whatif *w = data;

    (void)after_ms;
    group_traces_note(&w->traces, w->view.cluster, e);
}

/* Complete the warning of a step, as the call itself would have it after the earlier steps. */
static void on_applied(const struct command *cmd, const struct reply *reply, void *data)
{
    struct whatif *w = data;
    char **warning = &w->built[cmd - w->first_command].warning;
    struct building b = {.warning = *warning};
    const char *misgiving = NULL;
    bool succeeds = change_succeeds(reply->code);

    if (succeeds && (cmd->kind == COMMAND_RESOURCE_CREATE || cmd->kind == COMMAND_RESOURCE_SET))
        misgiving = misgiving_of_settings(w->view.cluster, cmd, &b.arena);
    if (misgiving != NULL)
        build_warn(&b, misgiving);
    char *whole = succeeds && b.warning != NULL ? xstrdup(b.warning) : NULL;
    free(*warning);
    *warning = whole;
    arena_release(&b.arena);
}

static const char *on_start(const struct resource *r, void *data)
{
    struct whatif *w = data;

    arena_release(&w->fault_arena);
    return misgiving_of_start(r, &w->fault_arena);
}

/* ------------------------------------------------------------------ the answer */

static void write_replies(const struct whatif *w, const struct reply *replies, unsigned count,
                          struct sink *s)
{
    const struct cluster *c = w->view.cluster;
    struct arena a = {0};

    sink_kv_array(s, "replies", count);
    for (unsigned i = 0; i < count; i++) {
        const char *reason = staying_behind_refusal(c, &replies[i], &a);

        sink_map(s, 4u + (w->built[i].warning != NULL));
        if (w->built[i].warning != NULL)
            sink_kv_str(s, "warning", w->built[i].warning);
        sink_kv_uint(s, "code", replies[i].code);
        sink_kv_str(s, "name", error_name(replies[i].code));
        sink_kv_str(s, "message", reason != NULL ? reason : error_text(replies[i].code));
        sink_kv_str(s, "detail", replies[i].detail);
    }
    arena_release(&a);
}

/* `b` NULL: a step has created the group. */
static void write_group(const struct whatif *w, const struct group *g, const struct group_trace *b,
                        struct sink *s)
{
    const struct cluster *c = w->view.cluster;
    const struct node *was = b != NULL ? cluster_node(c, b->owner) : NULL;
    const struct node *is = w->quorum ? cluster_node(c, g->owner) : NULL;
    struct arena a = {0};

    sink_map(s, 11);
    sink_kv_str(s, "name", g->name);
    sink_kv_str(s, "owner_before", was != NULL ? was->name : NULL);
    sink_kv_str(s, "state_before", b != NULL ? group_state_name(b->state) : NULL);
    sink_kv_str(s, "owner", is != NULL ? is->name : NULL);
    sink_kv_str(s, "state", group_state_name(w->quorum ? g->state : GROUP_OFFLINE));
    sink_kv_bool(s, "may_still_run", view_group_may_still_run(&w->view, g));
    sink_kv_str(s, "persistent", g->persistent_online ? "Online" : "Offline");
    sink_kv_str(s, "cause", w->quorum ? cause_name(g->why.cause) : "no-quorum");
    sink_kv_str(s, "wait", w->quorum && g->operation.queued ? cause_name(g->operation.wait) : NULL);
    sink_kv_str(s, "stays", w->quorum ? staying_after_drain(c, g, &a) : NULL);
    sink_kv_bool(s, "anyway", w->quorum && b != NULL && b->changes == b->changes_alone);
    arena_release(&a);
}

/* Without a majority, all groups end that run or would have been started. */
static bool is_concerned(const struct whatif *w, const struct group *g)
{
    const struct group_trace *b = group_traces_find(&w->traces, g->id);

    return b == NULL || b->changes != 0 ||
           (!w->quorum && (b->state != GROUP_OFFLINE || g->state != GROUP_OFFLINE));
}

static void write_groups(const struct whatif *w, struct sink *s)
{
    const struct cluster *c = w->view.cluster;
    const struct group *g;
    uint32_t count = 0;

    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        count += is_concerned(w, g);
    sink_kv_array(s, "groups", count);
    for (g = cluster_next_group(c, NULL); g != NULL; g = cluster_next_group(c, g))
        if (is_concerned(w, g))
            write_group(w, g, group_traces_find(&w->traces, g->id), s);
}

static void write_answer(struct whatif *w, const struct rehearsal_result *result,
                         const struct reply *replies, unsigned count, uint64_t index,
                         uint64_t began_ms)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, &w->answer);
    sink_map(&m.sink, 12);
    sink_kv_uint(&m.sink, "index", index);
    sink_kv_uint(&m.sink, "began_ms", began_ms);
    sink_kv_uint(&m.sink, "horizon_ms", w->horizon_ms);
    sink_kv_str(&m.sink, "end", w->quorum ? rehearsal_end_name(result->end) : "no-quorum");
    sink_kv_uint(&m.sink, "after_ms", w->quorum ? result->after_ms : 0);
    sink_str(&m.sink, "next_ms");
    if (result->next_ms == UINT64_MAX || !w->quorum)
        sink_nil(&m.sink);
    else
        sink_uint(&m.sink, result->next_ms);
    sink_kv_bool(&m.sink, "quorum", w->quorum);
    sink_kv_bool(&m.sink, "outdated", w->outdated);
    write_replies(w, replies, count, &m.sink);
    write_groups(w, &m.sink);
    sink_kv_uint(&m.sink, "dropped", w->dropped);
    sink_kv_array(&m.sink, "changes", w->change_count);
    bytes_append(&w->answer, w->changes.data, w->changes.len);
}

/* ------------------------------------------------------------ in another thread */

/* The steps of a rehearsal, and the replies to them. */
struct script {
    const struct value *list;
    struct command *commands; /* Not filled in for a wait. */
    struct reply *replies;
};

static bool script_waits(const struct script *s, unsigned i)
{
    return s->list->items[i].type == VALUE_NIL;
}

static uint32_t script_read(const struct whatif *w, struct arena *a, struct script *s)
{
    uint32_t code = msgpack_read(w->commands.data, w->commands.len, a, &s->list);

    if (code != 0)
        return code;
    s->commands = arena_alloc(a, (s->list->len + 1) * sizeof *s->commands);
    s->replies = arena_alloc(a, (s->list->len + 1) * sizeof *s->replies);
    for (unsigned i = 0; code == 0 && i < s->list->len; i++)
        code = script_waits(s, i) ? 0 : command_read(&s->list->items[i], a, &s->commands[i]);
    return code;
}

/* At each wait, all that is starting or stopping does so. Time passes only after the last step. */
static struct rehearsal_result script_play(struct whatif *w, struct cluster *copy,
                                           const struct script *s)
{
    struct rehearsal how = {.commands_max = REHEARSAL_COMMANDS_MAX,
                            .changed = on_change,
                            .applied = on_applied,
                            .fault = on_start,
                            .data = w};
    unsigned first = 0;

    w->first_command = s->commands;
    for (unsigned i = 0; i < s->list->len; i++) {
        if (!script_waits(s, i))
            continue;
        unsigned used =
            rehearse(copy, &how, s->commands + first, i - first, s->replies + first).commands;
        how.commands_max -= used < how.commands_max ? used : how.commands_max;
        first = i + 1;
    }
    how.horizon_ms = w->horizon_ms;
    return rehearse(copy, &how, s->commands + first, s->list->len - first, s->replies + first);
}

static bool is_restless(const struct cluster *c, uint64_t horizon_ms)
{
    const struct group *g = NULL;

    while ((g = cluster_next_group(c, g)) != NULL)
        if (g->state == GROUP_PENDING || g->state == GROUP_FAILED || g->ending_ms != 0)
            return true;
    return cluster_next_deadline(c) <= cluster_now_ms(c) + horizon_ms;
}

/* Find what happens to the groups without any step: a restart that is due, for example. */
static void play_alone(struct whatif *w, struct cluster *copy)
{
    const struct rehearsal how = {.horizon_ms = w->horizon_ms,
                                  .commands_max = REHEARSAL_COMMANDS_MAX,
                                  .changed = on_change_alone,
                                  .fault = on_start,
                                  .data = w};

    w->view.cluster = copy;
    rehearse(copy, &how, NULL, 0, NULL);
    for (struct group_trace *t = w->traces.all; t < w->traces.all + w->traces.count; t++) {
        t->changes_alone = t->changes;
        t->changes = 0;
    }
}

/* Get the copy for the steps, and begin the traces. */
static struct cluster *read_state(struct whatif *w)
{
    struct arena a = {0};
    struct cluster *copy = NULL;
    const struct value *v = state_copy_decode(&w->state, &a);

    if (v == NULL || cluster_read(v, &copy) != 0)
        copy = NULL;
    else
        group_traces_init(&w->traces, copy);
    if (copy != NULL && is_restless(copy, w->horizon_ms)) {
        play_alone(w, copy);
        cluster_free(copy);
        if (cluster_read(v, &copy) != 0)
            copy = NULL;
    }
    arena_release(&a);
    state_copy_release(&w->state);
    return copy;
}

static void play(uv_work_t *work)
{
    struct whatif *w = work->data;
    struct arena a = {0};
    struct script script;
    struct cluster *copy = read_state(w);

    if (copy == NULL || script_read(w, &a, &script) != 0) {
        w->code = ERROR_INVALID_DATA;
    } else {
        uint64_t index = cluster_index(copy), began_ms = cluster_now_ms(copy);

        w->view.cluster = copy;
        msgpack_sink_init(&w->to, &w->changes);
        struct rehearsal_result result = script_play(w, copy, &script);
        write_answer(w, &result, script.replies, script.list->len, index, began_ms);
    }
    arena_release(&a);
    cluster_free(copy);
}

static void played(uv_work_t *work, int status)
{
    struct whatif *w = work->data;

    w->api->rehearsals--;
    if (status != 0)
        w->code = ERROR_OPERATION_ABORTED;
    if (w->code != 0) {
        whatif_refuse(w);
        return;
    }
    if (!rights_refuse_now(w->api, w->request, w->method))
        rpc_reply(w->request, &w->answer);
    whatif_free(w);
}

/* ----------------------------------------------------------------- on the loop */

/* Build `node.down`, which only rehearsals know: the node's lease ends now. */
uint32_t build_node_down(struct building *b)
{
    const struct node *n;
    const char *name = "";

    value_get_str(b->params, "name", NAME_BYTES_MAX, &name);
    n = cluster_node_by_name(replica_cluster(b->api->config.replica), name);
    if (n == NULL) {
        snprintf(b->fault, sizeof b->fault, "there is no such node");
        return ERROR_CLUSTER_NODE_NOT_FOUND;
    }
    b->cmd = forecast_node_down(n);
    return 0;
}

/* Return whether a majority of the voters would be left. The state machine knows nothing of
 * majorities, and without a majority nothing that the rehearsal shows would happen. */
static bool keeps_quorum(const struct whatif *w)
{
    struct view v = api_view(w->api, replica_cluster(w->api->config.replica));
    unsigned voters, left;

    /* A majority has just answered, even if the state does not have all its nodes as up yet. */
    if (w->down == 0 && consensus_leader(v.consensus) != 0)
        return true;
    view_count_voters(&v, w->down, &voters, &left);
    return left > voters / 2;
}

static void note_down(struct whatif *w, uint32_t id)
{
    const struct cluster *c = replica_cluster(w->api->config.replica);
    const struct node *n = cluster_next_node(c, NULL);
    unsigned position = 0;

    while (n != NULL && n->id != id) {
        n = cluster_next_node(c, n);
        position++;
    }
    w->down |= UINT64_C(1) << position; /* `position` is below NODES_MAX. */
}

/* Get the row of a step's method, or NULL if it cannot be rehearsed. */
static const struct method *step_method(const struct value *step, char fault[PARAMS_FAULT_BYTES])
{
    const struct method *m;
    const char *name;

    if (!value_get_str(step, "method", NAME_BYTES_MAX, &name)) {
        snprintf(fault, PARAMS_FAULT_BYTES, "each step is a map with `method` and its parameters");
        return NULL;
    }
    m = method_find(name, false);
    if (m != NULL && m->build != NULL)
        return m;
    snprintf(fault, PARAMS_FAULT_BYTES, "`%.100s` is not a call that can be rehearsed", name);
    return NULL;
}

/* A step has no author: a reader may see what the call of an administrator would do. */
static uint32_t build_step(struct whatif *w, const struct value *step, char **ret_warning,
                           struct sink *s)
{
    struct building b = {.api = w->api,
                         .params = step,
                         .found = step_types_found(&w->types, step),
                         .rehearses = true};
    const struct method *m = step_method(step, b.fault);
    uint32_t code = m == NULL ? ERROR_INVALID_PARAMETER : method_check(m, step, "method", b.fault);

    if (code == 0)
        code = build_command(&b, m);
    if (code == 0 && b.warning != NULL)
        *ret_warning = xstrdup(b.warning);
    if (code == 0 && b.cmd.kind == COMMAND_NODE_DOWN)
        note_down(w, b.cmd.node_down.node);
    if (code == 0)
        command_write(&b.cmd, s);
    else
        snprintf(w->fault, sizeof w->fault, "%s", b.fault[0] != '\0' ? b.fault : error_text(code));
    arena_release(&b.arena);
    return code;
}

static bool is_wait(const struct value *step)
{
    return value_is_str(value_get(step, "method"), "wait") && step->len == 1;
}

static uint32_t build_at(struct whatif *w, uint32_t i)
{
    struct msgpack_sink m;

    bytes_clear(&w->built[i].command);
    msgpack_sink_init(&m, &w->built[i].command);
    if (!is_wait(&w->steps->items[i]))
        return build_step(w, &w->steps->items[i], &w->built[i].warning, &m.sink);
    sink_nil(&m.sink);
    return 0;
}

/* Build some more steps. Each looks at its resource, which may be large: all of them at once could
 * hold the loop for longer than a lease lasts. */
static uint32_t build_some(struct whatif *w)
{
    uint64_t until_ms = clock_boot_ms() + TURN_MS;
    uint32_t code;

    do {
        code = build_at(w, w->built_count++);
    } while (code == 0 && w->built_count < w->steps->len && clock_boot_ms() < until_ms);
    return code;
}

/* Join the commands. `node.down` is built again: it must name the last renewal in the very state
 * that is copied. */
static uint32_t join_commands(struct whatif *w)
{
    struct msgpack_sink m;
    uint32_t code = 0;

    w->down = 0;
    msgpack_sink_init(&m, &w->commands);
    sink_array(&m.sink, w->steps->len);
    for (uint32_t i = 0; code == 0 && i < w->steps->len; i++) {
        if (value_is_str(value_get(&w->steps->items[i], "method"), "node.down"))
            code = build_at(w, i);
        bytes_append(&w->commands, w->built[i].command.data, w->built[i].command.len);
    }
    return code;
}

static void whatif_prepare(uv_work_t *work)
{
    struct whatif *w = work->data;

    state_copy_prepare(&w->state);
}

/* Do nothing, so that the loop has a turn for others. */
static void whatif_pause(uv_work_t *work)
{
    (void)work;
}

static void whatif_begin(uv_work_t *work, int status)
{
    struct whatif *w = work->data;
    struct api *a = w->api;

    w->code = status != 0 || a->closing ? ERROR_OPERATION_ABORTED : build_some(w);
    if (w->code == 0 && w->built_count < w->steps->len) {
        if (uv_queue_work(a->config.loop, work, whatif_pause, whatif_begin) != 0)
            abort(); /* Fails only if it is given no function. */
        return;
    }
    if (w->code == 0)
        w->code = join_commands(w);
    if (w->code != 0) {
        a->rehearsals--;
        whatif_refuse(w);
        return;
    }
    loop_gap_note(a->config.gap, "copying this process for a rehearsal");
    w->quorum = keeps_quorum(w);
    w->outdated = consensus_leader(api_view(a, replica_cluster(a->config.replica)).consensus) == 0;
    state_copy_take(&w->state, a->config.replica);
    if (uv_queue_work(a->config.loop, work, play, played) != 0)
        abort(); /* Fails only if it is given no function. */
}

/* Prepare the rehearsal, now that this node's copy of the state is new enough. */
static void whatif_read(void *data)
{
    struct whatif *w = data;
    struct api *a = w->api;

    if (rights_refuse_now(a, w->request, w->method)) {
        whatif_free(w);
        return;
    }
    w->code = api_read_failure(a, w->read_code, w->fault, sizeof w->fault);
    if (w->code == 0 && a->rehearsals >= REHEARSALS_MAX)
        w->code = RPC_S_SERVER_TOO_BUSY;
    if (w->code != 0) {
        whatif_refuse(w);
        return;
    }
    a->rehearsals++;
    w->work.data = w;
    if (uv_queue_work(a->config.loop, &w->work, whatif_prepare, whatif_begin) != 0)
        abort(); /* Fails only if it is given no function. */
}

static void on_barrier(uint32_t code, void *data)
{
    struct whatif *w = data;

    w->read_code = code;
    if (code == 0)
        step_types_search(&w->types);
    else
        whatif_read(w);
}

static bool steps_fit(const struct value *steps)
{
    unsigned waits = 0;

    if (steps == NULL || steps->len == 0 || steps->len > STEPS_MAX)
        return false;
    for (uint32_t i = 0; i < steps->len; i++)
        waits += is_wait(&steps->items[i]);
    return waits <= WAITS_MAX;
}

void serve_whatif(const struct request *r)
{
    const struct value *steps = value_get_array(r->params, "steps");
    bool stale = false;

    if (!steps_fit(steps)) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER,
                        "`steps` are a list of 1 to 1024 calls, with up to 64 waits");
        return;
    }
    struct whatif *w = xcalloc(1, sizeof *w);
    w->api = r->api;
    w->method = r->method;
    w->request = r->rpc;
    w->horizon_ms = REHEARSAL_HORIZON_MS;
    value_get_uint(r->params, "horizon_ms", &w->horizon_ms);
    if (w->horizon_ms > horizon_ms_max)
        w->horizon_ms = horizon_ms_max;
    w->held = held_new(r);
    w->steps = value_get_array(w->held->request.params, "steps");
    w->built = xcalloc(steps->len, sizeof *w->built);
    w->types = (struct step_types){.api = r->api,
                                   .steps = w->steps,
                                   .until_ms = clock_boot_ms() + api_timeout(r->params) / 2,
                                   .done = whatif_read,
                                   .data = w};
    value_get_bool(r->params, "stale", &stale);
    if (stale)
        whatif_read(w);
    else
        relay_read(r->api->config.relay, api_timeout(r->params), on_barrier, w);
}
