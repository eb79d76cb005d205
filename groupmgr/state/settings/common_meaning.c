/* Descriptions and units of the common properties. Plain data, as in common_table.c. */

#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/unmanaged.h"
#include "groupmgr/state/settings/properties.h"

#define PLAIN {0}
#define SWITCH {.words = measure_switch}
#define IN(unit_) {.unit = UNIT_##unit_}
#define CHOICE(words_) {.words = (words_)}
#define IN_OR(unit_, words_) {.unit = UNIT_##unit_, .words = (words_)}

static const struct measure_word restart_actions[] = {
    {"none", 0}, {"restart", 1}, {"failover", 2}, {NULL, 0}};
static const struct measure_word network_roles[] = {{"none", NETWORK_ROLE_NONE},
                                                    {"cluster", NETWORK_ROLE_CLUSTER},
                                                    {"all", NETWORK_ROLE_ALL},
                                                    {NULL, 0}};
static const struct measure_word embedded_actions[] = {
    {"none", 0}, {"note", 1}, {"recover", 2}, {NULL, 0}};
static const struct measure_word lease_loss_actions[] = {{"auto", LEASE_LOSS_AUTO},
                                                         {"suspend", LEASE_LOSS_SUSPEND},
                                                         {"stop", LEASE_LOSS_STOP},
                                                         {"continue", LEASE_LOSS_CONTINUE},
                                                         {NULL, 0}};
static const struct measure_word unmanaged_actions[] = {{"warn", UNMANAGED_WARN},
                                                        {"stop-at-boot", UNMANAGED_STOP_AT_BOOT},
                                                        {"stop", UNMANAGED_STOP},
                                                        {NULL, 0}};
static const struct measure_word cold_starts[] = {
    {"always", 0}, {"never", 1}, {"allowed", 2}, {NULL, 0}};
static const struct measure_word priorities[] = {{"disabled", PRIORITY_DISABLED},
                                                 {"low", PRIORITY_LOW},
                                                 {"medium", PRIORITY_MEDIUM},
                                                 {"high", PRIORITY_HIGH},
                                                 {NULL, 0}};
static const struct measure_word join_secrets[] = {
    {"founding", JOIN_SECRET_FOUNDING}, {"always", JOIN_SECRET_ALWAYS}, {NULL, 0}};
static const struct measure_word copy_counts[] = {{"none", 0}, {"all", COPIES_ALL}, {NULL, 0}};
static const struct measure_word retry_periods[] = {
    {"auto", RETRY_PERIOD_AUTO}, {"never", UINT32_MAX}, {NULL, 0}};
static const struct measure_word no_limit[] = {{"never", 0}, {NULL, 0}};
static const struct measure_word of_type[] = {{"type", UINT32_MAX}, {NULL, 0}};
static const struct measure_word of_cluster[] = {{"cluster", UINT32_MAX}, {NULL, 0}};
static const struct measure_word of_lease[] = {{"lease", 0}, {NULL, 0}};
static const struct measure_word per_node[] = {{"nodes", UINT32_MAX}, {NULL, 0}};
static const struct measure_word nothing[] = {{"none", UINT32_MAX}, {NULL, 0}};

/* clang-format off */
static const struct common_meaning resource_meanings[] = {
    {"RestartAction", "action when the resource fails; `failover` tries restarts first", CHOICE(restart_actions)},
    {"RestartThreshold", "restarts allowed per RestartPeriod before a failover", PLAIN},
    {"RestartPeriod", "period over which restarts are counted", IN(MS)},
    {"RestartDelay", "delay before a failed resource is restarted", IN(MS)},
    {"RetryPeriodOnFailure", "maximum delay before a Failed resource is retried", IN_OR(MS, retry_periods)},
    {"EmbeddedFailureAction", "action when something inside the resource fails, such as a guest OS", CHOICE(embedded_actions)},
    {"SeparateMonitor", "accepted, but has no effect", SWITCH},
    {"PendingTimeout", "a start or stop fails after this long without progress", IN(MS)},
    {"DeadlockTimeout", "accepted, but has no effect", IN(MS)},
    {"LooksAlivePollInterval", "interval of the health check; `type` uses the type's default", IN_OR(MS, of_type)},
    {"IsAlivePollInterval", "interval of the thorough health check; `type` uses the type's default", IN_OR(MS, of_type)},
    {"TerminateBudget", "time allowed for stopping after the node's lease expires", IN(MS)},
    {"SelfFencing", "run only on nodes that can self-fence (reset) in time", SWITCH},
    {"LeaseLossAction", "action when the node's lease expires; `auto` lets the type choose", CHOICE(lease_loss_actions)},
    {"SuspendTimeout", "a suspended resource is killed this long after the lease expired", IN(MS)},
    {"SameFiles", "files that must be equal on all possible owners", PLAIN},
    {"MayDiffer", "files and directories whose contents are each node's own, and stay behind in a move", PLAIN},
    {"MayBeMissing", "files and directories that the service can do without on other nodes", PLAIN},
    {"UnmanagedAction", "action when the service runs on a node where the cluster has not started it", CHOICE(unmanaged_actions)},
    {"Description", "free-form comment", PLAIN},
};

static const struct common_meaning group_meanings[] = {
    {"Description", "free-form comment", PLAIN},
    {"Copies", "number of nodes that run the group; give it when you create the group", CHOICE(copy_counts)},
    {"FailoverThreshold", "failovers allowed per FailoverPeriod; `nodes`: one per other node, and any number in retries", CHOICE(per_node)},
    {"FailoverPeriod", "period over which failovers are counted", IN(H)},
    {"Priority", "precedence for starts and capacity; disabled: never started automatically", CHOICE(priorities)},
    {"AutoFailbackType", "fail back to a preferred node when that node returns", SWITCH},
    {"FailbackWindowStart", "hour of the day from which failback is allowed", CHOICE(nothing)},
    {"FailbackWindowEnd", "hour of the day until which failback is allowed", CHOICE(nothing)},
    {"DefaultOwner", "id of the node that an operator last chose for the group", CHOICE(nothing)},
    {"ColdStartSetting", "whether an Online group starts again after all nodes were down", CHOICE(cold_starts)},
    {"ResiliencyPeriod", "time to wait for a lost node; `cluster` uses ResiliencyDefaultPeriod", IN_OR(S, of_cluster)},
    {"GroupStartDelay", "delay before the group is started automatically", IN(MS)},
    {"PreferredSite", "prefer nodes with this Site", PLAIN},
    {"AntiAffinityClassNames", "avoid nodes with a group that shares one of these names", PLAIN},
    {"AffinityClassNames", "prefer nodes with a group that shares one of these names", PLAIN},
    {"Needs", "node Capacities that the group uses, each NAME=NUMBER", PLAIN},
    {"Requires", "run only on nodes whose attributes meet these conditions, such as pingd>=1", PLAIN},
    {"Prefers", "prefer nodes whose attributes meet these conditions", PLAIN},
    {"ConditionDelay", "how long the owner may fail Requires before the group leaves", IN(MS)},
    {"GivesWay", "move away from an Online group of the same anti-affinity class", SWITCH},
    {"TrackTcp", "run on a node on which this TCP port accepts connections: PORT or HOST:PORT", PLAIN},
    {"TrackHttp", "run on a node on which this http:// URL answers with 200 to 399", PLAIN},
    {"TrackCommand", "run on a node on which this command exits with 0", PLAIN},
    {"TrackUser", "the user who runs the tracked check; empty: that of the daemon", PLAIN},
    {"TrackInterval", "interval of the tracked check", IN(MS)},
    {"TrackTimeout", "a tracked check fails after this long", IN(MS)},
    {"TrackFailures", "consecutive failed checks after which the group leaves its node", PLAIN},
    {"TrackPasses", "consecutive passed checks after which a node is suitable again", PLAIN},
    {"TrackRequired", "stop the group, instead of leaving it where it is, if the check passes on no node", SWITCH},
};

static const struct common_meaning node_meanings[] = {
    {"Description", "free-form comment", PLAIN},
    {"Site", "the node's site (a fault domain)", PLAIN},
    {"Rack", "the node's rack within its site (a fault domain)", PLAIN},
    {"Capacities", "capacity offered for the Needs of groups, each NAME=NUMBER", PLAIN},
    {"AvoidPlacement", "place groups here only if no other node can run them", SWITCH},
    {"FencingRequired", "fail over only once this node is confirmed off", SWITCH},
    {"FencingStaysOff", "leave the node powered off after fencing", SWITCH},
    {"FencingAfter", "fence the node after this long without contact, or at `lease` expiry", IN_OR(MS, of_lease)},
    {"FencingDelay", "delay before the node's first fence device is used", IN(MS)},
    {"Attributes", "fixed attributes for Requires, Prefers and agents, each NAME=VALUE", PLAIN},
};

static const struct common_meaning network_meanings[] = {
    {"Description", "free-form comment", PLAIN},
    {"Role", "what the network is used for; floating IPs need `all`", CHOICE(network_roles)},
};

static const struct common_meaning cluster_meanings[] = {
    {"Description", "free-form comment", PLAIN},
    {"ClusterEnforcedAntiAffinity", "make anti-affinity between groups mandatory", SWITCH},
    {"ClusterGroupWaitDelay", "how long groups wait for their nodes after a cold start", IN(S)},
    {"ResiliencyDefaultPeriod", "how long groups wait for a lost node before failover", IN(S)},
    {"QuarantineThreshold", "node failures per hour that trigger quarantine", CHOICE(no_limit)},
    {"QuarantineDuration", "how long a node stays in quarantine", IN(S)},
    {"MinimumNeverPreemptPriority", "groups of at least this Priority are never preempted", CHOICE(&priorities[1])},
    {"MinimumPreemptorPriority", "groups of at least this Priority may preempt others", CHOICE(&priorities[1])},
    {"DrainOnShutdown", "move groups off a node before it shuts down", SWITCH},
    {"ParallelMoves", "maximum concurrent group moves in a drain or failback", PLAIN},
    {"IgnorePersistentStateOnStartup", "start no groups after all nodes were down", SWITCH},
    {"FencingRequired", "fail over only once the lost node is confirmed off", SWITCH},
    {"UtcOffset", "offset of local time from UTC, for failback windows", IN(MIN)},
    {"JoinSecret", "who may join with the cluster secret: initial members (founding) or all (always)", CHOICE(join_secrets)},
    {"ClusterNetworks", "subnets that carry cluster traffic, besides the nodes' configured addresses", PLAIN},
    {"LinkProbeInterval", "interval of the probes of a floating IP's port; if shorter, addresses leave a dead link sooner", IN(MS)},
};

static const struct common_meaning fence_meanings[] = {
    {"FenceTimeout", "timeout for one run of the fence agent", IN(MS)},
    {"FenceRetries", "retries after the fence agent fails", PLAIN},
    {"FenceDelay", "delay before the fence device is used", IN(MS)},
};
/* clang-format on */

static const struct common_meaning *find_property_description(const struct common_meaning *table,
                                                              size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (name_equal(table[i].name, name))
            return &table[i];
    return NULL;
}
#define FIND(table, name) find_property_description(table, sizeof(table) / sizeof((table)[0]), name)

const struct common_meaning *common_meaning(enum object_kind object, const char *name)
{
    switch (object) {
    case OBJECT_NODE:
        return FIND(node_meanings, name);
    case OBJECT_GROUP:
        return FIND(group_meanings, name);
    case OBJECT_RESOURCE:
        return FIND(resource_meanings, name);
    case OBJECT_CLUSTER:
        return FIND(cluster_meanings, name);
    case OBJECT_NETWORK:
        return FIND(network_meanings, name);
    case OBJECT_INTERFACE:
        break;
    }
    return NULL;
}

const struct common_meaning *describe_fence_property(const char *name)
{
    return FIND(fence_meanings, name);
}
