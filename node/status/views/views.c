#include "node/status/views/views.h"

#include <stdio.h>

#include "base/array.h"
#include "consensus/consensus.h"
#include "groupmgr/state/indexes.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "net/tls/check_own_certificate.h"
#include "node/host/aio_limit.h"
#include "node/host/config/config.h"
#include "node/host/identity/keyring.h"
#include "node/host/loop_latency.h"
#include "node/peers/peers.h"
#include "node/peers/self_report.h"
#include "node/peers/space.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/quorum/membership/rollback.h"
#include "node/replica/replica.h"
#include "node/status/views/locks.h"
#include "node/status/views/modes.h"
#include "node/status/views/move_blockers.h"
#include "node/status/views/parts.h"
#include "node/status/views/quorum.h"
#include "node/status/views/view_pair.h"
#include "node/status/views/view_set.h"

/* ---------------------------------------------------------------------- nodes */

static const struct bit_name status_names[] = {
    {NODE_STATUS_ISOLATED, "isolated"},
    {NODE_STATUS_QUARANTINED, "quarantined"},
    {NODE_STATUS_DRAIN_IN_PROGRESS, "drain-in-progress"},
    {NODE_STATUS_DRAIN_COMPLETED, "drain-completed"},
    {NODE_STATUS_DRAIN_FAILED, "drain-failed"},
};

static const char *role_name(const struct view *v, const struct node *n)
{
    enum consensus_role role;

    if (v->consensus == NULL || !consensus_role_of(v->consensus, n->id, &role))
        return NULL;
    return role == CONSENSUS_VOTER ? "voter" : "standby";
}

/* The last lease that the node lost; nil: none is known. */
static void view_lapse(const struct node *n, struct sink *s)
{
    const struct lapse *l = &n->lapse;

    if (l->down_index == 0 && l->why.index == 0) {
        sink_str(s, "lapse");
        sink_nil(s);
        return;
    }
    sink_kv_map(s, "lapse", 5);
    sink_kv_uint(s, "down_index", l->down_index);
    sink_kv_uint(s, "down_ms", l->down_ms);
    sink_kv_uint(s, "unheard_ms", l->unheard_ms);
    view_why("why", &l->why, n->name, s);
    sink_kv_uint(s, "ms", l->ms);
}

static void view_departures_left(uint32_t left, struct sink *s)
{
    sink_str(s, "departures_left");
    if (left == UINT32_MAX)
        sink_nil(s);
    else
        sink_uint(s, left);
}

static void view_node_policy(const struct view *v, const struct node *n, struct sink *s)
{
    struct property capacities = {.name = (char *)"capacities",
                                  .type = PROPERTY_MULTI_SZ,
                                  .text = n->capacities.text,
                                  .text_len = n->capacities.len};
    struct arena a = {0};

    view_why("why", &n->why, n->name, s);
    sink_kv_uint(s, "status_code", node_status(v->cluster, n));
    view_bits("status", node_status(v->cluster, n), status_names, COUNT(status_names), s);
    sink_kv_bool(s, "paused", n->paused);
    sink_kv_str(s, "drain", drain_status_name(n->drain));
    sink_kv_uint(s, "drain_code", n->drain);
    sink_kv_str(s, "drain_target", view_node_name(v, n->drain_target));
    sink_kv_str(s, "drain_lock", describe_lock_blocking_drain(v->cluster, n, &a));
    arena_release(&a);
    sink_kv_uint(s, "departures", n->departures);
    view_departures_left(node_departures_left(v->cluster, n), s);
    sink_kv_uint(s, "quarantined_until_ms", n->quarantined_until_ms);
    view_lapse(n, s);
    sink_kv_str(s, "site", n->site);
    sink_kv_str(s, "rack", n->rack);
    view_property(&capacities, false, s);
    view_node_fencing(v, n, s);
    view_number_or_nil("changed_index", n->changed_index, s);
    view_properties(OBJECT_NODE, n, s);
}

/* Show how long the node's leases last: now, and after its next start. The second value is in the
 * node's configuration file, which only the node itself has read. nil: not known. */
static void view_lease(const struct view *v, const struct node *n, struct sink *s)
{
    const uint32_t next_ms =
        n->id == v->self && v->config != NULL
            ? choose_configured_lease_ms(&v->config->timing,
                                         find_disk_witness_node(v->cluster) != NULL ||
                                             cluster_tiebreaker(v->cluster) != NULL)
            : 0;

    view_number_or_nil("lease_ms", n->life.lease_ms, s);
    view_number_or_nil("lease_next_ms", next_ms, s);
}

static void view_gap(const char *key, struct gap gap, struct sink *s)
{
    sink_kv_map(s, key, 4);
    sink_kv_uint(s, "ms", gap.ns / 1000000);
    sink_kv_uint(s, "cpu_ms", gap.cpu_ns / 1000000);
    sink_kv_uint(s, "queued_ms", gap.queued_ns / 1000000);
    sink_kv_str(s, "work", gap.work);
}

/* Show for how long the daemon's event loop was held up. A node knows this only about itself, so
 * write nil for other nodes. */
static void view_loop(const struct view *v, const struct node *n, struct sink *s)
{
    sink_str(s, "loop");
    if (v->gap == NULL || n->id != v->self) {
        sink_nil(s);
        return;
    }
    sink_map(s, 2);
    view_gap("longest", loop_latency_get_maximum(v->gap), s);
    view_gap("last_minute", loop_latency_get_recent_maximum(v->gap), s);
}

const char *view_node_refused(const struct view *v, const struct node *n)
{
    uint64_t now_ms = view_now_ms(v);
    uint64_t down_ms = n->state == NODE_DOWN && n->since_ms < now_ms ? now_ms - n->since_ms : 0;

    if (find_disk_witness_host(v->cluster, n) != NULL)
        return NULL; /* Its process on the former host was refused, as it should be. */
    return v->marks != NULL ? rollback_get_last_refusal(v->marks, n->id, down_ms) : NULL;
}

static void view_keys(const struct view *v, const struct node *n, struct sink *s)
{
    const struct node_keys *listed = cluster_node_keys(v->cluster, n->id);
    uint32_t count = listed == NULL ? 0 : key_id_is_none(&listed->keys[1]) ? 1 : NODE_KEYS_MAX;
    bool tls;

    sink_kv_array(s, "keys", count);
    for (uint32_t i = 0; i < count; i++)
        sink_str(s, key_id_text(&listed->keys[i]).text);
    sink_str(s, "tls");
    if (v->peers != NULL && peers_speak_tls(v->peers, n->id, &tls))
        sink_bool(s, tls);
    else
        sink_nil(s);
    view_number_or_nil("certificate_until_ms", v->peers != NULL ? peers_expiry(v->peers, n->id) : 0,
                       s);
}

void view_node(const struct view *v, const struct node *n, struct sink *s)
{
    uint64_t groups = 0, isolated = 0, in_turn = 0;
    const struct group *g;

    for (unsigned i = 0; (g = node_group_at(n, i)) != NULL; i++) {
        bool waits = group_awaits_owner(v->cluster, g);

        groups += g->spare == CAUSE_NONE || g->state != GROUP_OFFLINE;
        isolated += waits;
        in_turn += g->rescue_at_ms != 0 && !waits;
    }
    sink_map_begin(s);
    sink_kv_uint(s, "id", n->id);
    sink_kv_str(s, "name", n->name);
    sink_kv_str(s, "address", n->address);
    sink_kv_str(s, "reached_at", v->peers != NULL ? peers_reached_at(v->peers, n->id) : NULL);
    sink_kv_str(s, "client_address", n->client_address[0] != '\0' ? n->client_address : NULL);
    sink_kv_str(s, "disk", n->disk);
    sink_kv_str(s, "state", node_state_name(n->state));
    sink_kv_uint(s, "state_code", n->state);
    sink_kv_uint(s, "incarnation", n->incarnation);
    sink_kv_uint(s, "renewal", node_last_renewal(n));
    sink_kv_bool(s, "leader", v->consensus != NULL && consensus_leader(v->consensus) == n->id);
    sink_kv_str(s, "role", role_name(v, n));
    sink_kv_bool(s, "leaving", n->leaving);
    sink_kv_bool(s, "witness", n->witness);
    sink_kv_str(s, "log", log_state_name(n->log));
    sink_kv_bool(s, "disk_low", n->disk_low);
    sink_kv_bool(s, "deviant", v->replica != NULL && replica_is_deviant(v->replica, n->id));
    sink_kv_str(s, "exposed", get_node_orphan_service_warning(v->exposure, n));
    sink_kv_bool(s, "old_monitor", node_runs_outdated_monitor_process(v->exposure, n));
    sink_kv_str(s, "trouble", get_node_reported_problem(v->exposure, n));
    view_loop(v, n, s);
    sink_kv_str(s, "aio_wanting",
                v->aio_room != NULL && n->id == v->self ? aio_limit_get_warning(v->aio_room)
                                                        : NULL);
    sink_kv_str(s, "version", v->peers != NULL ? peers_version(v->peers, n->id) : NULL);
    view_keys(v, n, s);
    sink_kv_uint(s, "level_min", n->level_min);
    sink_kv_uint(s, "level_max", n->level_max);
    sink_kv_uint(s, "since_ms", n->since_ms);
    sink_kv_str(s, "cause", cause_name(n->why.cause));
    sink_kv_uint(s, "groups", groups);
    sink_kv_uint(s, "groups_isolated", isolated);
    sink_kv_uint(s, "groups_in_turn", in_turn);
    view_lease(v, n, s);
    sink_kv_str(s, "refused", view_node_refused(v, n));
    view_node_types(v, n, s);
    view_interfaces(v, n->interfaces, n->interface_count, s);
    view_node_policy(v, n, s);
    sink_end(s);
}

void view_nodes(const struct view *v, struct sink *s)
{
    sink_array_begin(s);
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        view_node(v, n, s);
    sink_end(s);
}

/* --------------------------------------------------------------------- status */

/* The functional level in force, and the one that it could be raised to. */
static void view_level(const struct view *v, struct sink *s)
{
    sink_kv_uint(s, "level", cluster_level(v->cluster));
    sink_kv_uint(s, "level_possible", highest_common_level(v->cluster));
}

/* Write the names of the resources in maintenance. Their failures have no consequences, and
 * operators easily forget them. */
static void view_maintenance(const struct view *v, struct sink *s)
{
    const struct group *g = NULL;

    sink_kv_array_begin(s, "maintenance");
    while ((g = cluster_next_group(v->cluster, g)) != NULL)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (g->resources[i]->maintenance && !g->resources[i]->with_cluster)
                sink_str(s, g->resources[i]->name);
    sink_end(s);
}

static void view_cluster_maintenance(const struct view *v, struct sink *s)
{
    const struct maintenance *m = cluster_maintenance(v->cluster);

    sink_str(s, "cluster_maintenance");
    if (!cluster_in_maintenance(v->cluster)) {
        sink_nil(s);
        return;
    }
    sink_map(s, 3);
    sink_kv_uint(s, "since_ms", m->since_ms);
    sink_kv_bool(s, "probing", !m->on);
    view_authorship(v, "by", m->by, s);
}

/* Write the members that answer this node, but refuse it, each with its reason. */
static void view_refused_by(const struct view *v, struct sink *s)
{
    struct consensus_server server;

    sink_kv_array_begin(s, "refused_by");
    for (unsigned i = 0; v->peers != NULL && consensus_server_at(v->consensus, i, &server); i++) {
        if (peers_refusal(v->peers, server.id) == NULL)
            continue;
        sink_map(s, 3);
        sink_kv_uint(s, "id", server.id);
        sink_kv_str(s, "node", replica_label(v->replica, server.id).text);
        sink_kv_str(s, "text", peers_refusal(v->peers, server.id));
    }
    sink_end(s);
}

/* A node that was started without a quorum has no state yet, but its keyring knows. */
static bool is_secured(const struct view *v)
{
    return cluster_is_secured(v->cluster) || (v->keyring != NULL && keyring_is_secured(v->keyring));
}

const char *view_open_at(const struct view *v, char *text, size_t size)
{
    const struct address *listen = v->config != NULL ? &v->config->listen : NULL;
    bool reachable = listen != NULL && listen->port != 0 && !address_is_loopback(listen);

    return reachable && !is_secured(v) ? address_format(listen, text, size) : NULL;
}

static void view_security(const struct view *v, struct sink *s)
{
    uint64_t until_ms = v->keyring != NULL ? tls_own_expiry_ms(keyring_get_own_key(v->keyring)) : 0;
    char text[300];

    sink_kv_bool(s, "secured", is_secured(v));
    view_number_or_nil("certificate_until_ms", until_ms, s);
    sink_kv_str(s, "open_at", view_open_at(v, text, sizeof text));
}

void view_status(const struct view *v, struct sink *s)
{
    uint32_t leader = consensus_leader(v->consensus);
    unsigned voters, voters_up;
    char text[256];
    bool lacking = space_is_lacking(v->cluster, v->consensus, text, sizeof text);

    quorum_count_voters(v, &voters, &voters_up);
    sink_map_begin(s);
    view_cluster_modes(v, s);
    view_cluster_maintenance(v, s);
    view_disk_witness(v, s);
    view_tiebreaker(v, s);
    view_level(v, s);
    view_security(v, s);
    view_refused_by(v, s);
    view_replica_status(v, s);
    view_maintenance(v, s);
    sink_kv_uint(s, "voters", voters);
    sink_kv_uint(s, "voters_up", voters_up);
    sink_kv_str(s, "name", cluster_name(v->cluster));
    sink_kv_uint(s, "epoch", cluster_epoch(v->cluster));
    sink_kv_str(s, "node", view_node_name(v, v->self));
    sink_kv_str(s, "leader", view_node_name(v, leader));
    sink_kv_uint(s, "term", consensus_term(v->consensus));
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    sink_kv_bool(s, "quorum", quorum_is_present(v));
    sink_kv_str(s, "read_only", lacking ? text : NULL);
    sink_kv_str(s, "copies_differ", v->replica != NULL ? replica_split(v->replica) : NULL);
    sink_str(s, "nodes");
    view_nodes(v, s);
    sink_str(s, "groups");
    view_groups(v, s);
    sink_end(s);
}

/* Timing settings, named as in the configuration file. */
static void view_timing(const struct config *c, struct sink *s)
{
    sink_kv_str(s, "voters", c->fixed_roles ? "fixed" : "automatic");
    sink_kv_map(s, "timing", 8);
    sink_kv_str(s, "profile", c->profile_in_force);
    sink_kv_uint(s, "lease_ms", c->timing.lease_ms);
    sink_kv_uint(s, "direct_lease_ms", c->timing.direct_lease_ms);
    sink_kv_uint(s, "pulse_ms", c->timing.pulse_ms);
    sink_kv_uint(s, "election_ms", c->timing.election_ms);
    sink_kv_uint(s, "heartbeat_ms", c->timing.heartbeat_ms);
    sink_kv_uint(s, "guard_ms", c->timing.guard_ms);
    sink_kv_uint(s, "voter_grace_ms", c->voter_grace_ms);
}

void view_settings(const struct view *v, struct sink *s)
{
    sink_map_begin(s);
    view_cluster_modes(v, s);
    view_cluster_maintenance(v, s);
    view_replica_status(v, s);
    sink_kv_str(s, "name", cluster_name(v->cluster));
    sink_kv_uint(s, "epoch", cluster_epoch(v->cluster));
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    view_level(v, s);
    view_number_or_nil("changed_index", cluster_settings(v->cluster)->changed_index, s);
    view_number_or_nil("removed_index", cluster_settings(v->cluster)->removed_index, s);
    view_properties(OBJECT_CLUSTER, cluster_settings(v->cluster), s);
    if (cluster_tiebreaker(v->cluster) != NULL)
        sink_kv_str(s, "tiebreaker", tiebreaker_kind_name(cluster_tiebreaker(v->cluster)->kind));
    if (v->config != NULL)
        view_timing(v->config, s);
    sink_end(s);
}

/* ------------------------------------------------------------------------ why */

static void view_why_head(const struct view *v, const char *kind, struct sink *s)
{
    view_cluster_modes(v, s);
    view_cluster_maintenance(v, s);
    view_replica_status(v, s);
    sink_kv_str(s, "kind", kind);
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    sink_kv_uint(s, "now_ms", view_now_ms(v));
}

/* Return whether `g` has left `n` because that was declared down: at once, or after a wait for its
 * TerminateBudget or its fencing. In the second case `n` matters only while it stays down. */
static bool is_former(const struct group *g, const struct node *n)
{
    if (n->lapse.down_index == 0 || n->id == g->owner)
        return false;
    return n->lapse.down_index == g->placement.why.index ||
           (n->id == g->placement.from && n->state == NODE_DOWN &&
            n->lapse.down_index < g->placement.why.index);
}

static void view_former(const struct view *v, const struct group *g, struct sink *s)
{
    const struct node *n = cluster_next_node(v->cluster, NULL);

    while (n != NULL && !is_former(g, n))
        n = cluster_next_node(v->cluster, n);
    if (n == NULL) {
        sink_nil(s);
        return;
    }
    sink_map(s, 4);
    sink_kv_str(s, "name", n->name);
    sink_kv_str(s, "state", node_state_name(n->state));
    sink_kv_str(s, "trouble", get_node_reported_problem(v->exposure, n));
    view_lapse(n, s);
}

/* Get the resource whose last failure is the event `e`, but only if the resource runs again or is
 * about to. The state of such a resource no longer says how it failed. NULL: `e` is not such a
 * failure. */
static const struct resource *failure_of(const struct view *v, const struct group *g,
                                         const struct event *e)
{
    const struct resource *r =
        e->object == OBJECT_RESOURCE ? cluster_resource(v->cluster, e->id) : NULL;

    return r != NULL && r->group == g && r->state != RESOURCE_FAILED &&
                   e->index == r->verdict.index && e->to == RESOURCE_FAILED && e->from != e->to
               ? r
               : NULL;
}

static void view_failures(const struct view *v, const struct group *g, struct sink *s)
{
    unsigned events = cluster_event_count(v->cluster);

    sink_kv_array_begin(s, "failures");
    for (unsigned i = 0; i < events; i++) {
        const struct event *e = cluster_event(v->cluster, i);
        const struct resource *r = failure_of(v, g, e);
        if (r == NULL)
            continue;
        sink_map(s, 4);
        sink_kv_str(s, "resource", r->name);
        sink_kv_str(s, "node", view_node_name(v, e->node));
        sink_kv_uint(s, "code", e->code);
        sink_kv_str(s, "text", e->text);
    }
    sink_end(s);
}

void view_why_group(const struct view *v, const struct group *g, const struct resource *r,
                    struct sink *s)
{
    struct arena a = {0};
    const char *left = explain_why_group_not_drained(v->cluster, g, &a);

    sink_map_begin(s);
    view_why_head(v, r == NULL ? "group" : "resource", s);
    sink_kv_str(s, "stays", left != NULL ? left : move_blocker_reason(v->cluster, g, &a));
    arena_release(&a);
    view_authorship(v, "asked", g->asked, s);
    view_failures(v, g, s);
    /* The node that the group had to leave because it was declared down, and why it lost its
     * lease. */
    sink_str(s, "former");
    view_former(v, g, s);
    sink_kv_str(s, "resource", r == NULL ? NULL : r->name);
    sink_str(s, "node");
    if (g->owner != 0)
        view_node(v, cluster_node(v->cluster, g->owner), s);
    else
        sink_nil(s);
    sink_str(s, "group");
    view_group(v, g, true, s);
    sink_end(s);
}

/* Each reason asks placement about all nodes, and a node may have thousands of groups. */
enum { STAYS_SHOWN_MAX = 200 };

static bool concerns_node(const struct group *g, const struct node *n)
{
    /* A copy that had failed runs nothing either, so a drain has not left it behind. */
    if (g->spare != CAUSE_NONE && (g->state == GROUP_OFFLINE ||
                                   (g->state == GROUP_FAILED && n->drain != DRAIN_NOT_INITIATED)))
        return false;
    return g->owner == n->id || g->drained_from == n->id;
}

void view_why_node(const struct view *v, const struct node *n, struct sink *s)
{
    const struct group *g;
    uint32_t explained = 0;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map_begin(s);
    view_why_head(v, "node", s);
    view_authorship(v, "asked", n->asked, s);
    sink_str(s, "node");
    view_node(v, n, s);
    sink_kv_array_begin(s, "groups");
    for (g = cluster_next_group(v->cluster, NULL); g != NULL; g = cluster_next_group(v->cluster, g))
        if (concerns_node(g, n)) {
            bool explains = g->owner == n->id && explained++ < STAYS_SHOWN_MAX;

            sink_map(s, 11);
            sink_kv_str(s, "name", g->name);
            sink_kv_bool(s, "saved", group_is_saved(g));
            view_group_locks(v, g, s);
            sink_kv_bool(s, "may_still_run",
                         view_group_may_still_run(v, g) || group_may_run_on_lost_node(g));
            sink_kv_str(s, "stays",
                        explains ? explain_why_group_not_drained(v->cluster, g, &a) : NULL);
            sink_kv_bool(s, "recovers", view_group_recovers(v, g));
            sink_kv_str(s, "state", group_state_name(g->state));
            sink_kv_str(s, "owner", view_node_name(v, g->owner));
            sink_kv_str(s, "drained_from", view_node_name(v, g->drained_from));
            view_why_group_is(v, "why", g, &g->why, group_state_name(g->state), s);
            view_why_group_is(v, "placed", g, &g->placement.why, NULL, s);
        }
    sink_end(s);
    sink_end(s);
}
