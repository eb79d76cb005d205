/* Limits, states, causes, commands and placement rules of the state machine, as numbers and as
 * names. Numbers are those of the Windows API where it has them. Names are static. Included by
 * groupmgr/state/objects.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_NAMES_H
#define HOLDFAST_GROUPMGR_STATE_NAMES_H

#include <stdint.h>

/* ----------------------------------------------------------------- limits */

enum {
    GROUPS_MAX = 8192,
    RESOURCES_MAX = 65536,
    NODES_MAX = 64,
    DEPENDENCY_DEPTH_MAX = 100,   /* ERROR_DEPENDENCY_TREE_TOO_COMPLEX beyond. */
    PROVIDERS_MAX = 128,          /* Providers of one resource. */
    EXPRESSION_BYTES_MAX = 16384, /* Text of a dependency expression. */
    CLASSES_MAX = 32,             /* AffinityClassNames of a group; AntiAffinityClassNames. */
    QUANTITIES_MAX = 32,          /* Needs of a group, Capacities of a node. */
    PROPERTIES_PER_RESOURCE_MAX = 128,
    NODE_TYPES_MAX = 4096,
    TYPE_DESCRIPTIONS_MAX = 256,
    TYPE_DESCRIPTION_BYTES_MAX = 256 << 10,
    PROPERTY_BYTES_MAX = 32768, /* One value. */
    FENCE_DEVICES_MAX = 256,
    FENCE_LEVELS_MAX = 9,           /* Levels of one node. */
    FENCE_ITEMS_MAX = 8,            /* Devices of one level. */
    FENCE_VALUES_MAX = 64,          /* Parameters of one device. */
    FENCE_VALUE_BYTES_MAX = 1024,   /* Bytes of one parameter. */
    INSTRUCTIONS_BYTES_MAX = 65536, /* The input buffer of an offline, online or move. */
    EVENTS_MAX = 512,               /* Kept in the replicated state. */
    SESSIONS_MAX = 65536,           /* See "exactly once" in groupmgr.h. */
    SESSION_IDLE_MS_MIN = 60000,
    CALL_MS_MAX = 30000, /* Time after which a copy of a client's call is no longer applied. */
};

/* Get a number for the command `index` that no command of another epoch has, and that is higher
 * than those of earlier epochs. In the first epoch it is the index itself. */
enum { TOKEN_INDEX_BITS = 40 };
static inline uint64_t index_in_epoch(uint64_t index, uint32_t epoch)
{
    return (uint64_t)(epoch - 1) << TOKEN_INDEX_BITS | index;
}

#define PERIOD_ENDLESS UINT32_MAX /* RetryPeriodOnFailure: never retry. */
enum {
    RETRY_PERIOD_MS_DEFAULT = 5 * 60 * 1000,
    RETRY_PERIOD_MS_FORMER = 60 * 60 * 1000, /* The default up to 0.2.0. */
    STABLE_RUN_MS = 60 * 1000,               /* A resource that is Online so long has recovered. */
};

/* ------------------------------------------------------------------ states
 * Numbers are those of the Windows API (CLUSTER_GROUP_STATE and its kin). */

enum node_state { NODE_UP = 0, NODE_DOWN = 1, NODE_PAUSED = 2, NODE_JOINING = 3 };

/* CLUSTER_NODE_STATUS: bits beside the state. */
enum node_status {
    NODE_STATUS_NORMAL = 0,
    NODE_STATUS_ISOLATED = 0x1,    /* Down, and its groups wait for it (ResiliencyPeriod). */
    NODE_STATUS_QUARANTINED = 0x2, /* Lost too often: groups avoid it. */
    NODE_STATUS_DRAIN_IN_PROGRESS = 0x4,
    NODE_STATUS_DRAIN_COMPLETED = 0x8,
    NODE_STATUS_DRAIN_FAILED = 0x10,
};

enum drain_status { /* CLUSTER_NODE_DRAIN_STATUS. */
                    DRAIN_NOT_INITIATED = 0,
                    DRAIN_IN_PROGRESS = 1,
                    DRAIN_COMPLETED = 2,
                    DRAIN_FAILED = 3, /* A group stayed behind. */
};

enum group_state {
    GROUP_ONLINE = 0,
    GROUP_OFFLINE = 1,
    GROUP_FAILED = 2,
    GROUP_PARTIAL_ONLINE = 3,
    GROUP_PENDING = 4,
};

/* CLUSGRP_STATUS_*: bits of a group's StatusInformation. */
enum group_status {
    GROUP_STATUS_LOCKED_MODE = 0x1,
    GROUP_STATUS_PREEMPTED = 0x2,
    GROUP_STATUS_WAITING_IN_QUEUE_FOR_MOVE = 0x4,
    GROUP_STATUS_PHYSICAL_RESOURCES_LACKING = 0x8,
    GROUP_STATUS_WAITING_TO_START = 0x10,
    GROUP_STATUS_EMBEDDED_FAILURE = 0x20,
    GROUP_STATUS_OFFLINE_DUE_TO_ANTIAFFINITY_CONFLICT = 0x40,
};

enum resource_state {
    RESOURCE_INITIALIZING = 1,
    RESOURCE_ONLINE = 2,
    RESOURCE_OFFLINE = 3,
    RESOURCE_FAILED = 4,
    RESOURCE_ONLINE_PENDING = 0x81,
    RESOURCE_OFFLINE_PENDING = 0x82,
};

/* CLUSRES_STATUS_*: bits of a resource's StatusInformation. */
enum resource_status {
    RESOURCE_STATUS_LOCKED_MODE = 0x1,
    RESOURCE_STATUS_EMBEDDED_FAILURE = 0x2,
};

const char *node_state_name(enum node_state s);         /* "Up", "Down", ... */
const char *drain_status_name(enum drain_status s);     /* "in-progress", ... */
const char *group_state_name(enum group_state s);       /* "Online", "PartialOnline", ... */
const char *resource_state_name(enum resource_state s); /* "OnlinePending", ... */

/* Group priorities (CLUSTER_GROUP_PRIORITY). */
enum {
    PRIORITY_DISABLED = 0,
    PRIORITY_LOW = 1000,
    PRIORITY_MEDIUM = 2000,
    PRIORITY_HIGH = 3000,
    PRIORITY_THOUSANDS = 5, /* The highest is 4999. */
};

/* The rule behind a change. Data, not text: events carry it, tools print it. */
enum cause {
    CAUSE_NONE,
    CAUSE_CREATED,
    CAUSE_DELETED,
    CAUSE_REQUESTED_ONLINE, /* By a client's call. */
    CAUSE_REQUESTED_OFFLINE,
    CAUSE_REQUESTED_MOVE,
    CAUSE_REQUESTED_FAIL,  /* FailClusterResource. */
    CAUSE_REPORTED,        /* Reported by the owner's monitor. */
    CAUSE_FAILED,          /* The owner's monitor reports a failure. */
    CAUSE_PROVIDER_FAILED, /* A resource that it depends on failed. */
    CAUSE_RESTART,         /* Restart on the same node after a failure. */
    CAUSE_FAILOVER,        /* Restarts used up: to another node. */
    CAUSE_NODE_UP,
    CAUSE_NODE_LEASE_EXPIRED, /* The node was silent for a lease. */
    CAUSE_NODE_STOPPED,       /* The node said that it has stopped. */
    CAUSE_NODE_RESTARTED,     /* A new incarnation came up: the old one is over. */
    CAUSE_NODE_LEAVING,       /* Orderly stop: groups move away first. */
    CAUSE_PERSISTENT_STATE,   /* Change to the state that the administrator wants. */
    CAUSE_OPERATION_ENDED,
    CAUSE_LOCKED,
    CAUSE_UNLOCKED,
    CAUSE_CONFIGURED,             /* A property was set. */
    CAUSE_REQUESTED_RESTART,      /* RestartClusterResource. */
    CAUSE_CANCELLED,              /* CancelClusterGroupOperation. */
    CAUSE_RETURNED,               /* The move failed: back to where it came from. */
    CAUSE_RETRY,                  /* RetryPeriodOnFailure is over: tried again. */
    CAUSE_CANNOT_ONLINE_HERE,     /* The handler cannot bring it online on this node. */
    CAUSE_CANNOT_ONLINE_ANYWHERE, /* The handler cannot bring it online on any node. */
    CAUSE_EMBEDDED_FAILURE,       /* Something within it (a guest) failed. */
    CAUSE_EMBEDDED_RECOVERED,
    CAUSE_MAINTENANCE_BEGUN,
    CAUSE_MAINTENANCE_ENDED,
    /* Why a failed resource was not recovered. */
    CAUSE_RESTART_ACTION_NONE, /* RestartAction 0. */
    CAUSE_RESTARTS_USED_UP,    /* RestartAction 1: the group is not affected. */
    CAUSE_FAILOVERS_USED_UP,   /* FailoverThreshold. */
    CAUSE_NO_OTHER_NODE,       /* No candidate to fail over to. */
    CAUSE_NOT_WANTED,          /* The persistent state of the resource is offline. */
    CAUSE_IN_MAINTENANCE,
    CAUSE_WAS_STOPPING, /* The resource was to go offline anyway. */
    /* Why an operation waits. */
    CAUSE_WAITS_FOR_LOCK,          /* Queued: a resource is locked. */
    CAUSE_WAITS_FOR_CAPACITY,      /* Queued: no node has room. */
    CAUSE_WAITS_FOR_NODE,          /* Queued: no node can host it. */
    CAUSE_WAITS_FOR_PENDING,       /* Queued: something else is under way. */
    CAUSE_WAITS_FOR_TURN,          /* Queued: as many moves as are allowed are under way. */
    CAUSE_START_DELAY,             /* GroupStartDelay. */
    CAUSE_PREEMPTED,               /* A group of higher priority took its room. */
    CAUSE_PRIORITY_DISABLED,       /* Priority 0: not started by the cluster. */
    CAUSE_COLD_START_SETTING,      /* ColdStartSetting: not started by a cold start. */
    CAUSE_IGNORE_PERSISTENT_STATE, /* IgnorePersistentStateOnStartup. */
    /* Nodes. */
    CAUSE_PAUSED,
    CAUSE_RESUMED,
    CAUSE_DRAIN, /* Moved away from a paused node. */
    CAUSE_DRAIN_COMPLETED,
    CAUSE_DRAIN_FAILED,
    CAUSE_EVICTED,
    CAUSE_FAILBACK, /* Back to a preferred node. */
    CAUSE_QUARANTINED,
    CAUSE_QUARANTINE_ENDED,
    CAUSE_ISOLATED,         /* Groups of the node wait for it to come back. */
    CAUSE_JOINED,           /* Added, and not up yet. */
    CAUSE_RESILIENCY_ENDED, /* ResiliencyPeriod is over: the node's groups wait no more. */
    /* Fencing. */
    CAUSE_FENCING_BEGUN,   /* The node is to be switched off by its fence devices. */
    CAUSE_FENCING_ATTEMPT, /* A level of the node's fence devices is tried. */
    CAUSE_FENCING_LEVEL_FAILED,
    CAUSE_FENCING_FAILED,    /* All levels have failed. */
    CAUSE_FENCING_CANCELLED, /* The node has stopped by itself, and said so. */
    CAUSE_FENCED,            /* The node's fence devices say that it is off. */
    CAUSE_FENCING_CONFIRMED, /* A client says that the node is off. */
    CAUSE_POWERED_ON,        /* The node was switched on again after fencing. */
    CAUSE_POWER_ON_FAILED,   /* The node could not be switched on again. */
    /* Reasons that a node gives for its lost lease (NODE_UP). Put no other cause among them. */
    CAUSE_LAPSE_NO_CONNECTION, /* The node reached no other node. */
    CAUSE_LAPSE_NO_LEADER,     /* The node reached others, but no leader. */
    CAUSE_LAPSE_NO_ANSWER,     /* The node reached the leader, which did not renew the lease. */
    CAUSE_LAPSE_DISK,          /* The node's disk was too slow to write the log. */
    CAUSE_LAPSE_BUSY,          /* The daemon ran, but was too busy to handle its timers. */
    CAUSE_LAPSE_FROZEN,        /* The daemon did not run: frozen, suspended, starved. */
    CAUSE_LAPSE_DAEMON_DEAD,   /* The daemon had died, and the next one came too late. */
    /* TerminateBudget: see terminate_budget.c. */
    CAUSE_ENDING,       /* The node is down and may still be ending a resource. */
    CAUSE_ENDED,        /* The node can no longer be ending anything. */
    CAUSE_LEVEL_RAISED, /* The functional level. */
    CAUSE_RECOVERED,    /* A majority was lost for good: the cluster went on without it. */
    /* A node's log: log_lag.c. */
    CAUSE_LOG_BEHIND,      /* Committed entries do not reach the node's copy. */
    CAUSE_LOG_BEHIND_WORK, /* The node is behind and has work: its lease is not renewed. */
    CAUSE_LOG_CAUGHT_UP,
    CAUSE_DISK_LOW,         /* The node's disk has no room for more of the log. */
    CAUSE_DISK_ROOM,        /* The node's disk has room again. */
    CAUSE_DAEMON_RESTARTED, /* The daemon restarted within its lease: its resources kept running. */
    CAUSE_RENAMED,
    CAUSE_LAPSE_MONITOR_KILLED, /* One more reason for a lost lease: see
                                   handle_monitor_process_crash(). */
    /* Reports of handlers besides success and failure: see outcome.h. */
    CAUSE_STAYED_ONLINE,  /* A resource could not be stopped, and runs on. */
    CAUSE_MUST_NOT_STAY,  /* A resource could not be stopped, and is terminated. */
    CAUSE_ENDED_ITSELF,   /* A resource has stopped by itself, in good order. */
    CAUSE_PROVIDER_ENDED, /* A resource that it depends on has stopped by itself. */
    CAUSE_END_HELD_UP,    /* A resource is being ended, and that waits for something. */
    CAUSE_TYPES_CHANGED,  /* The node has gained or lost resource types. */
    /* The text of these events says what has changed. */
    CAUSE_ACCESS_CHANGED, /* An entry has changed, or whether the cluster is secured. */
    CAUSE_KEYS_CHANGED,   /* A node has other keys. */
    CAUSE_INVITED,
    CAUSE_INVITATION_REVOKED,
    CAUSE_LINK_CHANGED,  /* A node reports that an adapter has got or lost its link. */
    CAUSE_RULES_CUT_OFF, /* The rules did not come to an end: a fault in Holdfast. */
    CAUSE_EARLY_RETRY,   /* Tried again before RetryPeriodOnFailure is over: rules/recovery/retry.h.
                          */
    CAUSE_DISK_FENCING,  /* A disk was reserved, released or tested; the text says which. */
    CAUSE_SUSPENDED,     /* A resource was suspended while its node had no lease. */
    CAUSE_REACH_CHANGED, /* A node reports whether others answer over one of its interfaces. */
    CAUSE_MAINTENANCE_PROBES,
    CAUSE_CLUSTER_IN_MAINTENANCE, /* The group stays with an owner that cannot run it. */
    /* Promotions: rules/sets/election.h. */
    CAUSE_WAITS_FOR_SCORE,   /* Queued: no copy may be promoted. */
    CAUSE_SCORE_LOST,        /* The owner's score is gone or negative. */
    CAUSE_ELECTION,          /* The agent has given another copy a higher score. */
    CAUSE_FOUND_PROMOTED,    /* A copy was promoted before its start. */
    CAUSE_STOPPED_BY_DEMOTE, /* The agent stops a copy to demote it. */
    /* Why a member of a set is a spare: rules/sets/slots.h. */
    CAUSE_ENOUGH_COPIES,
    CAUSE_COPY_DRAINED,
    CAUSE_COPY_NODE_UNAVAILABLE,
    CAUSE_COPY_NEEDED,     /* A spare is started. */
    CAUSE_CONDITION_UNMET, /* The owner does not meet the group's Requires. */
    CAUSE_CONDITION_MET,   /* The owner meets it again, within ConditionDelay. */
    CAUSE_GIVES_WAY,       /* GivesWay: moved away from a group of its anti-affinity class. */
    /* Dependencies between groups. The text of a stop's event is the provider's name. */
    CAUSE_WAITS_FOR_PROVIDER,
    CAUSE_PROVIDER_STOPS,
    CAUSE_PROVIDER_LOST,
    CAUSE_PROVIDER_BACK,
    CAUSE_FAILBACK_DROPPED, /* Of a primary; the text says why. */
    CAUSE_LOCK_EXPIRED,
    CAUSE_DEPENDENT_UNCONFIRMED, /* rules/calls/unconfirmed.h; the text is the dependent's name. */
    CAUSE_DEAD_PORT,             /* rules/placement/dead_port.h */
    CAUSE_COPY_READY,            /* rules/placement/ready_copy.h */
    CAUSE_UNUSED,                /* rules/unused.h */
    CAUSE_LOCK_LOST,             /* An operator's lock has ended early; the text is its reason. */
    CAUSE_PROBE,                 /* rules/manual_starts.h */
    CAUSE_NOT_RUNNING,           /* The probe has found nothing. */
    CAUSE_CHECK_FAILED,          /* The tracked check fails on the owner: tracked_check.h. */
    CAUSE_RUN_REQUESTED,         /* A caller wants a timer's job to run now. */
    CAUSE_JOB_FAILED,            /* The text says which run has failed, and how. */
    CAUSE_LOCK_ABANDONED,        /* locks.h; the text is the lock's reason. */
    CAUSE_TARGET_UNFIT,          /* move_check.h; the text says why. */
    CAUSE_NO_TARGET_FITS,
    CAUSE_UNMANAGED_STOPPED, /* unmanaged.h; the text says what was found where. */
    CAUSE_UNMANAGED_STOP_FAILED,
    CAUSE_WITNESS_DROPPED, /* By a forced recovery; the text names the tiebreaker. */
    CAUSE_DATA_FOUND,      /* data_places.h; the text is the directory. */
    CAUSE_COUNT
};
/* True if `cause` says why a node lost its lease. */
bool cause_is_lapse(enum cause cause);
/* True if `cause` ends all that runs on a node. Its resources become Offline without having been
 * told to stop. */
bool cause_ends_lives(enum cause cause);
const char *cause_name(enum cause c); /* "node-lease-expired"; stable, for programs. */

/* A text for people. Its template has '@' where the name of a node belongs, and '#' for that of a
 * resource. */
struct phrase {
    char text[768]; /* Room for two names and any text. */
};
/* Fill these names into `text`; if a name is NULL, general words stand in for it. Returns
 * ret->text. */
const char *phrase_fill(const char *text, const char *node, const char *resource,
                        struct phrase *ret);
/* Get the cause in words, "the lease of n1 expired". `node` is the node that it names. */
const char *cause_text(enum cause c, const char *node, struct phrase *ret);
/* Return whether the text of `c` names a node. */
bool cause_has_node(enum cause c);

/* ---------------------------------------------------------------- commands
 * Only the kinds: each change says which kind of command led to it. command.h has the commands. */

enum command_kind {
    COMMAND_NONE,
#define COMMAND(kind, ...) COMMAND_##kind,
#include "groupmgr/state/commands.def"
    COMMAND_KIND_END
};
const char *command_kind_name(enum command_kind k); /* "group-offline" */

/* ------------------------------------------------------------- placements */

/* The reason why placement did not choose a node. For an excluded node, it is the first rule that
 * excludes the node. For a possible node, it is the first point in which the chosen node was
 * better. */
enum placement_rule {
    PLACEMENT_CHOSEN,
    /* Excluded. */
    PLACEMENT_DOWN,
    PLACEMENT_PAUSED,
    PLACEMENT_LEAVING,
    PLACEMENT_QUARANTINED, /* Possible, and compared after PLACEMENT_FAILED_THERE. */
    PLACEMENT_WITNESS,     /* The node only votes. */
    PLACEMENT_BEING_FENCED,
    PLACEMENT_OWNER_NOT_FENCED,   /* The group's owner may still run it. */
    PLACEMENT_NOT_POSSIBLE_OWNER, /* Not a possible owner of some resource. */
    PLACEMENT_REFUSED_BY_HANDLER, /* A resource could not come online there: refused_nodes.h. */
    PLACEMENT_LEFT_BEHIND,        /* The node that the group is to leave. */
    PLACEMENT_ANTI_AFFINITY_ENFORCED,
    PLACEMENT_CAPACITY, /* No room for one of the group's needs. */
    /* Possible, but another was better. In this order. */
    PLACEMENT_NOT_TARGET,     /* Another node was asked for. */
    PLACEMENT_ANTI_AFFINITY,  /* More groups to keep away from (value). */
    PLACEMENT_AVOIDED,        /* AvoidPlacement of the node is set. */
    PLACEMENT_LESS_PREFERRED, /* Further down the list of preferred owners. */
    PLACEMENT_NOT_DEFAULT_OWNER,
    PLACEMENT_SITE,               /* Not the preferred or the present site. */
    PLACEMENT_ANTI_AFFINITY_RACK, /* More groups to keep away from in its rack. */
    PLACEMENT_ANTI_AFFINITY_SITE, /* More groups to keep away from in its site. */
    PLACEMENT_AFFINITY,           /* Fewer groups to be near to. */
    PLACEMENT_MORE_LOADED,        /* More groups (value). */
    PLACEMENT_HIGHER_ID,
    /* Excluded, too. These rules are out of order because snapshots store the numbers. */
    PLACEMENT_OWNER_ENDING, /* The group's owner may still be ending it. */
    PLACEMENT_LOG_BEHIND,   /* The node's log is behind: orders reach it late. */
    /* Possible, but another was better. Compared after PLACEMENT_NOT_TARGET and before all other
     * points. */
    PLACEMENT_FAILED_THERE, /* The group failed there lately, or later than on the chosen node. */
    /* Excluded. */
    PLACEMENT_TYPE_MISSING, /* The node lacks the type of a resource (value: its position). */
    /* Possible, but another was better. Compared between PLACEMENT_NOT_TARGET and
     * PLACEMENT_FAILED_THERE. */
    PLACEMENT_LINK_FAILED, /* The node's interface for an address of the group is Failed, or a
                            * dead port. */
    /* Possible, but another was better. Overrules PLACEMENT_MORE_LOADED. */
    PLACEMENT_MORE_ACTIVE, /* More groups that run or are wanted online (value). */
    /* Excluded, for a group with a promotion. */
    PLACEMENT_NO_SCORE,
    PLACEMENT_OUTDATED,
    PLACEMENT_COPIES_STARTING,    /* The scores are not complete yet. */
    PLACEMENT_PROMOTED_ELSEWHERE, /* The copy on another node was found promoted. */
    /* Possible, but another was better. Compared directly after PLACEMENT_NOT_TARGET. */
    PLACEMENT_LOWER_SCORE,
    PLACEMENT_COPY_STAYS, /* Excluded: a member of a set never leaves its node. */
    PLACEMENT_REQUIRES,   /* Excluded: the node does not meet Requires. */
    PLACEMENT_PREFERS, /* Possible, but fails Prefers. Compared before PLACEMENT_ANTI_AFFINITY. */
    /* Excluded: a same-node provider is not there. */
    PLACEMENT_PROVIDER_NOT_THERE,
    /* Possible, but same-node dependents could not follow. Compared after PLACEMENT_FAILED_THERE.
     */
    PLACEMENT_DEPENDENTS,
    PLACEMENT_DEAD_PORT, /* Excluded: clients reach the running group now, and would not there. */
    PLACEMENT_NOT_LAST_PRIMARY, /* Excluded: rules/sets/last_primary.h. */
    PLACEMENT_NO_ALTERNATIVE,   /* Excluded: alternatives.h (value: the dependent's position). */
    PLACEMENT_CHECK_FAILS,      /* Excluded: tracked_check.h. */
    /* Possible, but its tracked check has a worse result. Compared after PLACEMENT_LINK_FAILED. */
    PLACEMENT_CHECK_WORSE,
    /* Possible, but its guests would exceed its measured memory by more (value: MiB). Compared
     * before PLACEMENT_PREFERS. */
    PLACEMENT_MEMORY,
    PLACEMENT_UNFIT,          /* Excluded: move_check.h. */
    PLACEMENT_DATA_ELSEWHERE, /* Excluded: the group's data is on another node's own disk. */
    /* The node lacks a mount with the group's data: refused_nodes.h. Excluded, or compared before
     * PLACEMENT_REFUSED_BY_HANDLER. */
    PLACEMENT_STORAGE_MISSING,
    PLACEMENT_DEFECT, /* Possible, but a check fails there. Compared before PLACEMENT_MEMORY. */
    PLACEMENT_RULE_COUNT
};
const char *placement_rule_name(enum placement_rule r); /* "anti-affinity" */
/* Get the rule in words, such as "is paused". `owner` is the name of the group's owner. */
const char *placement_rule_text(enum placement_rule r, const char *owner, struct phrase *ret);

#endif
