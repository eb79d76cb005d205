/* Shows how current the node's own copy of the cluster state is. Without a Raft leader it is
 * outdated, and even what it says about this node's own services may no longer be true. */
#include "base/clock.h"
#include "consensus/consensus.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "node/status/views/parts.h"
#include "node/status/views/quorum.h"
#include "node/status/views/view_pair.h"

const char *view_running_resource(const struct cluster *c, uint32_t node)
{
    const struct group *g = NULL;

    while ((g = cluster_next_group(c, g)) != NULL)
        for (unsigned i = 0; g->owner == node && i < g->resource_count; i++)
            if (g->resources[i]->state != RESOURCE_OFFLINE &&
                g->resources[i]->state != RESOURCE_FAILED)
                return g->resources[i]->name;
    return NULL;
}

/* Get the wall-clock time by which the monitor process had stopped all services of this node. That
 * is one lease after the last log entry arrived, because this node asked for its last lease renewal
 * before then; or later, if a service has used its TerminateBudget. Returns 0 if the time is in the
 * future, or is unknown because this daemon has applied no entry or has no monitor process. */
static uint64_t compute_time_services_stopped(const struct view *v, uint64_t arrived_ms,
                                              uint64_t now_ms)
{
    const struct node *self = cluster_node(v->cluster, v->self);
    uint64_t lease_ms = self != NULL ? self->life.lease_ms : 0;
    uint64_t end_ms = v->executor != NULL ? executor_last_end_ms(v->executor) : 0;

    if (lease_ms == 0 && v->config != NULL)
        lease_ms = v->config->timing.lease_ms;
    if (arrived_ms == 0 || lease_ms == 0 || end_ms == 0 || arrived_ms + lease_ms > now_ms)
        return 0;
    if (end_ms < arrived_ms + lease_ms)
        end_ms = arrived_ms + lease_ms;
    return clock_wall_ms() - (now_ms - end_ms);
}

static const char *get_name_or_configured_default(const char *name, const char *configured)
{
    return name != NULL && name[0] != '\0' ? name : configured;
}

static bool raft_log_is_idle(const struct view *v)
{
    return v->replica != NULL && replica_cluster(v->replica) == v->cluster &&
           replica_rests(v->replica);
}

uint64_t view_now_ms(const struct view *v)
{
    return raft_log_is_idle(v) ? replica_now_ms(v->replica) : cluster_now_ms(v->cluster);
}

/* Get the last boot time at which this replica is known to have been current; 0: this process has
 * applied no entry. */
static uint64_t get_time_replica_was_current(const struct view *v)
{
    return raft_log_is_idle(v) ? replica_rest(v->replica).began_ms + replica_rest(v->replica).ms
                               : consensus_arrived_ms(v->consensus);
}

uint64_t get_replica_update_time(const struct view *v)
{
    uint64_t arrived_ms = get_time_replica_was_current(v);

    return arrived_ms != 0 ? clock_wall_ms() - (clock_boot_ms() - arrived_ms) : 0;
}

bool replica_log_has_data(const struct view *v)
{
    struct consensus_end end;

    consensus_log_end(v->consensus, &end);
    return end.index > 1; /* The first Raft log entry holds only the membership. */
}

void view_replica_status(const struct view *v, struct sink *s)
{
    if (v->consensus == NULL) {
        sink_kv_str(s, "copy", NULL);
        return;
    }
    uint64_t arrived_ms = get_time_replica_was_current(v), now_ms = clock_boot_ms();
    bool runs = v->executor != NULL && !executor_is_idle(v->executor);
    const struct pair pair = view_get_pair(v);

    sink_kv_map(s, "copy", 11);
    sink_kv_str(s, "cluster",
                get_name_or_configured_default(cluster_name(v->cluster),
                                               v->config != NULL ? v->config->cluster : NULL));
    sink_kv_str(s, "node",
                get_name_or_configured_default(view_node_name(v, v->self),
                                               v->config != NULL ? v->config->node : NULL));
    sink_kv_bool(s, "quorum", quorum_is_present(v));
    sink_kv_uint(s, "as_of_ms", get_replica_update_time(v));
    sink_kv_bool(s, "has_data", replica_log_has_data(v));
    sink_kv_bool(s, "had_services", view_running_resource(v->cluster, v->self) != NULL);
    sink_kv_bool(s, "runs_services", runs);
    sink_kv_bool(s, "keeps_lease", pair_keeps_own_lease(&pair));
    sink_kv_uint(s, "suspended",
                 v->executor != NULL ? executor_get_suspended_count(v->executor) : 0);
    sink_kv_uint(s, "continuing", runs ? executor_count_running_without_lease(v->executor) : 0);
    sink_kv_uint(s, "ended_by_ms", runs ? 0 : compute_time_services_stopped(v, arrived_ms, now_ms));
}
