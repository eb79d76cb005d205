/* The answer to cluster.attention: gathers what this node knows, and writes the health warnings
 * that attention_collect_warnings() derives from it. */
#include <limits.h>

#include "base/clock.h"
#include "consensus/consensus.h"
#include "groupmgr/check.h"
#include "node/checks/standby.h"
#include "node/host/aio_limit.h"
#include "node/peers/datagrams_serve.h"
#include "node/peers/peers.h"
#include "node/peers/self_report.h"
#include "node/peers/space.h"
#include "node/quorum/membership/rollback.h"
#include "node/replica/history/renewal_gaps.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "node/status/views/parts.h"
#include "node/status/views/quorum.h"
#include "node/status/views/view_pair.h"
#include "node/status/warnings/attention.h"

static struct member_facts gather_facts_about_node(const struct view *v, uint32_t id,
                                                   struct arena *a)
{
    const struct node *n = cluster_node(v->cluster, id);
    enum consensus_role role;
    struct member_facts m = {
        .id = id,
        .name = n != NULL ? n->name : arena_printf(a, "%s", replica_label(v->replica, id).text),
        .votes = consensus_role_of(v->consensus, id, &role) && role == CONSENSUS_VOTER};

    if (v->peers != NULL) {
        m.udp_blocked = udp_to_node_is_blocked(peers_get_datagrams(v->peers), id);
        m.version = peers_version(v->peers, id);
        m.refuses = peers_refusal(v->peers, id);
        m.distrust = peers_distrust(v->peers, id);
        m.certificate_until_ms = peers_expiry(v->peers, id);
    }
    if (v->marks != NULL) {
        m.forked = rollback_peer_has_forked(v->marks, id);
        m.clone = rollback_get_clone_refusal(v->marks, id);
        /* Without quorum no node is declared down, so a rejection must not expire. */
        if (!quorum_is_present(v))
            m.refused = rollback_get_last_refusal(v->marks, id, UINT64_MAX);
        else if (n != NULL)
            m.refused = view_node_refused(v, n);
    }
    if (id == v->self && v->aio_room != NULL)
        m.aio = aio_limit_get_warning(v->aio_room);
    if (id == v->self)
        m.fork_cost = fork_snapshot_last_cost();
    if (n != NULL) {
        m.deviant = replica_is_deviant(v->replica, id);
        m.trouble = get_node_reported_problem(v->exposure, n);
        m.exposed = get_node_orphan_service_warning(v->exposure, n);
        for (const struct node *o = NULL; (o = cluster_next_node(v->cluster, o)) != NULL;)
            if (m.misses == NULL && node_reports_peer_unreachable(v->exposure, n, o))
                m.misses = o->name;
    }
    return m;
}

/* List the nodes in the cluster state, then the other Raft servers. A joining node is neither. */
static void gather_members(const struct view *v, struct attention_facts *facts, struct arena *a)
{
    struct consensus_server server;
    const struct node *n = NULL;
    unsigned servers = 0, count = 0;

    while (consensus_server_at(v->consensus, servers, &server))
        servers++;
    struct member_facts *members = arena_alloc(a, (NODES_MAX + servers + 1) * sizeof *members);
    while ((n = cluster_next_node(v->cluster, n)) != NULL)
        members[count++] = gather_facts_about_node(v, n->id, a);
    for (unsigned i = 0; consensus_server_at(v->consensus, i, &server); i++)
        if (server.id != v->self && cluster_node(v->cluster, server.id) == NULL)
            members[count++] = gather_facts_about_node(v, server.id, a);
    if (cluster_node(v->cluster, v->self) == NULL)
        members[count++] = gather_facts_about_node(v, v->self, a);
    facts->members = members;
    facts->member_count = count;
}

/* Gather health inputs for a past time. Only the cluster state is known for it, not the voters or
 * the problems that nodes self-report. */
static struct attention_facts gather_past_health_facts(const struct view *v, uint64_t now_ms,
                                                       struct arena *a)
{
    struct member_facts *members = arena_alloc(a, NODES_MAX * sizeof *members);
    struct attention_facts facts = {
        .cluster = v->cluster,
        .now_ms = now_ms,
        .quorum = !log_gap_outlasts_leases(v->cluster, cluster_now_ms(v->cluster), now_ms),
        .as_of_ms = cluster_now_ms(v->cluster),
        .has_data = true,
        .members = members};
    const struct node *n = NULL;

    while ((n = cluster_next_node(v->cluster, n)) != NULL)
        members[facts.member_count++] = (struct member_facts){.id = n->id, .name = n->name};
    return facts;
}

static struct attention_facts gather_current_health_facts(const struct view *v, uint64_t now_ms,
                                                          struct arena *a)
{
    enum { TEXT_BYTES = 300 };
    char *no_space = arena_alloc(a, TEXT_BYTES);
    struct attention_facts facts = {
        .cluster = v->cluster,
        .now_ms = now_ms,
        .quorum = quorum_is_present(v),
        .stalled = quorum_is_stalled(v),
        .leases_stalled = quorum_lacks_leases(v),
        .as_of_ms = get_replica_update_time(v),
        .has_data = replica_log_has_data(v),
        .suspended = v->executor != NULL ? executor_get_suspended_count(v->executor) : 0,
        .read_only =
            space_is_lacking(v->cluster, v->consensus, no_space, TEXT_BYTES) ? no_space : NULL,
        .pair = view_get_pair(v),
        .checks = standby_record(v->standby),
        .predictions = check_record_list(standby_record(v->standby), CHECK_DISK_GUARD),
        .guests = check_record_list(standby_record(v->standby), CHECK_GUESTS),
        .boot_ms = clock_boot_ms(),
        .copies_differ = replica_split(v->replica),
        .snapshot_fault = consensus_snapshot_fault(v->consensus),
        .open_at = view_open_at(v, arena_alloc(a, TEXT_BYTES), TEXT_BYTES)};
    struct state_fault fault;

    if (find_suspected_policy_fault(v->cluster, &fault))
        facts.policy_fault = arena_printf(a, "%s", fault.text);
    gather_members(v, &facts, a);
    return facts;
}

void view_gather_health_facts(const struct view *v, uint64_t now_ms, struct arena *a,
                              struct attention_facts *ret)
{
    *ret = v->consensus != NULL ? gather_current_health_facts(v, now_ms, a)
                                : gather_past_health_facts(v, now_ms, a);
}

static void write_suggested_action(const struct attention_action *action, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "label", action->label);
    sink_kv_str(s, "method", action->method);
    sink_kv_map_begin(s, "params");
    sink_kv_str(s, "name", action->name);
    if (action->option != NULL)
        sink_kv_bool(s, action->option, action->option_value);
    if (action->flags != 0)
        sink_kv_uint(s, "flags", action->flags);
    sink_end(s);
    sink_kv_bool(s, "destructive", action->destructive);
}

static void write_traits(unsigned traits, struct sink *s)
{
    const char *names[sizeof traits * CHAR_BIT];
    unsigned count = 0;

    for (unsigned trait = 1; trait <= traits; trait <<= 1)
        if ((traits & trait) != 0 && attention_trait_name(trait) != NULL)
            names[count++] = attention_trait_name(trait);
    sink_kv_array(s, "traits", count);
    for (unsigned i = 0; i < count; i++)
        sink_str(s, names[i]);
}

static void write_defects(const struct attention_defects *l, struct sink *s)
{
    sink_kv_array(s, "defects", l->count);
    for (unsigned i = 0; i < l->count; i++) {
        const struct attention_defect *d = &l->items[i];

        sink_map(s, 8);
        sink_kv_str(s, "group", d->resource->group->name);
        sink_kv_str(s, "resource", d->resource->name);
        sink_kv_str(s, "node", d->node);
        sink_kv_str(s, "path", d->path);
        sink_kv_str(s, "text", d->text);
        sink_kv_str(s, "remedy", d->remedy);
        sink_kv_str(s, "accept", d->accept);
        sink_kv_bool(s, "in_text", d->is_in_text);
    }
    sink_kv_uint(s, "defects_omitted", l->omitted);
}

void view_attention_item(const struct attention_item *item, struct sink *s)
{
    const struct attention_kind_info *kind = attention_kind_info(item->kind);
    unsigned count = item->names.count;
    unsigned named = count < ATTENTION_NAMES_MAX ? count : ATTENTION_NAMES_MAX;

    sink_map(s, 20);
    sink_kv_str(s, "key", item->key);
    sink_kv_str(s, "kind", kind->name);
    sink_kv_str(s, "severity", severity_name(item->severity));
    sink_kv_str(s, "object", object_kind_name(kind->object));
    sink_kv_bool(s, "replicated", attention_kind_has(item->kind, TRAIT_REPLICATED));
    sink_kv_bool(s, "stops_roll", attention_stops_roll(item->kind, item->severity));
    write_traits(kind->traits, s);
    sink_kv_array(s, "names", named);
    for (unsigned i = 0; i < named; i++)
        sink_str(s, item->names.first[i]);
    sink_kv_uint(s, "count", count);
    sink_kv_uint(s, "since_ms", item->since_ms);
    sink_kv_uint(s, "until_ms", item->until_ms);
    sink_kv_str(s, "title", item->title);
    sink_kv_str(s, "text", item->text);
    sink_kv_str(s, "detail", item->detail);
    sink_kv_str(s, "does", item->does);
    sink_kv_str(s, "advice", item->advice);
    sink_kv_str(s, "resource", item->resource);
    write_defects(&item->defects, s);
    sink_kv_array(s, "actions", item->action_count);
    for (unsigned i = 0; i < item->action_count; i++)
        write_suggested_action(&item->actions[i], s);
}

void view_attention(const struct view *v, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct attention_facts facts = gather_current_health_facts(v, clock_wall_ms(), &a);
    struct attention found;

    attention_collect_warnings(&facts, &found);
    sink_map(s, 4);
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    sink_kv_bool(s, "quorum", facts.quorum);
    view_replica_status(v, s);
    sink_kv_array(s, "items", found.count);
    for (unsigned i = 0; i < found.count; i++)
        view_attention_item(&found.items[i], s);
    attention_release(&found);
}
