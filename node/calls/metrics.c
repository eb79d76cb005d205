/* The answer to node.metrics: what this daemon has counted (node/replica/metrics.h), and what its
 * replica shows, in the few fields that monitoring needs. The call never waits for other
 * nodes. Groups come in pages, so that no answer takes long to make. */
#include "node/replica/metrics.h"
#include "base/clock.h"
#include "base/histogram.h"
#include "base/version.h"
#include "consensus/consensus.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/handlers.h"
#include "node/calls/list.h"
#include "node/calls/server/server.h"
#include "node/checks/evidence.h"
#include "node/checks/standby.h"
#include "node/host/config/config.h"
#include "node/peers/datagrams_serve.h"
#include "node/peers/space.h"
#include "node/replica/replica.h"
#include "node/status/views/badge.h"
#include "node/status/views/copy_metrics.h"
#include "node/status/views/crash_loops.h"
#include "node/status/views/parts.h"
#include "node/status/views/quorum.h"
#include "node/status/views/view_pair.h"
#include "node/status/views/view_role.h"
#include "node/status/warnings/attention.h"

/* With more resources than this, the metrics omit their states: too many time series. */
enum { RESOURCES_SHOWN_MAX = 1000 };

static void write_raft_metrics(struct consensus *c, struct sink *s)
{
    struct consensus_end end;
    uint64_t free_bytes = consensus_free_bytes(c);

    consensus_log_end(c, &end);
    sink_kv_map(s, "raft", 7);
    sink_kv_bool(s, "leads", consensus_is_leader(c));
    sink_kv_uint(s, "term", consensus_term(c));
    sink_kv_uint(s, "commit_index", end.committed);
    sink_kv_uint(s, "applied_index", consensus_applied_index(c));
    sink_kv_uint(s, "snapshot_bytes", consensus_snapshot_bytes(c));
    sink_str(s, "free_bytes");
    if (free_bytes != UINT64_MAX)
        sink_uint(s, free_bytes);
    else
        sink_nil(s);
    sink_str(s, "write_time");
    histogram_write(consensus_write_times(c), s);
}

/* Write the number of health warnings of each kind, zeros included. Ignore a replica that is not
 * `current`: a node that is cut off would keep alerting about a problem fixed long ago. */
static void write_health_warning_counts(const struct view *v, bool current, struct sink *s)
{
    unsigned counts[ATTENTION_KIND_COUNT][SEVERITY_NOTICE + 1] = {{0}};
    struct arena arena = {0};
    struct attention_facts facts;
    struct attention found;

    view_gather_health_facts(v, clock_wall_ms(), &arena, &facts);
    attention_collect_warnings(&facts, &found);
    for (unsigned i = 0; i < found.count; i++)
        if (current || attention_kind_has(found.items[i].kind, TRAIT_FIRST_HAND))
            counts[found.items[i].kind][found.items[i].severity]++;
    attention_release(&found);
    arena_release(&arena);
    sink_kv_map(s, "attention", ATTENTION_KIND_COUNT);
    for (enum attention_kind kind = 0; kind < ATTENTION_KIND_COUNT; kind++) {
        const struct attention_kind_info *info = attention_kind_info(kind);

        sink_kv_map_begin(s, info->name);
        for (enum severity i = 0; i <= SEVERITY_NOTICE; i++)
            if (i == info->severity || counts[kind][i] != 0)
                sink_kv_uint(s, severity_name(i), counts[kind][i]);
        sink_end(s);
    }
}

static void write_datagram_counts(const struct peers *peers, struct sink *s)
{
    struct datagram_counts counts = datagrams_get_counters(peers_get_datagrams(peers));

    sink_kv_map(s, "datagrams", 3);
    sink_kv_uint(s, "udp", counts.udp);
    sink_kv_uint(s, "tcp", counts.tcp);
    sink_kv_uint(s, "rejected", counts.rejected);
}

static void write_node_metrics(const struct api *a, const struct view *v, bool current,
                               struct sink *s)
{
    const struct node *self = cluster_node(v->cluster, v->self);
    uint32_t lease_ms = self != NULL ? self->life.lease_ms : 0;
    char version[VERSION_BYTES_MAX + 1];

    program_version(version);
    sink_kv_str(s, "version", version);
    sink_kv_uint(s, "level", cluster_level(v->cluster));
    sink_kv_str(s, "cluster", v->config->cluster);
    sink_kv_str(s, "node", v->config->node);
    sink_kv_uint(s, "epoch", a->config.epoch);
    sink_kv_uint(s, "lease_ms", lease_ms != 0 ? lease_ms : a->config.lease_ms);
    write_raft_metrics(v->consensus, s);
    write_datagram_counts(a->config.peers, s);
    view_tiebreaker(v, s);
    write_health_warning_counts(v, current, s);
    sink_str(s, "check_ages_ms");
    evidence_write_ages(standby_record(v->standby), v->self, s);
    metrics_write_node(a->config.metrics, s);
}

static void write_nodes(const struct view *v, struct sink *s)
{
    sink_kv_map_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        sink_kv_uint(s, n->name, n->state);
    sink_end(s);
    sink_kv_map_begin(s, "maintenance");
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        sink_kv_uint(s, n->name, node_is_off_for_maintenance(n));
    sink_end(s);
}

static void write_operations(const struct view *v, struct sink *s)
{
    uint64_t now_ms = replica_now_ms(v->replica), oldest_ms = now_ms, waiting = 0;

    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;) {
        const struct operation *op = &g->operation;

        if (op->kind == OPERATION_NONE)
            continue;
        waiting += (unsigned)op->queued + (g->next.kind != OPERATION_NONE);
        if (op->since_ms < oldest_ms)
            oldest_ms = op->since_ms;
    }
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        if (n->drain == DRAIN_IN_PROGRESS && n->drain_why.stamp_ms < oldest_ms)
            oldest_ms = n->drain_why.stamp_ms;
    sink_kv_uint(s, "operations_waiting", waiting);
    sink_kv_uint(s, "operation_oldest_ms", now_ms - oldest_ms);
}

static void write_resources(const struct view *v, struct sink *s)
{
    const struct group *g = NULL;
    uint32_t count = 0;

    while ((g = cluster_next_group(v->cluster, g)) != NULL)
        count += g->resource_count;
    if (count > RESOURCES_SHOWN_MAX)
        count = 0;
    sink_kv_array(s, "resources", count);
    while (count > 0 && (g = cluster_next_group(v->cluster, g)) != NULL)
        for (unsigned i = 0; i < g->resource_count; i++) {
            sink_map(s, 4);
            sink_kv_str(s, "name", g->resources[i]->name);
            sink_kv_str(s, "group", g->name);
            sink_kv_str(s, "type", g->resources[i]->type);
            sink_kv_uint(s, "state_code", resource_visible_state(g->resources[i]));
        }
}

static void write_interfaces(const struct view *v, struct sink *s)
{
    sink_kv_array_begin(s, "interfaces");
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        for (unsigned i = 0; i < n->interface_count; i++)
            if (interface_has_cluster_traffic(v->cluster, n->interfaces[i]))
                view_interface(v, n->interfaces[i], s);
    sink_end(s);
}

static void write_cluster_metrics(const struct api *a, const struct view *v, struct sink *s)
{
    unsigned voters, voters_up;
    char text[256];

    quorum_count_voters(v, &voters, &voters_up);
    sink_kv_bool(s, "read_only", space_is_lacking(v->cluster, v->consensus, text, sizeof text));
    sink_kv_uint(s, "voters", voters);
    sink_kv_uint(s, "voters_up", voters_up);
    write_nodes(v, s);
    write_interfaces(v, s);
    write_operations(v, s);
    write_resources(v, s);
    sink_kv_bool(s, "cluster_maintenance", cluster_in_maintenance(v->cluster));
    view_group_metrics(v, s);
    sink_str(s, "restarts");
    metrics_write_restarts(a->config.metrics, v->cluster, s);
}

/* Return whether `g` is in its desired state, or is getting there in time. A group that runs while
 * its move is queued is no reason for an alert. */
static bool group_is_in_desired_state(const struct view *v, const struct group *g)
{
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};
    enum sign sign = get_group_status_badge(v, g, true, &arena).sign;

    if (crash_loop_is_outage(g, clock_wall_ms()) ||
        find_primary_with_waiting_commits(v->cluster, g) != NULL)
        return false;
    if (sign == SIGN_BUSY)
        return !group_is_pending_over_limit(g, clock_wall_ms());
    return severity_is_ok_or_off(sign) || g->state == GROUP_ONLINE;
}

static void write_group(const struct api *a, const struct view *v, const struct group *g,
                        struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "name", g->name);
    sink_kv_uint(s, "state_code", g->state);
    sink_kv_bool(s, "as_wanted", group_is_in_desired_state(v, g));
    sink_kv_str(s, "owner", view_node_name(v, g->owner));
    metrics_write_group(a->config.metrics, g->id, s);
    sink_end(s);
}

/* Write the groups whose ids follow `after`. Ids rise in the order of cluster_next_group(). */
static void write_group_page(const struct api *a, const struct view *v, uint64_t after,
                             struct sink *s)
{
    const struct group *last = cluster_group(v->cluster, after); /* It may have been deleted. */
    const struct group *g =
        cluster_next_group(v->cluster, last != NULL && !group_is_set(last) ? last : NULL);

    while (g != NULL && g->id <= after)
        g = cluster_next_group(v->cluster, g);
    sink_kv_array_begin(s, "groups");
    for (unsigned count = 0; g != NULL && count < PAGE_OBJECTS_MAX; count++) {
        write_group(a, v, g, s);
        after = g->id;
        g = cluster_next_group(v->cluster, g);
    }
    sink_end(s);
    sink_kv_uint(s, "next", g != NULL ? after : 0);
}

void serve_metrics(const struct request *r)
{
    const struct api *a = r->api;
    const struct view v = api_view(a, replica_cluster(a->config.replica));
    uint64_t after = value_number(r->params, "after");
    bool quorum = quorum_is_present(&v), first = after == 0;
    /* A daemon that still replays its Raft log would report old state as current. */
    bool current = quorum && replica_is_live(v.replica);
    struct message result;

    loop_latency_begin_task(a->config.gap, "node.metrics");
    struct sink *s = message_begin_map(&result);
    sink_kv_bool(s, "quorum", quorum);
    sink_kv_bool(s, "current", current);
    if (first)
        write_node_metrics(a, &v, current, s);
    if (first && current)
        write_cluster_metrics(a, &v, s);
    if (current)
        write_group_page(a, &v, after, s);
    message_reply(r->rpc, &result);
}
