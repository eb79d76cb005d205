/* Common properties in words for people, with their units. Plain data, as in common_table.c. */

#include "groupmgr/properties.h"
#include "groupmgr/state/record.h"

#define PLAIN \
    {         \
        0     \
    }
#define SWITCH                  \
    {                           \
        .words = measure_switch \
    }
#define IN(unit_)            \
    {                        \
        .unit = UNIT_##unit_ \
    }
#define CHOICE(words_)    \
    {                     \
        .words = (words_) \
    }
#define IN_OR(unit_, words_)                    \
    {                                           \
        .unit = UNIT_##unit_, .words = (words_) \
    }

static const struct measure_word restart_actions[] = {
    {"none", 0}, {"restart", 1}, {"failover", 2}, {NULL, 0}};
static const struct measure_word network_roles[] = {{"none", NETWORK_ROLE_NONE},
                                                    {"cluster", NETWORK_ROLE_CLUSTER},
                                                    {"all", NETWORK_ROLE_ALL},
                                                    {NULL, 0}};
static const struct measure_word embedded_actions[] = {
    {"none", 0}, {"note", 1}, {"recover", 2}, {NULL, 0}};
static const struct measure_word cold_starts[] = {
    {"always", 0}, {"never", 1}, {"allowed", 2}, {NULL, 0}};
static const struct measure_word priorities[] = {{"disabled", PRIORITY_DISABLED},
                                                 {"low", PRIORITY_LOW},
                                                 {"medium", PRIORITY_MEDIUM},
                                                 {"high", PRIORITY_HIGH},
                                                 {NULL, 0}};
static const struct measure_word join_secrets[] = {
    {"founding", JOIN_SECRET_FOUNDING}, {"always", JOIN_SECRET_ALWAYS}, {NULL, 0}};
static const struct measure_word no_period[] = {{"never", UINT32_MAX}, {NULL, 0}};
static const struct measure_word no_limit[] = {{"never", 0}, {NULL, 0}};
static const struct measure_word of_type[] = {{"type", UINT32_MAX}, {NULL, 0}};
static const struct measure_word of_cluster[] = {{"cluster", UINT32_MAX}, {NULL, 0}};
static const struct measure_word of_lease[] = {{"lease", 0}, {NULL, 0}};
static const struct measure_word per_node[] = {{"nodes", UINT32_MAX}, {NULL, 0}};
static const struct measure_word nothing[] = {{"none", UINT32_MAX}, {NULL, 0}};

/* clang-format off */
static const struct common_meaning resource_meanings[] = {
    {"RestartAction", "what is done when it fails; failover: after restarts did not help", CHOICE(restart_actions)},
    {"RestartThreshold", "restarts in a RestartPeriod, before a failover", PLAIN},
    {"RestartPeriod", "time in which restarts are counted", IN(MS)},
    {"RestartDelay", "time before a restart", IN(MS)},
    {"RetryPeriodOnFailure", "longest time until a retry, when nothing helped", IN_OR(MS, no_period)},
    {"EmbeddedFailureAction", "when something within it fails, such as a guest", CHOICE(embedded_actions)},
    {"SeparateMonitor", "without effect", SWITCH},
    {"PendingTimeout", "time without progress in starting or stopping, then it has failed", IN(MS)},
    {"DeadlockTimeout", "without effect", IN(MS)},
    {"LooksAlivePollInterval", "time between two quick checks; type: as its type says", IN_OR(MS, of_type)},
    {"IsAlivePollInterval", "time between two thorough checks; type: as its type says", IN_OR(MS, of_type)},
    {"TerminateBudget", "time that it has to stop, once its node has lost its lease", IN(MS)},
    {"SelfFencing", "runs only where the node resets itself in time", SWITCH},
    {"Description", "for people", PLAIN},
};

static const struct common_meaning group_meanings[] = {
    {"Description", "for people", PLAIN},
    {"FailoverThreshold", "failovers in a FailoverPeriod; nodes: one for each other node", CHOICE(per_node)},
    {"FailoverPeriod", "time in which failovers are counted", IN(H)},
    {"Priority", "who starts first and gets room; disabled: not started by the cluster", CHOICE(priorities)},
    {"AutoFailbackType", "goes back to a node that it prefers, when that is there again", SWITCH},
    {"FailbackWindowStart", "first hour of the day in which it may go back", CHOICE(nothing)},
    {"FailbackWindowEnd", "hour of the day until which it may go back", CHOICE(nothing)},
    {"DefaultOwner", "id of the node where somebody wanted it last", CHOICE(nothing)},
    {"ColdStartSetting", "starts after all nodes were down; always and allowed: if it was wanted", CHOICE(cold_starts)},
    {"ResiliencyPeriod", "time that it waits for a lost node; cluster: ResiliencyDefaultPeriod", IN_OR(S, of_cluster)},
    {"GroupStartDelay", "time before the cluster starts it", IN(MS)},
    {"PreferredSite", "Site of the nodes that it prefers", PLAIN},
    {"AntiAffinityClassNames", "keeps apart from groups that share one", PLAIN},
    {"AffinityClassNames", "is drawn to groups that share one", PLAIN},
    {"Needs", "of the Capacities of its node, each NAME=NUMBER", PLAIN},
};

static const struct common_meaning node_meanings[] = {
    {"Description", "for people", PLAIN},
    {"Site", "where it is: a fault domain", PLAIN},
    {"Rack", "where in its site: a fault domain", PLAIN},
    {"Capacities", "what it has for the Needs of groups, each NAME=NUMBER", PLAIN},
    {"AvoidPlacement", "receives groups only if no other node can", SWITCH},
    {"FencingRequired", "its groups wait until it is known to be off", SWITCH},
    {"FencingStaysOff", "is not switched on again after fencing", SWITCH},
    {"FencingAfter", "time of silence, then it is fenced; lease: when its lease is over", IN_OR(MS, of_lease)},
    {"FencingDelay", "time before its first fence device is used", IN(MS)},
};

static const struct common_meaning network_meanings[] = {
    {"Description", "for people", PLAIN},
    {"Role", "what it is for; only with `all` may a resource be given an address in it", CHOICE(network_roles)},
};

static const struct common_meaning cluster_meanings[] = {
    {"Description", "for people", PLAIN},
    {"ClusterEnforcedAntiAffinity", "a group never goes to a node with one that it keeps apart from", SWITCH},
    {"ClusterGroupWaitDelay", "time that groups wait for their nodes, after all were down", IN(S)},
    {"ResiliencyDefaultPeriod", "time that groups wait for a lost node to come back", IN(S)},
    {"QuarantineThreshold", "losses of a node in an hour, then it is in quarantine", CHOICE(no_limit)},
    {"QuarantineDuration", "time that a quarantine lasts", IN(S)},
    {"MinimumNeverPreemptPriority", "groups of at least this Priority are never pushed out", CHOICE(&priorities[1])},
    {"MinimumPreemptorPriority", "groups of at least this Priority push out others", CHOICE(&priorities[1])},
    {"DrainOnShutdown", "a node that stops moves its groups away first", SWITCH},
    {"ParallelMoves", "groups that move at once in a drain or failback", PLAIN},
    {"IgnorePersistentStateOnStartup", "after all nodes were down, no group is started", SWITCH},
    {"FencingRequired", "groups of a lost node wait until it is known to be off", SWITCH},
    {"UtcOffset", "local time is so far ahead of UTC, for the failback windows", IN(MIN)},
    {"JoinSecret", "whom the founders' secret admits; founding: the founders; always: any node", CHOICE(join_secrets)},
};

static const struct common_meaning fence_meanings[] = {
    {"FenceTimeout", "time that one call of its agent may take", IN(MS)},
    {"FenceRetries", "how many more times it is tried", PLAIN},
    {"FenceDelay", "time before it is used", IN(MS)},
};
/* clang-format on */

static const struct common_meaning *find(const struct common_meaning *table, size_t count,
                                         const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (name_equal(table[i].name, name))
            return &table[i];
    return NULL;
}
#define FIND(table, name) find(table, sizeof(table) / sizeof((table)[0]), name)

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

const struct common_meaning *fence_meaning(const char *name)
{
    return FIND(fence_meanings, name);
}
