/* The objects of the state machine, which all modules may read: nodes, groups, resources,
 * operations. names.h has the numbers and names of their states.
 *
 * Names are UTF-8, owned by their object. Times are stamps of commands, in ms of wall-clock time
 * since 1970. A period has its unit in its name. Included by cluster.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_OBJECTS_H
#define HOLDFAST_GROUPMGR_STATE_OBJECTS_H

#include <stddef.h>
#include <stdint.h>

#include "base/disk_guard.h"
#include "base/text.h" /* NAME_BYTES_MAX: of a node, group, resource or type, in UTF-8. */
#include "groupmgr/state/access/access.h"
#include "groupmgr/state/names.h"

/* --------------------------------------------------------------------- why */

/* The command and the rule that led to a state or a decision. */
struct why {
    uint64_t index; /* Index of the command. */
    uint64_t stamp_ms;
    enum command_kind command; /* COMMAND_TICK also if a timer led to it. */
    enum cause cause;
};

/* A client's command and its author, as the author was named then. */
struct authorship {
    uint64_t index;
    uint64_t stamp_ms;
    enum command_kind command;
    enum author_kind kind;
    uint32_t node;       /* The node that was called. */
    const char *name;    /* By author_name(), or "lisa (invited by ops)". */
    const char *address; /* NULL: the Unix socket. */
    uint8_t key[8];      /* The beginning of the author's key; all zero: none. */
};

/* A node that was considered in a placement. */
struct candidate {
    uint32_t node;
    enum placement_rule rule;
    uint32_t value; /* Number that the rule counted on this node. */
    uint32_t best;  /* The same number on the chosen node; set if `node` was possible. */
};

/* The decision that put a group on its node. */
struct placement {
    struct why why;
    uint32_t chosen;              /* Node id; 0: none. */
    uint32_t from;                /* The former owner; 0 if not known, or evicted. */
    struct candidate *candidates; /* By node id. */
    unsigned candidate_count;
};

/* ----------------------------------------------------------------- objects */

struct cluster;

enum object_kind {
    OBJECT_NODE = 1,
    OBJECT_GROUP,
    OBJECT_RESOURCE,
    OBJECT_CLUSTER,
    OBJECT_NETWORK, /* networks.h */
    OBJECT_INTERFACE,
};
const char *object_kind_name(enum object_kind k); /* "group" */

enum property_type { PROPERTY_SZ, PROPERTY_DWORD, PROPERTY_MULTI_SZ };

struct property {
    char *name; /* Unique in its list, compared without case. */
    enum property_type type;
    uint32_t dword;
    char *text;      /* SZ: the string. MULTI_SZ: strings, each with its NUL, then a NUL. */
    size_t text_len; /* All bytes of `text` but the last NUL. */
};

/* A MULTI_SZ: strings, each with its NUL; `text` is never NULL. */
struct strings {
    char *text;
    size_t len; /* All bytes of `text` but the last NUL. */
};

/* The settings of the cluster. */
struct settings {
    uint64_t changed_index; /* Last change of the settings (changed.h). */
    uint64_t removed_index; /* Last deletion or renaming of a group. */
    /* Common properties. */
    char *description;
    uint32_t enforced_anti_affinity; /* ClusterEnforcedAntiAffinity */
    uint32_t group_wait_delay_s;     /* ClusterGroupWaitDelay, after a cold start. */
    uint32_t resiliency_period_s;    /* ResiliencyDefaultPeriod */
    uint32_t quarantine_threshold;   /* Losses of a node in an hour; 0: no quarantine. */
    uint32_t quarantine_duration_s;
    uint32_t never_preempt_priority; /* MinimumNeverPreemptPriority */
    uint32_t preemptor_priority;     /* MinimumPreemptorPriority */
    uint32_t drain_on_shutdown;
    uint32_t parallel_moves;          /* ParallelMoves: limit for a drain or failback. */
    uint32_t ignore_persistent_state; /* IgnorePersistentStateOnStartup */
    uint32_t utc_offset_min;          /* UtcOffset, signed; for failback windows. */
    uint32_t fencing_required;        /* FencingRequired, for every node. */
    enum join_secret join_secret;     /* JoinSecret. */
    uint32_t link_probe_ms;           /* LinkProbeInterval */
    struct strings networks;          /* ClusterNetworks: subnets. */
};

/* Maintenance of the whole cluster: rules/cluster_maintenance.h. All 0: there is none. */
struct maintenance {
    bool on;
    uint64_t probes_until_ms; /* It was turned off, and waits for probes until then at most. */
    uint64_t since_ms;
    const struct authorship *by; /* NULL: not known. */
};

/* Where the fencing of a node stands. */
enum fencing_state {
    FENCING_NONE,      /* No fencing since the node's incarnation began. */
    FENCING_UNDER_WAY, /* The node is being fenced. Its lease is not renewed. */
    FENCING_CONFIRMED, /* The incarnation runs nothing any more. */
    FENCING_FAILED,
};
const char *fencing_state_name(enum fencing_state s); /* "under-way" */

struct fencing {
    enum fencing_state state;
    bool power_on;    /* Switch the node on again after it was switched off. */
    uint32_t by;      /* Node that uses the fence devices, or did last; 0: none yet. */
    uint32_t level;   /* Level that is tried, was tried last, or succeeded; 0: none yet. */
    uint64_t attempt; /* Index of the command that began the present attempt; 0: none. */
    struct why why;   /* Reason for its state. */
};

/* The last lease that a node lost: see lost_lease_cause.c. */
struct lapse {
    uint64_t down_index; /* Index of its NODE_DOWN command; 0: it came back without one. */
    uint64_t down_ms;    /* Stamp of that command; 0: not known. */
    uint32_t unheard_ms; /* How long the leader had heard nothing; 0: not known. */
    struct why why;      /* Reason that the node gave when it came back; index 0: none. */
    uint32_t ms;         /* How long that reason lasted, as the node reported. */
};

/* Whether committed entries reach a node's log: see log_lag.c. */
enum log_state {
    LOG_CURRENT,
    LOG_BEHIND,  /* The node receives no groups. */
    LOG_REFUSED, /* Behind, with resources to start or stop: its lease is not renewed. */
};
const char *log_state_name(enum log_state s); /* "behind" */

/* Facts that a node tells when an incarnation (a life) of it begins: see former_incarnation.h. All
 * 0: it told none. */
struct life_facts {
    uint32_t lease_ms; /* Length of the node's lease, counted from the node's request. */
    /* Digests that say where the node's daemon runs. */
    uint64_t machine; /* The hardware; 0: nothing identifies it. */
    uint64_t boot;    /* The start of the kernel. */
    uint64_t folder;  /* The data folder itself: a copy has another digest. */
    uint64_t root;    /* The root directory, among those of one `boot`; 0: not told yet. */
    bool direct;      /* Voters may renew the lease without the log: commands/nodes/suspicion.c. */
};

/* The resource types of a node. Nodes with equal types share one set. */
struct type_set {
    uint64_t digest;          /* type_names_digest() of the names. */
    const char *const *names; /* Ascending by strcmp(). */
    unsigned count;
};

struct node {
    uint32_t id; /* The raft id, > 0. */
    char *name;
    char *address;        /* For the other nodes. */
    char *client_address; /* For clients that cannot reach `address`; "": none. */
    char *disk;           /* Identity of its data directory. */
    enum node_state state;
    uint64_t incarnation;          /* Index of the command that added it or last brought it up. */
    uint64_t heard_seq;            /* Number of the last direct renewal that a pulse has shown. */
    uint64_t renewed_seq;          /* Number of the last renewal accepted in this incarnation. */
    uint64_t suspicion;            /* Index of the NODE_SUSPECT in force; 0: none. */
    struct life_facts life;        /* Facts that the node told of this incarnation. */
    uint64_t since_ms;             /* Stamp of the last change of state. */
    bool leaving;                  /* Orderly stop under way: receives no groups. */
    uint32_t level_min, level_max; /* Functional levels that its build knows. */
    enum log_state log;
    bool disk_low;  /* The node's disk has no room for the log. */
    bool witness;   /* The node votes and never owns a group. */
    struct why why; /* Reason for its state. */
    /* The last client that paused, resumed, fenced, added or replaced it; NULL: not known. */
    const struct authorship *asked;
    /* Pause and drain; they stay while the node is down. */
    bool paused;
    enum drain_status drain;
    uint32_t drain_flags;  /* NODE_PAUSE_* of the call. */
    uint32_t drain_target; /* Node; 0: as placement chooses. */
    struct why drain_why;  /* The command that began the drain; index 0: none. */
    /* Quarantine: how often the node was lost without an orderly stop, in the hour that began at
     * `departures_since_ms`. */
    unsigned departures;
    uint64_t departures_since_ms;
    uint64_t quarantined_until_ms; /* 0: not in quarantine. */
    struct fencing fencing;
    /* A string for each fence level, such as "1=ipmi-a,pdu:7": device pdu switches its outlet 7. */
    struct strings fence_levels;
    /* A bit for each fence level that was set for another machine, and is not used until it is set
     * again. `fenced_machine` is the `life.machine` of that machine; 0: it is not known. */
    uint32_t foreign_fence_levels;
    uint64_t fenced_machine;
    struct lapse lapse;
    const struct type_set *types;      /* As the node last said; NULL: it has said nothing. */
    struct net_interface **interfaces; /* By id: networks.h. */
    unsigned interface_count;
    uint64_t changed_index; /* As in struct settings. */
    /* Common properties. */
    char *description;
    char *site, *rack;         /* Fault domains; "": none. */
    struct strings capacities; /* "memory=65536". What is not named is not limited. */
    struct strings attributes; /* "cache=yes": attributes.h. */
    uint32_t avoid_placement;  /* Takes groups only if no other node can. */
    uint32_t fencing_required; /* FencingRequired: its groups wait until it is known to be off. */
    uint32_t fencing_off;      /* FencingStaysOff: not switched on again after fencing. */
    uint32_t fencing_after_ms; /* FencingAfter: silence before it is fenced; 0: a lease. */
    uint32_t fencing_delay_ms; /* FencingDelay: before its first device is used. */
};

enum operation_kind {
    OPERATION_NONE,
    OPERATION_ONLINE,
    OPERATION_OFFLINE,
    OPERATION_MOVE,     /* By a client, a drain, a failback or an orderly stop. */
    OPERATION_FAILOVER, /* Decided by the state machine. */
    OPERATION_RESTART,  /* Restart of a single resource. */
};

/* An operation of a group, which runs or waits in the queue. */
struct operation {
    enum operation_kind kind;
    uint64_t id; /* Index of the command that began it. */
    uint32_t flags;
    uint32_t target;   /* Node of a move or failover, or of an online elsewhere; 0 otherwise. */
    uint32_t source;   /* Owner when it began. */
    uint64_t resource; /* Id of the resource that it is about; 0: the whole group. */
    uint64_t since_ms;
    enum cause cause; /* Why it runs. */
    bool queued;      /* The operation waits; the group is as if it had none. */
    enum cause wait;  /* Reason for the wait. */
    bool returning;   /* The move failed: the group goes back to its source. */
    bool cancelled;
    bool stayed;   /* A resource stayed online: the operation is being undone. */
    uint32_t code; /* Code of an operation that has one of these three marks; else 0. */
    bool was_persistent_online; /* The group's persistent_online before the call. */
    uint8_t *instructions;      /* Property list, 16-bit layout; NULL if none. */
    size_t instructions_len;
    uint64_t replaced_call;      /* The call whose instructions a failover has kept; else 0. */
    const struct authorship *by; /* The client whose command led to it; NULL: none. */
};

enum group_dependency_kind : uint32_t {
    GROUP_DEPENDENCY_NONE,
    GROUP_DEPENDENCY_ANY_NODE,
    GROUP_DEPENDENCY_SAME_NODE,
    GROUP_DEPENDENCY_START_ONLY,
};

/* A dependency of a group on another: group_dependencies.h. */
struct group_dependency {
    struct group *group;             /* The provider: a plain group or a set. */
    enum group_dependency_kind kind; /* As a client has declared it. */
    bool implied;                    /* A promotion needs the provider on the same node. */
};

#define GROUP_TURN_ONLY UINT32_MAX
#define COPIES_ALL UINT32_MAX

/* The common properties Track*: tracked_check.h. */
struct track_settings {
    char *tcp, *http, *command, *user;
    uint32_t interval_ms, timeout_ms;
    uint32_t failures, passes; /* How many in a row change the result. */
    uint32_t is_required;
};

struct group {
    uint64_t id; /* Index of the command that created it. */
    char *name;
    uint32_t owner;         /* Node id; 0 only for a set. */
    uint64_t token;         /* Fencing token: see assign_fencing_token(). */
    bool persistent_online; /* The administrator wants the group online. */
    struct operation operation;
    struct operation next;  /* Queued operation that waits for `operation` to end. */
    enum group_state state; /* By group_state_of(); Pending while an operation runs. */
    uint64_t since_ms;
    struct why why;             /* Reason for its state. */
    struct placement placement; /* Decision that gave it its owner. */
    struct placement nowhere;   /* The decision that no node could take it; why.index 0: none. */
    const struct authorship *asked; /* `by` of the last operation that had one; NULL: none. */
    uint32_t *preferred;            /* Node ids in order. */
    unsigned preferred_count;
    struct resource **resources; /* In order of creation. */
    unsigned resource_count;
    struct group_dependency *providers; /* A member has none: those of its set count. */
    unsigned provider_count;
    unsigned failovers; /* Failovers in the period that began at `failovers_since_ms`. */
    uint64_t failovers_since_ms;
    uint32_t *tried; /* Nodes on which it failed lately, the latest at the end: tried_nodes.h. */
    unsigned tried_count;
    unsigned tried_outdated; /* How many of the first of these failures may have passed. */
    uint64_t tried_ms;       /* Stamp of the last of these failures. */
    bool preempted;          /* Taken offline for a group of higher priority. */
    uint32_t drained_from;   /* Node that a drain moved it from. It may return there. Else 0. */
    bool drain_failed;       /* A drain's move of it failed: the drain does not try again. */
    enum cause held;         /* Why a cold start or an adoption does not start it; else NONE. */
    uint64_t start_at_ms;    /* GroupStartDelay: stamp of its start; 0: not planned. */
    uint64_t rescue_at_ms;   /* Stamp at which it leaves its owner, which is down; 0: none. */
    uint32_t turn_ms; /* The last part of the wait for `rescue_at_ms`, needed because groups are
                       * placed a few at a time (rescue.c); GROUP_TURN_ONLY: the whole wait. */
    uint64_t failback_at_ms; /* Stamp of its failback to a preferred owner; 0: none. */
    uint64_t unmet_at_ms;    /* Stamp at which it leaves an owner that fails Requires; 0: none. */
    /* Stamp at which it leaves an owner with a dead port; 0: none. */
    uint64_t dead_port_at_ms;
    /* Stamp at which it leaves an owner whose tracked check fails; 0: none. */
    uint64_t tracking_at_ms;
    /* Stamp at which the `refused` nodes of its resources are forgotten; 0: not planned. */
    uint64_t refusals_until_ms;
    /* The owner is down and may still be ending resources of the group for `ending_ms` after its
     * lease (terminate_budget.h); 0: it is not. `ending_resource` is the id of the resource with
     * that TerminateBudget. `ending_since_ms` is the stamp at which the owner was declared down. */
    uint32_t ending_ms;
    uint64_t ending_resource, ending_since_ms;
    /* Id of the resource for whose disk the group waits until its lost owner is known to be off; 0:
     * none. The resource may have been deleted since, at the client's risk. */
    uint64_t fencing_resource;
    uint16_t disk_tag;      /* For resource_reservation_tag(); 0: the group has never had a disk. */
    uint64_t changed_index; /* As in struct settings; its resources count, too. */
    uint64_t wanted_index;  /* Last change of what is wanted online of it: changed.h. */
    /* Group sets: sets.h. */
    uint32_t copies;        /* Copies: a number or COPIES_ALL; 0: the group is no set. */
    unsigned member_count;  /* Of a set. */
    struct group **members; /* In order of creation. */
    struct group *set;      /* Of a member; else NULL. */
    enum cause spare;       /* Why a member may not run now; else CAUSE_NONE. */
    /* Common properties (docs/reference/properties.md for each). */
    char *description;
    uint32_t failover_threshold; /* 0xFFFFFFFF: number of nodes - 1. */
    uint32_t failover_period_h;
    uint32_t priority;
    uint32_t auto_failback;         /* AutoFailbackType */
    uint32_t failback_window_start; /* Hour; 0xFFFFFFFF: none. */
    uint32_t failback_window_end;
    uint32_t default_owner;       /* Node id; 0xFFFFFFFF: none yet. */
    struct strings anti_affinity; /* AntiAffinityClassNames */
    struct strings affinity;      /* AffinityClassNames */
    uint32_t cold_start;          /* ColdStartSetting */
    uint32_t resiliency_period_s; /* 0xFFFFFFFF: the cluster's. */
    uint32_t group_start_delay_ms;
    char *preferred_site;
    struct strings needs;                     /* "memory=4096", of its node's Capacities. */
    struct strings requirements, preferences; /* Requires, Prefers: attributes.h. */
    uint32_t condition_delay_ms;
    uint32_t gives_way;
    struct track_settings track;
};

/* A dependency expression over a resource's providers, in postfix order: each
 * token is an index into `providers`, or one of: */
#define EXPRESSION_AND 0xFFFFFFFEu /* Joins the two operands before it. */
#define EXPRESSION_OR 0xFFFFFFFFu

/* Disk fencing of a resource: disk_fencing.h. All 0 until its first start or lock. A service has
 * only what its node has reported: guard.h. */
struct disk_state {
    /* The terms of the last start. */
    uint16_t tag;
    enum disk_fencing fencing;
    enum disk_guard presumed; /* Counts until the node reports. RESERVATION: it must reserve. */
    uint32_t watchdog_ms;     /* Replaces `budget_ms` under DISK_GUARD_WATCHDOG. */
    /* What the node has reported since that start. It stays after the stop. */
    enum disk_guard guard;
    uint32_t flags; /* The driver's remarks on the guard. */
    char *reason;   /* Why no better guard applies; may be NULL. */

    char *reserved; /* The Device that has a reservation; NULL: none. */
    uint32_t *lost; /* Nodes that were lost under it, and are not known to be off. */
    unsigned lost_count;
    uint64_t lock;      /* Fencing token of the last DISK_LOCK since that start; 0: none. */
    uint64_t locked_ms; /* Its stamp; 0: the lock was given back. */
    uint64_t tested_ms; /* Stamp at which the present Device passed a test; 0: it has not. */
};

enum lock_holder { LOCK_BY_DRIVER, LOCK_BY_SERVICE, LOCK_BY_OPERATOR };
/* Why nobody holds a lock any more, although it goes on keeping its resource stopped. */
enum lock_abandonment { LOCK_NOT_ABANDONED, LOCK_WORK_FAILED, LOCK_WORK_UNREPORTED };

/* A lock of a resource: locks.h. */
struct resource_lock {
    uint64_t id; /* Index of the command that took it; 0: the driver's. */
    enum lock_holder holder;
    char *reason;                /* NULL: the driver has given none. */
    const struct authorship *by; /* NULL: the driver's. */
    uint64_t since_ms;
    uint64_t until_ms;  /* 0: the driver's or an abandoned one, which lasts until it is released. */
    bool keeps_stopped; /* See lock_keeps_stopped(). */
    bool needs_unlock;  /* Only shown: each lock that keeps stopped is abandoned at its deadline. */
    enum lock_abandonment abandoned;
};

enum lease_loss_action : uint32_t {
    LEASE_LOSS_AUTO,
    LEASE_LOSS_SUSPEND,
    LEASE_LOSS_STOP,
    LEASE_LOSS_CONTINUE,
};

enum { SAME_FILES_MAX = 16, ACCEPTED_PATHS_MAX = 64 };

struct resource {
    uint64_t id; /* Index of the command that created it. */
    char *name;  /* Unique in the cluster, compared without case, as on Windows. */
    char *type;  /* Canonical name. */
    struct group *group;
    struct resource *original; /* Of a copy (sets.h); else NULL. */
    enum resource_state state;
    uint64_t operation;  /* Index of the command that last started or stopped it. */
    bool fail_requested; /* The owner is to end it and report a failure. */
    bool terminate;      /* Its stop ends it at once, not in good order. */
    uint32_t budget_ms;  /* TerminateBudget when it was last started. */
    bool fenced_by_self; /* SelfFencing when it was last started. */
    bool continues;      /* The owner may be running it without a lease, whatever `state` is. */
    bool notice_warns;   /* The handler's `notice` is a warning. */
    uint64_t since_ms;
    struct why why;              /* Reason for its state. */
    struct why verdict;          /* Recovery from its last failure, or why there was none. */
    int persistent;              /* -1: inherits the group's; 0 offline; 1 online. */
    unsigned was_persistent;     /* `persistent` + 2 before the running call changed it; else 0. */
    struct resource_lock *locks; /* The oldest first: locks.h. */
    unsigned lock_count;
    uint64_t locked_offline_by;  /* The log index since which it must not start; 0: it may. */
    uint64_t stop_call;          /* The call whose instructions its last stop carried; 0: none. */
    uint64_t stop_digest;        /* digest_bytes() of those instructions; 0: none. */
    bool maintenance;            /* Failures are noted, not acted upon. */
    bool with_cluster;           /* `maintenance` ends with that of the cluster. */
    bool down_in_maintenance;    /* Blocks automatic starts: rules/resource_maintenance.h. */
    bool owes_probe;             /* The owner is to check it, and send REPORT_PROBED. */
    bool embedded_failure;       /* Something within it failed; only while it is Online. */
    uint32_t status_code;        /* Result of the last operation: 0 or why it failed. */
    const char *status_text;     /* The handler's words; may be NULL. */
    char *obstacle;              /* Reason why the resource cannot end yet; NULL: none. */
    char *notice;                /* The handler's notice on the running resource; NULL: none. */
    char *unsuspendable;         /* Why its node cannot suspend this run; NULL: not reported. */
    struct resource **providers; /* Resources that it depends on, each once. */
    uint32_t *expression;        /* Over `providers`; NULL: all of them. */
    unsigned provider_count, expression_len;
    uint32_t *possible; /* Possible owners, ascending; NULL: all nodes. */
    uint32_t *refused;  /* Nodes on which it cannot come online, ascending. */
    unsigned possible_count, refused_count;
    struct property *properties; /* Private ones, in the order set. */
    /* Old values that the resource still runs with, until its next start uses new ones: in_force.h.
     * An empty text: the property was not set. */
    struct property *in_force;
    unsigned property_count, in_force_count;
    uint64_t changed_index; /* As in struct settings. */
    /* Common properties (docs/reference/properties.md for each). Milliseconds. */
    char *description;
    uint32_t restart_action; /* 0 never, 1 restart, 2 restart then fail over. */
    uint32_t restart_threshold;
    uint32_t restart_period_ms;
    uint32_t restart_delay_ms;
    uint32_t retry_period_ms;         /* RetryPeriodOnFailure */
    uint32_t embedded_failure_action; /* 0 none, 1 log only, 2 recover. */
    uint32_t separate_monitor;
    uint32_t pending_timeout_ms;
    uint32_t deadlock_timeout_ms;
    uint32_t looks_alive_ms;
    uint32_t is_alive_ms;
    uint32_t terminate_budget_ms; /* Time beyond the node's lease to end the resource. */
    uint32_t self_fencing;        /* Runs only on a node that can reset itself. */
    enum lease_loss_action lease_loss_action;
    uint32_t suspend_timeout_ms;
    uint32_t unmanaged_action; /* enum unmanaged_action */
    struct strings same_files; /* SameFiles: absolute paths. */
    /* MayDiffer and MayBeMissing: absolute paths. A directory stands for all that is below it. */
    struct strings may_differ, may_be_missing;
    unsigned restarts; /* Restarts in the period that began at `restarts_since_ms`. */
    uint64_t restarts_since_ms;
    uint64_t restart_at_ms; /* Stamp of the next restart; 0: not planned. */
    uint64_t retry_at_ms;   /* Stamp of the retry (RetryPeriodOnFailure); 0: not planned. */
    unsigned failures;      /* Since it was started manually, or has had a stable run. */
    uint64_t failures_since_ms;
    bool retry_early;    /* The next retry is early: rules/recovery/retry.h. */
    uint64_t lingers_ms; /* Stamp until which a lost node may keep it suspended; 0: none. */
    struct disk_state disk;
};

/* Duties of the owner towards a resource, by the state of the resource.
 *
 *   OnlinePending   start it, with the group's token; but see resource_is_being_probed()
 *   OfflinePending  stop it, with the instructions of next_stop.h; if `terminate`, end it at once
 *   Online          keep it running; if `fail_requested`, end it and report a failure; if
 *                   `maintenance`, only report whether it is alive
 *   Offline, Failed end whatever of it still runs
 *
 * The owner's reports end the pending states. Each report has the number `operation` of the start
 * or stop that it is about. A report OFFLINE or FAILED says that nothing of the resource runs any
 * more. A resource that stays online goes on under the number of the stop. */

const char *operation_kind_name(enum operation_kind k); /* "offline"; OPERATION_NONE: "none". */

#endif
