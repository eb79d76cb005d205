/* The only place that finds the cluster's health warnings ("attention items"), for the command
 * line, consoles and alerts. docs/reference/attention.md lists their kinds. attention_facts.c
 * gathers the inputs, and writes the answer to cluster.attention.
 *
 * Pure: no I/O and no clock. The list's length does not grow with the number of groups. */
#ifndef HOLDFAST_NODE_EXPLAIN_ATTENTION_H
#define HOLDFAST_NODE_EXPLAIN_ATTENTION_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* ----------------------------------------------- kinds of health warnings */

enum severity { SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_NOTICE };
const char *severity_name(enum severity s); /* "critical" */

/* Health warnings of equal severity are listed in this order: causes before their effects. */
enum attention_kind {
    ATTENTION_NO_QUORUM,
    ATTENTION_READ_ONLY,
    ATTENTION_COPIES_DIFFER,
    ATTENTION_RUNS_TWICE,
    ATTENTION_FENCING_BLOCKS,
    ATTENTION_GROUP_UNFENCED,
    ATTENTION_GROUP_OBSTACLE,
    ATTENTION_GROUP_FAILED,
    ATTENTION_GROUP_OFFLINE,
    ATTENTION_GROUP_UNREACHABLE,
    ATTENTION_GROUP_LATE,
    ATTENTION_COMMITS_WAIT,
    ATTENTION_CLUSTER_STOPPED,
    ATTENTION_CLUSTER_RELEASED,
    ATTENTION_ADOPTION_UNFINISHED,
    ATTENTION_ROLL_STOPPED,
    ATTENTION_RUNS_UNMANAGED,
    ATTENTION_GROUP_FAILING,
    ATTENTION_GROUP_SLOW,
    ATTENTION_GROUP_INCOMPLETE,
    ATTENTION_COPIES_MISSING,
    ATTENTION_COPIES_UNWANTED,
    ATTENTION_COPY_BEHIND,
    ATTENTION_STATE_LOST,
    ATTENTION_RESOURCE_WARNING,
    ATTENTION_CHECK_FAILS,
    ATTENTION_GROUP_UNSTARTABLE,
    ATTENTION_STANDBY_UNFIT,
    ATTENTION_FILES_DIFFER,
    ATTENTION_DEFINITION_INVALID,
    ATTENTION_DEFINITIONS_DIFFER,
    ATTENTION_GUESTS_COLLIDE,
    ATTENTION_MEMORY_SHORT,
    ATTENTION_DEFINITION_UNSYNCED,
    ATTENTION_LOCK_ABANDONED,
    ATTENTION_LOCK_OVERDUE,
    ATTENTION_MAINTENANCE_OVERDUE,
    ATTENTION_CLUSTER_MAINTENANCE,
    ATTENTION_STATE_FAULT,
    ATTENTION_NO_SNAPSHOT,
    ATTENTION_REFUSED_BY,
    ATTENTION_KEY_UNKNOWN,
    ATTENTION_NODE_DOWN,
    ATTENTION_NODE_VACANT,
    ATTENTION_NODE_DEVIANT,
    ATTENTION_NODE_REFUSED,
    ATTENTION_NODE_CLONED,
    ATTENTION_NODE_TROUBLE,
    ATTENTION_NODES_APART,
    ATTENTION_NETWORK_LOST,
    ATTENTION_NETWORK_MISSING,
    ATTENTION_NODE_DISK,
    ATTENTION_NODE_AIO,
    ATTENTION_NODE_QUARANTINED,
    ATTENTION_DRAIN_FAILED,
    ATTENTION_FENCING_FAILED,
    ATTENTION_NO_FENCE_DEVICE,
    ATTENTION_FENCE_DEVICE_FAILS,
    ATTENTION_CONNECTIONS_BLOCKED,
    ATTENTION_NODE_UNFIT,
    ATTENTION_DISK_DIFFERS,
    ATTENTION_DISK_UNGUARDED,
    ATTENTION_CERTIFICATE,
    ATTENTION_ALERTS_FAIL,
    ATTENTION_WITNESS_UNUSED,
    ATTENTION_ROLL_RUNNING,
    ATTENTION_NODE_OFF,
    ATTENTION_NO_RESERVE,
    ATTENTION_NODE_DRAINING,
    ATTENTION_DRAIN_WAITS,
    ATTENTION_NODE_PAUSED,
    ATTENTION_NODE_UNSTEADY,
    ATTENTION_GROUP_ENDING,
    ATTENTION_GROUP_QUEUED,
    ATTENTION_FAILOVERS_USED_UP,
    ATTENTION_NO_STANDBY,
    ATTENTION_IMAGE_MISSING,
    ATTENTION_FAILOVER_WAITS,
    ATTENTION_DISK_UNTESTED,
    ATTENTION_MAINTENANCE,
    ATTENTION_EXPOSED,
    ATTENTION_UDP_BLOCKED,
    ATTENTION_CLOCK_DIFFERS,
    ATTENTION_VERSION_DIFFERS,
    ATTENTION_OPEN,
    ATTENTION_LEVEL,
    ATTENTION_KIND_COUNT
};

struct attention_kind_info {
    const char *name; /* "node-down"; stable, for programs. */
    enum severity severity;
    enum object_kind object;
    bool is_replicated; /* All nodes with quorum see it alike. */
};
const struct attention_kind_info *attention_kind_info(enum attention_kind kind);

/* ---------------------------------------------- inputs of health warnings */

/* What this node knows about a cluster member outside the replicated state. A text is NULL if it
 * does not apply. */
struct member_facts {
    uint32_t id;
    const char *name;
    bool votes;
    bool udp_blocked;     /* The member answers over TCP, but not over UDP. */
    bool deviant;         /* The node's replica differed. */
    const char *refuses;  /* Why the member refuses this node. */
    const char *refused;  /* Why the member's data directory was rejected. */
    const char *clone;    /* Why a clone of the member was rejected. */
    const char *distrust; /* Why this node refuses the key that answers at the member's address. */
    bool forked;          /* The member's Raft log has forked from this node's. */
    const char *trouble, *exposed; /* Problems that the member self-reports: self_report.h. */
    const char *misses;            /* The first node that is up and that the member cannot reach. */
    const char *aio;               /* The warning that fs.aio-max-nr is nearly used up. */
    uint64_t certificate_until_ms; /* Expiry of the member's certificate; 0: none, or unknown. */
    const char *version;           /* The member's Holdfast version. */
    uint32_t clock_against;        /* The node from whose clock the member's differs; 0: none. */
    uint64_t clock_apart_ms;
};

/* The inputs from which health warnings are computed. Pointers are borrowed. */
struct attention_facts {
    struct cluster *cluster; /* Only read. */
    uint64_t now_ms;         /* Wall-clock time. */
    bool quorum;
    bool stalled;        /* Quorum is missing because the Raft log is stalled. */
    bool leases_stalled; /* Quorum is missing although the log works: pulse_leases_are_stalled(). */
    uint64_t as_of_ms;   /* Arrival time of the last log entry; 0: none since the daemon started. */
    bool has_data;       /* This node's log is not empty. */
    unsigned suspended;  /* Resources that are suspended on this node. */
    /* Texts for three problems, or NULL: no space for the Raft log, diverged replicas, and an
     * address that accepts unauthenticated clients. */
    const char *read_only, *copies_differ, *open_at;
    /* The policy that the state violates (groupmgr/check.h), and why the last snapshot could not be
     * read back; or NULL. */
    const char *policy_fault, *snapshot_fault;
    /* The nodes in the cluster state, and the Raft members that the state lacks: they have never
     * been up, or this node has not loaded its data yet. */
    const struct member_facts *members;
    unsigned member_count;
    const struct check_results *lacks;       /* The failed standby checks; NULL: none. */
    const struct check_results *predictions; /* Predicted protection of disks; NULL: none. */
    const struct check_results *hashes;      /* The hashes of SameFiles; NULL: none. */
    const struct check_results *guests;      /* Summaries of definitions; NULL: none. */
    const struct check_results *definitions; /* See standby_definition_problems(); NULL: none. */
    const struct check_results *unmanaged;   /* Services found running unmanaged; NULL: none. */
    const struct evidence *evidence;         /* About the next failover; NULL: none. */
    uint64_t boot_ms;                        /* The time by the clock of `evidence`. */
};

/* -------------------------------------------------------- health warnings */

enum {
    ATTENTION_NAMES_MAX = 5, /* Most objects that one health warning names. */
    /* Most groups that get a separate warning of one kind; the rest share one. */
    ATTENTION_OWN_MAX = 10,
};

struct attention_names {
    const char *first[ATTENTION_NAMES_MAX];
    unsigned count; /* Number of affected objects, including those not listed in `first`. */
};

/* An API call that a console offers as the fix. */
struct attention_action {
    const char *label; /* "Start it again" */
    const char *method;
    const char *name;   /* The parameter `name`. */
    const char *option; /* Name of a boolean parameter, set to `option_value`; NULL: none. */
    bool option_value;
    uint32_t flags;   /* The parameter `flags`; 0: none. */
    bool destructive; /* The call cannot be undone. */
};

struct attention_item {
    enum attention_kind kind;
    const char *key; /* Identifies the warning: stable, and equal on all nodes. */
    enum severity severity;
    struct attention_names names;
    uint64_t since_ms; /* When the problem began; 0: not known. */
    uint64_t until_ms; /* When the warning, or its certificate, expires; 0: never. */
    const char *title; /* "web has failed" */
    const char *text;
    const char *detail;   /* A sentence to show below the title, instead of `text`. */
    const char *does;     /* What Holdfast does about the problem; NULL: nothing. */
    const char *advice;   /* Advice to the operator; NULL: `text` has it, or nothing is needed. */
    const char *resource; /* The resource whose log shows the cause; NULL: none, or several. */
    struct attention_action actions[ATTENTION_NAMES_MAX]; /* The main fix comes first. */
    unsigned action_count;
};

/* A list of health warnings. Texts are in `arena`, or borrowed from the inputs. */
struct attention {
    struct attention_item *items; /* Owned array, most severe first. */
    unsigned count, size;
    struct arena arena;
};

void attention_collect_warnings(const struct attention_facts *facts, struct attention *ret);
void attention_release(struct attention *a);

#endif
