#include "node/peers/self_report.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/text.h"
#include "net/housekeeping.h"
#include "net/rpc/rpc.h"
#include "node/peers/dial_queue.h"
#include "node/replica/replica.h"

enum {
    REPORT_MS = 1000,
    /* Report a peer as unreachable only after its lease plus this time, so that a dead peer is
     * declared Down first. */
    UNREACHABLE_AFTER_MS = 10000,
    TEXT_BYTES_MAX = SELF_REPORT_TEXT_BYTES_MAX,
};

struct peer_report {
    uint32_t id; /* 0: this entry is free. */
    uint64_t incarnation;
    char text[TEXT_BYTES_MAX + 1];
    char trouble[TEXT_BYTES_MAX + 1];
    char exit_reason[TEXT_BYTES_MAX + 1];
    bool old_monitor;
    uint32_t misses[NODES_MAX]; /* Ids of the nodes that the reporting node cannot reach. */
    unsigned miss_count;
    uint64_t sent_version; /* The version of this node's report last sent to node `id`; 0: none. */
    unsigned failed_polls; /* Consecutive polls at which node `id` was up but not connected. */
    bool is_unreachable;
};

struct self_report {
    struct replica *replica;
    struct peers *peers;
    uint32_t self;
    /* Warning that this node's services would survive if Holdfast were killed; NULL: none yet. */
    char *own;
    bool old_monitor;              /* This node's monitor process predates an upgrade. */
    char *troubles[TROUBLE_KINDS]; /* This node's current problem of each kind, or NULL. */
    uint64_t version;              /* Changes with any part of this node's report. */
    uint64_t polled_ms;            /* The cluster's time at the last poll for unreachable nodes. */
    uv_timer_t timer;
    struct peer_report peer_report[NODES_MAX + 1]; /* The nodes' reports, unsorted. */
};

/* Get the table entry for the status report of node `id`. If the table is full, a new node replaces
 * the non-member with the lowest id: ids rise, so that node has been gone the longest. */
static struct peer_report *find_or_add_report(struct self_report *e, uint32_t id)
{
    const struct cluster *c = replica_cluster(e->replica);
    struct peer_report *place = NULL;

    for (unsigned i = 0; i <= NODES_MAX; i++) {
        struct peer_report *s = &e->peer_report[i];

        if (s->id == id)
            return s;
        if ((place == NULL || s->id < place->id) && cluster_node(c, s->id) == NULL)
            place = s;
    }
    assert(place != NULL); /* The table is larger than any cluster. */
    *place = (struct peer_report){.id = id};
    return place;
}

static const char *get_first_local_problem(const struct self_report *e)
{
    for (unsigned kind = 0; kind < TROUBLE_KINDS; kind++)
        if (e->troubles[kind] != NULL)
            return e->troubles[kind];
    return NULL;
}

static void write_unreachable_nodes(struct self_report *e, struct sink *s)
{
    const struct cluster *c = replica_cluster(e->replica);

    sink_kv_array_begin(s, "misses");
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (n->id != e->self && find_or_add_report(e, n->id)->is_unreachable)
            sink_str(s, n->name);
    sink_end(s);
}

static void send_report(struct self_report *e, struct peer_report *s, uint64_t incarnation)
{
    struct rpc_conn *conn = peers_get_or_queue_connection(e->peers, s->id);
    struct message m;

    if (conn == NULL || s->sent_version == e->version + incarnation)
        return;
    struct sink *out = message_begin_map(&m);
    sink_kv_uint(out, "incarnation", incarnation);
    sink_kv_str(out, "text", e->own);
    sink_kv_bool(out, "old_monitor", e->old_monitor);
    sink_kv_str(out, "trouble",
                get_first_local_problem(e) != NULL ? get_first_local_problem(e) : "");
    write_unreachable_nodes(e, out);
    message_notify(conn, "peer.exposed", &m);
    s->sent_version = e->version + incarnation;
}

static void bump_report_version(struct self_report *e)
{
    if (e->own == NULL)
        e->own = xstrdup("");
    e->version += UINT64_C(1) << 32;
}

/* Find the nodes that are up, but not connected to this node. Count a poll only if the cluster's
 * time has advanced: otherwise this node may itself be cut off, with a stale list of up nodes. */
static void find_unreachable_nodes(struct self_report *e)
{
    const struct cluster *c = replica_cluster(e->replica);
    uint64_t known_ms = cluster_now_ms(c) + replica_rest(e->replica).ms;
    bool counts = known_ms != e->polled_ms;

    e->polled_ms = known_ms;
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n->id == e->self)
            continue;
        struct peer_report *s = find_or_add_report(e, n->id);
        bool was_unreachable = s->is_unreachable;

        if (n->state == NODE_DOWN || peers_get_or_queue_connection(e->peers, n->id) != NULL ||
            peer_connection_is_queued(e->peers, n->id))
            s->failed_polls = 0;
        else if (counts && !was_unreachable)
            s->failed_polls++;
        s->is_unreachable =
            s->failed_polls >= (UNREACHABLE_AFTER_MS + n->life.lease_ms) / REPORT_MS;
        if (s->is_unreachable != was_unreachable)
            bump_report_version(e);
    }
}

static void send_report_to_all_nodes(struct self_report *e)
{
    const struct cluster *c = replica_cluster(e->replica);
    const struct node *self = cluster_node(c, e->self), *n = NULL;

    while (self != NULL && e->own != NULL && (n = cluster_next_node(c, n)) != NULL)
        if (n->id != e->self)
            send_report(e, find_or_add_report(e, n->id), self->incarnation);
}

static void self_report_on_timer(uv_timer_t *timer)
{
    housekeeping_schedule(timer, self_report_on_timer, REPORT_MS);
    find_unreachable_nodes(timer->data);
    send_report_to_all_nodes(timer->data);
}

struct self_report *self_report_open(uv_loop_t *loop, struct replica *replica, struct peers *peers,
                                     uint32_t self)
{
    struct self_report *e = xcalloc(1, sizeof *e);

    e->replica = replica;
    e->peers = peers;
    e->self = self;
    uv_timer_init(loop, &e->timer);
    e->timer.data = e;
    housekeeping_schedule(&e->timer, self_report_on_timer, REPORT_MS);
    return e;
}

static void schedule_report_broadcast(struct self_report *e)
{
    bump_report_version(e);
    uv_timer_start(&e->timer, self_report_on_timer, 0, 0);
}

void self_report_set_monitor_warning(struct self_report *e, const char *text, bool old_monitor)
{
    if (text == NULL && !old_monitor && e->own == NULL)
        return;
    if (text == NULL)
        text = "";
    if (e->own != NULL && strcmp(e->own, text) == 0 && e->old_monitor == old_monitor)
        return;
    free(e->own);
    e->own = xstrdup(text);
    e->old_monitor = old_monitor;
    schedule_report_broadcast(e);
}

void self_report_set_problem(struct self_report *e, enum trouble_kind kind, const char *text)
{
    char **trouble = &e->troubles[kind];

    if (text == *trouble || (text != NULL && *trouble != NULL && strcmp(text, *trouble) == 0))
        return;
    free(*trouble);
    *trouble = xstrdup(text);
    schedule_report_broadcast(e);
}

void self_report_on_connected(struct self_report *e, uint32_t id)
{
    for (unsigned i = 0; i <= NODES_MAX; i++)
        if (e->peer_report[i].id == id)
            e->peer_report[i].sent_version = 0;
}

static void read_unreachable_nodes(const struct cluster *c, const struct value *names,
                                   struct peer_report *s)
{
    s->miss_count = 0;
    for (uint32_t i = 0; names != NULL && i < names->len && i < NODES_MAX; i++) {
        const struct value *name = &names->items[i];
        const struct node *n = name->type == VALUE_STR ? cluster_node_by_name(c, name->str) : NULL;

        if (n != NULL)
            s->misses[s->miss_count++] = n->id;
    }
}

void self_report_on_peer_report(struct self_report *e, uint32_t id, const struct value *params)
{
    uint64_t incarnation;
    const char *text, *trouble = "";
    struct peer_report *s;

    if (id == 0 || !value_get_uint(params, "incarnation", &incarnation) ||
        !value_get_str(params, "text", TEXT_BYTES_MAX, &text))
        return;
    s = find_or_add_report(e, id);
    s->incarnation = incarnation;
    snprintf(s->text, sizeof s->text, "%s", text);
    s->old_monitor = value_is_true(params, "old_monitor");
    value_get_str(params, "trouble", TEXT_BYTES_MAX, &trouble);
    snprintf(s->trouble, sizeof s->trouble, "%s", trouble);
    read_unreachable_nodes(replica_cluster(e->replica), value_get_array(params, "misses"), s);
}

void self_report_on_exit_reason(struct self_report *e, uint32_t id, const char *text)
{
    const struct node *n = cluster_node(replica_cluster(e->replica), id);
    struct peer_report *s;

    if (n == NULL || id == e->self)
        return;
    s = find_or_add_report(e, id);
    if (s->incarnation != n->incarnation) {
        s->incarnation = n->incarnation;
        s->text[0] = s->trouble[0] = '\0';
        s->old_monitor = false;
        s->miss_count = 0;
    }
    snprintf(s->exit_reason, sizeof s->exit_reason, "%s", text);
    /* A long text may have been cut inside a character. */
    for (size_t len = strlen(s->exit_reason); !utf8_is_valid(s->exit_reason, len);)
        s->exit_reason[--len] = '\0';
}

void clear_node_exit_reason(struct self_report *e, uint32_t id)
{
    for (unsigned i = 0; i <= NODES_MAX; i++)
        if (e->peer_report[i].id == id)
            e->peer_report[i].exit_reason[0] = '\0';
}

void clear_problems_reported_by_node(struct self_report *e, uint32_t id)
{
    for (unsigned i = 0; i <= NODES_MAX; i++)
        if (e->peer_report[i].id == id) {
            e->peer_report[i].miss_count = 0;
            e->peer_report[i].trouble[0] = '\0';
        }
}

static const struct peer_report *find_current_node_report(const struct self_report *e,
                                                          const struct node *n)
{
    for (unsigned i = 0; i <= NODES_MAX; i++)
        if (e->peer_report[i].id == n->id && e->peer_report[i].incarnation == n->incarnation)
            return &e->peer_report[i];
    return NULL;
}

const char *get_node_orphan_service_warning(const struct self_report *e, const struct node *n)
{
    const struct peer_report *peer_report =
        e != NULL && n->id != e->self ? find_current_node_report(e, n) : NULL;
    const char *text = peer_report != NULL ? peer_report->text : NULL;

    if (e != NULL && n->id == e->self)
        text = e->own;
    return text != NULL && text[0] != '\0' ? text : NULL;
}

bool node_runs_outdated_monitor_process(const struct self_report *e, const struct node *n)
{
    const struct peer_report *peer_report =
        e != NULL && n->id != e->self ? find_current_node_report(e, n) : NULL;

    if (e != NULL && n->id == e->self)
        return e->old_monitor;
    return peer_report != NULL && peer_report->old_monitor;
}

const char *get_node_reported_problem(const struct self_report *e, const struct node *n)
{
    const struct peer_report *peer_report =
        e != NULL && n->id != e->self ? find_current_node_report(e, n) : NULL;

    if (e != NULL && n->id == e->self)
        return get_first_local_problem(e);
    if (peer_report != NULL && peer_report->exit_reason[0] != '\0' && n->state == NODE_DOWN)
        return peer_report->exit_reason;
    return peer_report != NULL && peer_report->trouble[0] != '\0' ? peer_report->trouble : NULL;
}

bool node_reports_peer_unreachable(const struct self_report *e, const struct node *n,
                                   const struct node *other)
{
    if (e == NULL || n->state == NODE_DOWN || other->state == NODE_DOWN)
        return false;
    for (const struct peer_report *s = e->peer_report;
         n->id == e->self && s <= &e->peer_report[NODES_MAX]; s++)
        if (s->id == other->id)
            return s->is_unreachable;
    const struct peer_report *peer_report =
        n->id != e->self ? find_current_node_report(e, n) : NULL;
    for (unsigned i = 0; peer_report != NULL && i < peer_report->miss_count; i++)
        if (peer_report->misses[i] == other->id)
            return true;
    return false;
}

void self_report_close(struct self_report *e)
{
    uv_close((uv_handle_t *)&e->timer, NULL);
}

void self_report_free(struct self_report *e)
{
    free(e->own);
    for (unsigned kind = 0; kind < TROUBLE_KINDS; kind++)
        free(e->troubles[kind]);
    free(e);
}
