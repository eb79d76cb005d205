/* A story: one cause, and its effects on groups. stories.h makes and owns stories, text.h puts
 * them into words. All texts belong to the story, and names are those of that time. */
#ifndef HOLDFAST_NODE_STORIES_STORY_H
#define HOLDFAST_NODE_STORIES_STORY_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum story_kind {
    /* Of nodes. */
    STORY_DEPARTURE, /* Lost, stopped, fenced or restarted; or about to be. */
    STORY_ARRIVAL,
    STORY_PAUSE, /* With or without a drain. */
    STORY_RESUME,
    STORY_EVICTION,
    STORY_OUTAGE,   /* The cluster decided nothing for longer than a lease. */
    STORY_RECOVERY, /* An operator forced a recovery without quorum. */
    /* Of groups. */
    STORY_LEASE_EXPIRY, /* Leases expired, but no node was declared down. */
    STORY_FAILURE,
    STORY_START,
    STORY_STOP,
    STORY_MOVE,
    STORY_RESTART,
    STORY_AUTO_START, /* By the cluster, for no cause that another story reports. */
    STORY_FAILBACK,
    STORY_PREEMPTION,
    STORY_CONDITION, /* The owner has failed Requires, or has a dead port. */
    STORY_GIVE_WAY,
    STORY_SCORE,      /* The owner has lost its promotion score. */
    STORY_DEPENDENCY, /* Groups stop for their providers. */
    STORY_END,        /* A resource has stopped on its own. */
    /* Without effects. */
    STORY_SETTINGS,
    STORY_ACCESS,
    STORY_NOTE, /* A single event: its first. */
    STORY_GAP,  /* Events that this node has not seen. */
};

enum { STORY_EVENTS_MAX = 40, STORY_NAMES_MAX = 5, HOPS_MAX = 4 };

/* The first few distinct names of a longer list. */
struct story_names {
    const char *items[STORY_NAMES_MAX];
    unsigned count;
    bool has_more;
};

/* The last owners of a group between its first and its present one, the oldest first. */
struct hops {
    const char *nodes[HOPS_MAX];
    unsigned count;
    bool has_earlier;
};

/* The effect of a story's cause on one group. */
struct effect {
    struct story *story;
    uint64_t group;
    const char *name;
    const char *from, *to; /* The first and the last owner. */
    struct hops *hops;     /* NULL: there was no other owner. */
    uint64_t index;        /* Of the command that began it. */
    /* The group has not reached its desired state. An effect stays open even when a later story has
     * taken the group over: the group is away until it runs again. */
    bool open;
    bool taken_over; /* Since then only `open` and the times have changed. */
    bool unknown;    /* This node missed the closing event. */
    bool with_node;  /* `left_ms` is the last contact with the story's node. */
    bool then_failed;    /* The group ran, and failed soon after: another story reports that. */
    bool ran_whole;      /* The group was Online when the effect began. */
    bool left_behind;    /* A drain did not move the group; `setback` says why. */
    const char *overdue; /* The first resource whose stop ran into its timeout; may be NULL. */
    enum group_state state;
    enum group_state outcome; /* The state in which the group settled, also if `taken_over`. */
    enum cause setback; /* Why the operation was given up or undone; else CAUSE_NONE. */
    uint64_t left_ms;   /* Since when the group is away; 0: it is not. */
    uint64_t away_ms;   /* Without the time since `left_ms`. */
    /* The first failure of a resource, how many there were, and what was done about the last. The
     * expiry of a lease is no failure. */
    const struct event *failure;
    unsigned failures;
    enum cause verdict;
    struct effect *earlier; /* The open effect that this one has taken the group over from. */
};

/* A time in which a node renewed no lease. */
struct silence {
    uint64_t from_ms, ms; /* `ms` 0: none is known. */
    uint64_t stall_ms;    /* The part of it in which the cluster applied no command at all. */
};

struct outage {
    uint64_t from_ms, to_ms; /* Stamps of the last command before it, and of the first after it. */
    bool is_vague;           /* It began at `from_ms` or later, while the log was idle. */
    bool is_total;           /* No node stayed up through it. */
    uint64_t jump_ms; /* Not 0: it has turned out as a jump of the clock; `from_ms` is corrected. */
    struct story_names restarted, lost, returned; /* `returned`: down before, up at its end. */
    /* The nodes whose departures it reports. */
    struct casualty {
        uint32_t node;
        uint64_t back_index; /* Of the command that brought the node up again; 0: none yet. */
    } casualties[NODES_MAX];
    unsigned casualty_count;
};

/* The changes of a story of settings. */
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
    uint64_t id;    /* Number of its first event; of a gap, the last event that is missing. */
    uint64_t index; /* Index and stamp of the command that began it. */
    uint64_t stamp_ms;
    uint64_t last_ms; /* Stamp of its last event. */
    /* Number and stamp of the event by which it is listed: its first, or the last that repeated its
     * cause, such as another failure. No two stories have the same position. */
    uint64_t position, position_ms;
    enum story_kind kind;
    enum cause cause; /* Of its first event; of a departure, why the node is down, if it is. */
    enum object_kind object;
    const char *name; /* Of the first object that it is about. */
    uint32_t node;    /* The node of a story of nodes; else the first owner. */
    const struct authorship *by;
    bool incomplete; /* This node missed some of its events. */

    /* For departure stories; `silence` also for the expiry of a lease. */
    struct silence silence;
    bool leaving;        /* The node said that it would stop. */
    enum cause fencing;  /* The last step of its fencing. */
    enum cause lapse;    /* Why it lost its lease, as the node reported. */
    uint64_t lapse_ms;   /* How long that reason lasted. */
    bool over;           /* The node is back or gone permanently, or the drain was ended. */
    uint64_t back_index; /* Of the command that brought the node back; 0: none. */
    uint64_t absence_ms; /* How long it was away, once it is back; also of its arrival. */
    enum cause drain;    /* Of a departure or pause: the last step of its drain. */

    struct outage *outage;   /* Of an outage. */
    struct settings_edits *edits; /* Of settings. */
    uint64_t count;          /* Of access, its changes; of a gap, the missing events. */
    /* The objects whose settings were changed, the nodes of an arrival or lapse, or the groups that
     * a drain has left behind. */
    struct story_names names;

    /* The last failure of a resource, if there was one. A crash loop may go on for ever, so each
     * failure replaces the one before in memory of its own. */
    struct last_failure {
        char *resource, *text; /* Owned; `text` may be NULL. */
        const char *node;
        uint32_t code;
    } last_failure;

    struct effect **effects; /* In the order in which they began; the array is owned. */
    unsigned effect_count;
    struct story_event {
        struct event event;
        uint64_t number;
    } * events[STORY_EVENTS_MAX]; /* The first ones, without starts and stops of resources. */
    unsigned event_count;
    bool has_more_events;

    /* The other members are private to the story log. */
    struct story_node *nodes; /* Owned: the names that effects point to. */
    unsigned node_count;
    struct arena arena;
    size_t counted_bytes;
    struct story *older, *newer;
};

#endif
