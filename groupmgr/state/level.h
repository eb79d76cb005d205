/* The functional level: what all members understand. An operator raises it when a rolling
 * upgrade is over (the ClusterFunctionalLevel of Windows).
 *
 * Each build knows a range of levels. The state has one level. At that level, every build applies
 * each command exactly like the oldest build that knows the level. So even a new build treats a
 * property of a later level as unknown. For a resource, it is taken as a private property of the
 * resource's type. For other objects, it is refused as a wrong name, with the code that wrong names
 * always had. (Another code would make the replicas differ, since answers are part of the state.)
 * Usually such a command never reaches the log: the node that the client calls refuses it in
 * cluster_level_check(). An older node does not know the property and proposes the command, which
 * does no harm.
 *
 * An older build could not even read a command of a later kind. A node proposes such a command only
 * if its own replica shows that the level is in force. So the entry that raised the level
 * comes before the command in the log, however old that copy is. The same goes for fields of a
 * later level, such as the author of a command.
 *
 * Invariant: every member knows the level, always:
 * - the level is raised only if each member knows the new one, as it said when it last came up;
 * - a node whose build does not know the level can neither join nor come up.
 * Joining, coming up and raising the level are all commands, so the log orders them: if such a node
 * came first, the level is not raised; if the level was raised first, the node is refused.
 * The level never goes down: the state may already hold what only this level allows.
 *
 * A recovery (recover.c) is allowed at every level, since raising the level would need the majority
 * that was lost. Every build that knows levels can read the recovery command. A build from before
 * levels cannot read it, but such a build is refused: it reports no epoch, so it counts as
 * belonging to the first epoch. */
#ifndef HOLDFAST_GROUPMGR_STATE_LEVEL_H
#define HOLDFAST_GROUPMGR_STATE_LEVEL_H

#include <stdint.h>

struct cluster;
struct level_range;
struct node_record;
struct reply;

/* The functional level that introduced each feature or changed rule. Each comment describes the
 * behaviour below that level; search for the constant to find the code. Even a new message text
 * needs a level, since replies and events are part of the state. */
enum {
    RENEWAL_FLAGS_LEVEL = 2, /* COMPAT(level 1): renewals have no flags. */

    ACCESS_LEVEL = 3,         /* COMPAT(level 2): no keys, permissions or authors (access.h). */
    CALL_UNTIL_LEVEL = 3,     /* COMPAT(level 2): commands have no `until_ms`. */
    CAUSE_NODE_LEVEL = 3,     /* COMPAT(level 2): the cause of an event names no node. */
    CHANGED_LEVEL = 3,        /* COMPAT(level 2): no `changed_index` and no `expect`. */
    CLOCK_BACK_LEVEL = 3,     /* COMPAT(level 2): the cluster's time never goes back. */
    CLUSTER_RENAME_LEVEL = 3, /* COMPAT(level 2): CLUSTER_INIT does not rename a cluster. */
    DIGEST_VOTE_LEVEL = 3,    /* COMPAT(level 2): a replica is compared only with the leader's. */
    EPOCH_TOKENS_LEVEL = 3,   /* COMPAT(level 2): fencing tokens lack the epoch. */
    FAILED_WAITS_LEVEL = 3,   /* COMPAT(level 2): a group that failed stays Offline on its owner. */
    FAST_SHUTDOWN_LEVEL = 3,  /* COMPAT(level 2): a stopping node has a fixed limit of moves. */
    FENCE_UPDATE_LEVEL = 3,   /* COMPAT(level 2): an unchanged fence parameter counts as changed. */
    GUID_LEVEL = 3,           /* COMPAT(level 2): objects cannot be addressed by GUID. */
    EXPIRY_TIME_LEVEL = 3,    /* COMPAT(level 2): the time of a lease expiry is not stored. */
    LEASE_RESTART_LEVEL = 3,  /* COMPAT(level 2): a stop after a lost lease counts as a failure. */
    LIFE_FACTS_LEVEL = 3,     /* COMPAT(level 2): no struct life_facts. */
    MAJORITY_ENDS_LEVEL = 3,  /* COMPAT(level 2): nodes do not know peer.majority_ends. */
    MONITOR_KILLED_LEVEL = 3, /* COMPAT(level 2): no CAUSE_LAPSE_MONITOR_KILLED. */
    NETWORKS_LEVEL = 3,       /* COMPAT(level 2): no networks. */
    OUTCOMES_LEVEL = 3,       /* COMPAT(level 2): no REPORT_STAYS_ONLINE, _ENDED or _OBSTACLE. */
    PERSISTENT_LEVEL = 3,     /* COMPAT(level 2): *_SET cannot change the desired state. */
    /* COMPAT(level 2): a preempted group is queued again at once if its start is cancelled. */
    PREEMPTED_TOO_LEVEL = 3,
    PROPERTY_DIGEST_LEVEL = 3, /* COMPAT(level 2): private properties have no separate digest. */
    REGISTRY_LEVEL = 3,        /* COMPAT(level 2): no registry. */
    RENAME_LEVEL = 3,          /* COMPAT(level 2): groups and resources cannot be renamed. */
    REPLACE_LEVEL = 3,         /* COMPAT(level 2): no NODE_EVICT_REPLACE. */
    REPLAN_LEVEL = 3,          /* COMPAT(level 2): a new UtcOffset does not reschedule failbacks. */
    SINGULAR_LEVEL = 3,        /* COMPAT(level 2): a refusal says "1 groups". */
    TRIED_LEVEL = 3,           /* COMPAT(level 2): placement ignores where a group has failed. */
    TYPES_LEVEL = 3,           /* COMPAT(level 2): no NODE_TYPES and no drivers. */
    /* COMPAT(level 2): cancelling a queued online does not cancel planned resource starts. */
    UNWANTED_START_LEVEL = 3,
    WAIT_GOES_ON_LEVEL = 3, /* COMPAT(level 2): NODE_SET ends the wait of a cold start. */
    /* COMPAT(level 2): a resource may start on a node that is down or is no possible owner, and a
     * group may return to a node that has become a witness. */
    ABLE_NODES_LEVEL = 3,
    /* COMPAT(level 2): a group in which only a provider runs is Offline. */
    ALL_COUNT_LEVEL = 3,
    /* COMPAT(level 2): a group is Offline, not Pending, while a lost node may still run it. */
    ENDING_SHOWN_LEVEL = 3,
    /* COMPAT(level 2): a running resource can move into a group that a cold start holds back. */
    HELD_MOVE_LEVEL = 3,
    /* COMPAT(level 2): the settings that a resource was started with are not kept (in_force.h). */
    IN_FORCE_LEVEL = 3,
    /* COMPAT(level 2): clients cannot set a property above its old maximum (`former_max`). The
     * cluster itself can, so snapshots may contain such values at every level. */
    LATER_MAX_LEVEL = 3,
    /* COMPAT(level 2): a Failed group waits for its retry, even if a node becomes able to take
     * it. */
    FAILOVER_RECHECK_LEVEL = 3,
    /* COMPAT(level 2): a resource that moves into another group may get a lower fencing token. */
    MOVED_TOKEN_LEVEL = 3,
    /* COMPAT(level 2): a cold start needs hosts that were declared down. */
    POWER_CUT_LEVEL = 3,
    /* COMPAT(level 2): a preempted group with nothing to start stays in the queue. */
    PREEMPTED_ONCE_LEVEL = 3,
    /* COMPAT(level 2): a queued move overwrites the placement reasons of the running operation. */
    REASONS_KEPT_LEVEL = 3,
    /* COMPAT(level 2): events of resources name no operation. */
    RESOURCE_EVENT_OPERATION_LEVEL = 3,
    /* COMPAT(level 2): an Offline resource may keep its retry or restart timer after a change of
     * owner. This build ignores the timer; builds of that level abort when it fires. */
    RETRY_FAILED_LEVEL = 3,
    /* COMPAT(level 2): the event of a *_SET does not list the settings. */
    SETTINGS_TEXT_LEVEL = 3,
    /* COMPAT(level 2): the groups of a stopped node still wait if an earlier fencing failed. */
    STOP_ENDS_FENCING_LEVEL = 3,
    /* COMPAT(level 2): every private property waits for the next start. */
    STOP_PROPERTIES_LEVEL = 3,
    /* COMPAT(level 2): thousands of groups are placed or started at once. */
    BATCHES_LEVEL = 3,
    /* COMPAT(level 2): a refusal does not say that a node is a witness. */
    WITNESS_REMARK_LEVEL = 3,

    ATTRIBUTES_LEVEL = 4,    /* COMPAT(level 3): no attributes, conditions or GivesWay. */
    DISPLACEMENT_LEVEL = 4,  /* COMPAT(level 3): groups are preempted only for capacity. */
    CUT_OFF_CAUSE_LEVEL = 4, /* COMPAT(level 3): no CAUSE_RULES_CUT_OFF (effort.h). */
    DIRECT_LEASE_LEVEL = 4,  /* COMPAT(level 3): every lease is renewed through the log. */
    DISK_FENCING_LEVEL = 4,  /* COMPAT(level 3): every disk has DiskFencing=none. */
    MAINTENANCE_LEVEL = 4,   /* COMPAT(level 3): no maintenance of the whole cluster. */
    NOTICE_LEVEL = 4,        /* COMPAT(level 3): no REPORT_NOTICE. */
    SUSPENSION_LEVEL = 4,    /* COMPAT(level 3): every resource has LeaseLossAction=stop. */
    PROMOTION_LEVEL = 4,     /* COMPAT(level 3): no promotions, and no steps of copies. */
    /* COMPAT(level 3): an idle cluster keeps writing lease renewals to the Raft log, and those
     * entries do not list the renewals made by UDP. */
    REST_LEVEL = 4,
    PATHS_LEVEL = 4,       /* COMPAT(level 3): no ClusterNetworks; nothing is Unreachable. */
    SETS_LEVEL = 4,        /* COMPAT(level 3): no Copies, and so no group sets. */
    STATE_PATHS_LEVEL = 4, /* COMPAT(level 3): former values of StatePath are not stored. */
    /* COMPAT(level 3): placement balances the number of all groups, not first of running groups. */
    ACTIVE_LOAD_LEVEL = 4,
    /* COMPAT(level 3): no `risk_running_twice`; only the called node checks double_run.h. */
    DOUBLE_RUN_LEVEL = 4,
    /* COMPAT(level 3): no early retries (retry.h); a node that refused a start stays excluded. */
    EARLY_RETRY_LEVEL = 4,
    /* COMPAT(level 3): a failover that replaces an offline or restart drops stop instructions. */
    KEPT_INSTRUCTIONS_LEVEL = 4,
    /* COMPAT(level 3): the state has no results of API calls (outcome_store.h), and a resource does
     * not keep the error code of a start or stop that deviated from the call's instructions. */
    KEPT_OUTCOMES_LEVEL = 4,
    /* COMPAT(level 3): groups that lack capacity at the same time all wait for one preemption. */
    OWN_VICTIMS_LEVEL = 4,
    /* COMPAT(level 3): a node can lose its place as a possible owner, or the resource's type, while
     * a start is planned there, and the resource still starts. */
    PLANNED_START_LEVEL = 4,
    /* COMPAT(level 3): no dependencies between groups. */
    GROUP_DEPENDENCIES_LEVEL = 4,

    /* COMPAT(level 4): an offline call after `cluster stop` is not recorded (cluster_stop.h). */
    KEPT_OFFLINE_LEVEL = 5,
    /* COMPAT(level 4): only drivers lock, without a reason. No drain waits for a lock, and a lock
     * can hold up a failover that needs the group to leave. */
    LOCKS_LEVEL = 5,
    /* COMPAT(level 4): a changed health check or check interval takes effect at the next start. */
    LIVE_CHECKS_LEVEL = 5,
    /* COMPAT(level 4): a resource that has crashed waits for RetryPeriodOnFailure, whose default is
     * an hour, and every failure counts: retry.h. */
    BACKOFF_LEVEL = 5,
    /* COMPAT(level 4): stop instructions do not reach dependent groups, and nothing records which
     * instructions a stop has followed. */
    PROVED_STOPS_LEVEL = 5,
    /* COMPAT(level 4): a drain is done even if a group that it has moved no longer runs. */
    SERVED_DRAIN_LEVEL = 5,
    /* COMPAT(level 4): a group set has no operation or events, and its calls are not undone. */
    SET_OPERATION_LEVEL = 5,
    /* COMPAT(level 4): a group is Offline, not Pending, while its offline waits for fencing. */
    UNCONFIRMED_LEVEL = 5,
    /* COMPAT(level 4): each provider in an "or" dependency starts on every node: alternatives.h. */
    ALTERNATIVES_LEVEL = 5,
    /* COMPAT(level 4): only a lost carrier moves groups, not a link that reaches nobody. */
    DEAD_PORT_LEVEL = 5,
    /* COMPAT(level 4): a group waits for its local provider copy to restart instead of moving to a
     * ready copy, and there is neither LeaseLossAction=continue nor SameFiles. */
    STATELESS_COPIES_LEVEL = 5,
    /* COMPAT(level 4): nothing records the last primary, and promotion scores never expire. */
    LAST_PRIMARY_LEVEL = 5,
};

/* For NODE_UP and NODE_JOIN: level_check_node() checks that the node `name` knows the cluster's
 * level. node_store_levels() stores the levels that the node knows. */
uint32_t level_check_node(const struct cluster *c, const char *name,
                          const struct level_range *known, struct reply *reply);
void node_store_levels(struct node_record *n, const struct level_range *known);
/* Get the highest functional level that the node supports. The result is 1 if the node last came up
 * with a build from before functional levels existed. */
uint32_t node_level_max(const struct node_record *n);

#endif
