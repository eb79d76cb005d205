/* An event summary ("story"): one cause, and its effects on groups. stories.h makes and owns them,
 * text.h describes them. All strings belong to the summary; names are as they were then. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_STORY_H
#define HOLDFAST_NODE_REPLICA_HISTORY_STORY_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum story_kind {
    /* Event summaries about nodes. */
    STORY_DEPARTURE, /* A node is or will be down: lost, stopped, fenced or restarted. */
    STORY_ARRIVAL,
    STORY_PAUSE, /* With or without a drain. */
    STORY_RESUME,
    STORY_EVICTION,
    STORY_OUTAGE,   /* The cluster committed nothing for longer than a lease. */
    STORY_RECOVERY, /* An operator forced a recovery without quorum. */
    /* Event summaries about groups. */
    STORY_LEASE_EXPIRY, /* Leases expired, but no node was declared down. */
    STORY_FAILURE,
    STORY_START,
    STORY_STOP,
    STORY_MOVE,
    STORY_RESTART,
    STORY_AUTO_START, /* The cluster started a group, and no other summary explains why. */
    STORY_FAILBACK,
    STORY_PREEMPTION,
    STORY_CONDITION, /* The owner no longer meets Requires, or has a dead switch port. */
    STORY_GIVE_WAY,
    STORY_SCORE,      /* The owner has lost its promotion score. */
    STORY_DEPENDENCY, /* Groups stop because groups that they depend on stop. */
    STORY_END,        /* A resource has stopped on its own. */
    /* Event summaries that affect no group. */
    STORY_SETTINGS,
    STORY_ACCESS,
    STORY_NOTE, /* A summary that consists of a single event. */
    STORY_GAP,  /* Events that this node has not seen. */
};

enum { STORY_EVENTS_MAX = 40, STORY_NAMES_MAX = 5, HOPS_MAX = 4 };

/* The first few distinct names of a longer list. */
struct story_names {
    const char *items[STORY_NAMES_MAX];
    unsigned count;
    bool has_more;
};

/* The last few intermediate nodes that a group was on, oldest first. */
struct hops {
    const char *nodes[HOPS_MAX];
    unsigned count;
    bool has_earlier;
};

/* What happened to one group in an event summary. */
struct effect {
    struct story *story;
    uint64_t group;
    const char *name;
    const char *from, *to; /* The first and the last owner. */
    struct hops *hops;     /* Intermediate owners; NULL: there were none. */
    uint64_t index;        /* Log index of the command that first affected the group. */
    /* The group has not reached its desired state. This stays set even when a later event summary
     * has taken the group over: the downtime lasts until the group runs again. */
    bool open;
    /* The group's events now go to a later summary; only `open` and the times still change here. */
    bool taken_over;
    bool unknown;        /* This node missed the event that ended the group's change. */
    bool with_node;      /* The downtime counts from the last contact with a lost node. */
    bool then_failed;    /* The group ran, and failed soon after: see a later summary. */
    bool ran_whole;      /* The group was fully Online before this change. */
    bool left_behind;    /* A drain did not move the group; `setback` says why. */
    const char *overdue; /* The first resource whose stop ran into its timeout; may be NULL. */
    enum group_state state;
    enum group_state outcome; /* The state in which the group settled, also if `taken_over`. */
    enum cause setback;       /* Why the operation was given up or undone; else CAUSE_NONE. */
    uint64_t left_ms;         /* Start of the group's current downtime; 0: it is not down. */
    uint64_t away_ms;         /* The group's downtime, not counting the time since `left_ms`. */
    /* The first resource failure in the group, the number of failures, and the recovery decision
     * for the last. A lease expiry does not count as a failure. */
    const struct event *failure;
    unsigned failures;
    enum cause verdict;
    struct effect *earlier; /* The group's unfinished entry in an earlier event summary. */
};

/* A time in which a node renewed no lease. */
struct silence {
    uint64_t from_ms, ms; /* Start and length of the gap; `ms` is 0 if no gap is known. */
    uint64_t stall_ms;    /* The longest time within the gap in which no command was applied. */
};

struct outage {
    uint64_t from_ms, to_ms; /* Times of the last command before the outage, and the first after. */
    bool is_vague;           /* The log was idle, so the outage may have begun after `from_ms`. */
    bool is_total;           /* No node stayed up through the outage. */
    uint64_t jump_ms; /* Not 0: the outage was a clock jump of this size; `from_ms` is corrected. */
    /* Names of the nodes that restarted, were lost, or came back from Down in the outage. */
    struct story_names restarted, lost, returned;
    /* The nodes that went down in the outage. */
    struct casualty {
        uint32_t node;
        uint64_t back_index; /* Log index at which the node came up again; 0: not yet. */
    } casualties[NODES_MAX];
    unsigned casualty_count;
};

struct settings_edits {
    unsigned created[OBJECT_NETWORK + 1], deleted[OBJECT_NETWORK + 1]; /* By enum object_kind. */
    struct story_names created_names, deleted_names;
    struct story_names changes; /* For example, "CommandLine of job". */
};

struct story_node {
    uint32_t id;
    const char *name;
};

struct story {
    uint64_t id;    /* Number of the first event; for STORY_GAP, of the last missing event. */
    uint64_t index; /* Log index of the command that began the summary. */
    uint64_t stamp_ms;
    uint64_t last_ms; /* Time of the summary's last event. */
    /* Number and time of the event by which the summary is sorted: its first, or the last that
     * repeated its cause, such as another failure. Positions are unique. */
    uint64_t position, position_ms;
    enum story_kind kind;
    enum cause cause; /* The first event's cause; for STORY_DEPARTURE, why the node is down. */
    enum object_kind object;
    const char *name; /* Name of the first object that the summary is about. */
    uint32_t node;    /* The node that the summary is about, or its group's first owner. */
    const struct authorship *by;
    bool incomplete; /* This node missed some of the summary's events. */

    /* The gap in lease renewals of a node that went down, or whose lease expired. */
    struct silence silence;
    bool leaving;        /* The node announced a graceful stop. */
    enum cause fencing;  /* The last step of the node's fencing. */
    enum cause lapse;    /* Why the node lost its lease, as it reported. */
    uint64_t lapse_ms;   /* How long the cause in `lapse` lasted. */
    bool over;           /* The node is back or gone permanently, or the drain was ended. */
    uint64_t back_index; /* Log index at which the node came back; 0: it has not. */
    uint64_t absence_ms; /* The node's downtime, once it is back; also for STORY_ARRIVAL. */
    enum cause drain;    /* The last step of the drain of a stopping or paused node. */

    struct outage *outage;        /* Details of the quorum loss, for STORY_OUTAGE. */
    struct settings_edits *edits; /* The configuration changes, for STORY_SETTINGS. */
    uint64_t count;               /* Number of access changes; for STORY_GAP, of missing events. */
    /* The objects whose settings were changed, the nodes that came up or lost their lease, or the
     * groups that a drain has left behind. */
    struct story_names names;

    /* The last failure of a resource, if there was one. A crash loop may go on for ever, so these
     * strings are not in the arena: each failure frees those of the one before. */
    struct last_failure {
        char *resource, *text; /* Owned; `text` may be NULL. */
        const char *node;
        uint32_t code;
    } last_failure;

    struct effect **effects; /* The affected groups, oldest first; the array is owned. */
    unsigned effect_count;
    struct story_event {
        struct event event;
        uint64_t number;
    } *events[STORY_EVENTS_MAX]; /* The first events, except resource starts and stops. */
    unsigned event_count;
    bool has_more_events;

    /* The remaining members are private to node/replica/history/. */
    struct story_node *nodes; /* Owned: the node names that `effects` point to. */
    unsigned node_count;
    struct arena arena;
    size_t counted_bytes;
    struct story *older, *newer;
};

#endif
