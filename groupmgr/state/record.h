/* Records of the state machine: the objects of cluster.h, extended by data that only the rules
 * need, and the tables that find them. Private to groupmgr.
 *
 * Each record begins with its public object, so that a pointer to one is a pointer to the other.
 * Hash tables are used only for look-ups. All iteration uses ordered lists or arrays, since the
 * order decides placements. */
#ifndef HOLDFAST_GROUPMGR_RECORDS_H
#define HOLDFAST_GROUPMGR_RECORDS_H

#include "base/error.h"
#include "base/guest_files.h"
#include "base/guid.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "groupmgr/state/cluster.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/timer.h"

#define uthash_malloc(size) xmalloc(size)
#include <uthash.h>
#include <utlist.h>

#include "groupmgr/state/changed_inputs.h"
#include "groupmgr/state/effort.h"
#include "groupmgr/state/placement/account.h"
#include "groupmgr/state/placement/agenda.h"
#include "groupmgr/state/placement/victims.h"
#include "groupmgr/state/placement/waiting.h"

/* A part of the state with a digest of its own, see digest.c. */
struct tracked {
    enum tracked_kind { TRACKED_NODE, TRACKED_GROUP, TRACKED_RESOURCE, TRACKED_SESSION } kind;
    bool dirty;                  /* Changed since `digest` was taken. */
    uint64_t digest;             /* As counted in the sum; 0 before the first time. */
    struct tracked *prev, *next; /* Among the dirty ones. */
};

/* The written attributes of a node or of the cluster: attribute_store.h. */
struct attribute_store {
    struct attribute *items; /* By name, then by lifetime. */
    unsigned count;
    uint64_t sum; /* Of their digests. */
};

/* RetryPeriodOnFailure=auto. It differs from the 5 minutes that a user may set, and means nearly
 * the same to Windows programs, which know no such word. */
enum { RETRY_PERIOD_AUTO = RETRY_PERIOD_MS_DEFAULT - 1 };

struct node_record {
    struct node node;
    const struct cluster *cluster;
    struct tracked tracked;
    struct timer quarantine;
    struct attribute_store attributes;
    struct group_record **groups; /* Groups that it owns, unsorted: node_groups_by_priority(). */
    unsigned group_count;
    unsigned group_size;
    unsigned member_count,
        slot_holders; /* Members of sets among them, and those that are no spares. */
    /* Sets derived from the groups, by id: see group_index(). */
    struct group_list preferring; /* Groups with AutoFailbackType 1 that prefer the node. */
    struct group_list drained;    /* Groups whose `drained_from` is the node. */
    struct agenda agenda;         /* Moves that are left for its drain and failbacks. */
    bool has_changed;             /* changed_inputs.h */
    /* account.h. */
    unsigned slot;      /* Number of the node among the nodes, for as long as it exists. */
    unsigned site_slot; /* Slot of the site's first node; its own slot if it has no site. */
    unsigned rack_slot;
    struct offer *offers; /* The node's Capacities. */
    unsigned offer_count;
    uint64_t guest_memory_mib; /* Needed by the groups with a place on it: guest_memory.h. */
    unsigned arriving;         /* Groups on their way to it. */
    unsigned active;           /* Groups whose `active_on` it is. */
    unsigned giving_way;       /* Groups on it that are being preempted. */
    struct group_list victims; /* victims.h; the lowest Priority first, then by id. */
};

/* What a group has last announced to its providers and dependents: rules/providers.h. */
struct announcement {
    uint32_t flags, owner, destination;
};

/* What a group's stop has got from the call that stops its provider: inherited_stop.h. */
struct inherited_stop {
    uint64_t call; /* The call that gave `instructions`; 0: there are none. */
    uint8_t *instructions;
    size_t instructions_len;
    bool heeds_locks;
};

struct group_record {
    struct group group;
    struct tracked tracked;
    struct waiter waiter;
    uint64_t shown_operation; /* Operation that still needs an event for its result; 0: none. */
    uint32_t ended_code;      /* Code of the operation that finished, until an event reports it. */
    const struct authorship *ended_by; /* `by` of the operation that finished, */
    uint64_t ended_index;              /* valid only while this command is applied. */
    struct node_record *owner;
    unsigned owner_slot; /* Position in owner->groups. */
    struct timer rescue, start, failback, refusals;
    struct timer unmet, dead_port, tracking;
    unsigned retry_moves;     /* Nodes that the last retry may still go on to: retry.h. */
    struct placement planned; /* Decision by which the group goes to another node; `chosen` 0:
                               * none. */
    struct cluster *cluster;
    struct class_list apart, together; /* Classes that its properties name: account.h. */
    struct need *needs;
    unsigned need_count;
    struct share share; /* Nodes on which it has a place: account.h. */
    /* The owner, if the group has a place there or is wanted online; else NULL. */
    struct node_record *active_on;
    struct victim victim;
    struct node_record *promised_on; /* promise.h; NULL: it has no promise. */
    struct agenda_place agenda;
    struct group_effort effort;
    struct group_inputs inputs;
    struct group_list dependents; /* By id: group_graph.h. */
    struct announcement announced;
    struct inherited_stop inherited;
    struct move_check *move_check; /* move_check_state.h; usually NULL. */
    bool awaits_lost_dependent;    /* rules/calls/unconfirmed.h */
    bool drained_online;           /* The group was online when a drain moved or stopped it. */
    bool must_not_preempt;         /* state/access/preemption_ban.h */
    uint64_t interrupted; /* Index of its last stop for a provider or by preemption; 0: none. */
    unsigned set_undo;    /* Of a member: `persistent_online` before its set's call, as a former. */
    bool awaits_successor; /* Of a spare with Priority 0: its set may start one member for it. */
    bool set_woken, set_watches; /* Of a set: rules/sets/slots.c. */
    enum cause touched_cause;    /* Why the group was last touched. */
    bool touched;                /* To be settled before the command ends. */
    struct group_record *next_touched;
    struct group_record *prev, *next; /* In order of creation. */
    char *folded_name;
    UT_hash_handle by_id, by_name;
};

/* What group_settle() still has to do with a resource. PLAN_CYCLE: stop it, then start it again. */
enum plan { PLAN_NONE = 0, PLAN_START = 1, PLAN_STOP = 2, PLAN_CYCLE = PLAN_START | PLAN_STOP };

/* Cached result for one resource, from one walk of the dependencies in alternatives.c. */
struct fit_memo {
    uint64_t walk; /* The rest is valid while this equals cluster.fit_walk. */
    bool knows_role, is_alternative, knows_fit;
    uint8_t fit; /* enum fit. */
};

struct resource_record {
    struct resource resource;
    struct tracked tracked;
    uint64_t properties_digest; /* Digest of the private properties. */
    bool properties_digested;   /* `properties_digest` is up to date. */
    uint32_t return_to;         /* Node id: rules/placement/move_return.h; 0: none. */
    uint64_t type_found_in;     /* Digest of a type_set that has its type. Only a cache. */
    unsigned set_undo;          /* Of a copy: `persistent` before its set's call, as a former. */
    bool kept_offline;          /* See resource_is_kept_offline(). */
    bool is_unused;             /* rules/unused.h */
    bool may_run_manually;      /* rules/manual_starts.h */
    bool was_probed;            /* The last start was a probe, which waits for no provider. */
    uint64_t locked_since_ms;   /* See resource_locked_since_ms(). */
    enum plan plan;
    enum cause plan_cause;
    bool waits; /* The start was given up, since a provider would not start. The start is planned
                 * again once a provider starts. */
    unsigned state_path_count;
    char **state_paths;     /* See groupmgr/state/snapshot/state_paths.h. */
    char *former_claim;     /* Claim that it ran with on a lost node; NULL: the one that is set. */
    uint64_t last_run;      /* See resource_last_run_number(). */
    uint64_t directory_ms;  /* See resource_guest_directory(). */
    enum guest_files files; /* As reported: see resource_guest_files(). */
    struct resource_record **dependents; /* In an order that differs between replicas. */
    unsigned dependent_count;
    struct role *role; /* role.h; NULL unless it takes part in steps. */
    struct held_guest
        *held; /* groupmgr/state/resources/held_guest.h; NULL unless it is a held guest. */
    struct guest_use *guest_use; /* guest_use.h; NULL unless a driver has reported it. */
    struct resource_data *data;  /* data_places.h; NULL unless it has places. */
    struct unfit_node *unfit;    /* refused_nodes.h */
    unsigned unfit_count;
    struct timer restart, retry, unlock, proof;
    uint64_t proved_at_ms;    /* When a copy begins to count as serving: sets/replacement.h. */
    uint64_t held_by_call;    /* The offline that alone has made it down in maintenance; or 0. */
    uint64_t unlock_at_ms;    /* The first deadline of its locks; 0: none. */
    uint64_t retry_waited_ms; /* Time spent on retries so far, with the wait that is planned. */
    uint32_t last_try_ms;     /* How long it had been starting, or Online, when it last failed. */
    bool start_failed;        /* The last failure calls for early retries: retry.h. */
    bool retried_at_once;     /* The last retry did not wait for the backoff. */
    uint64_t retry_advanced_index; /* The command whose new node has made the retry imminent. */
    uint64_t visit; /* Equal to cluster.visit: marked in the present walk (dependency.h). */
    unsigned depth;
    struct fit_memo fit;
    struct resource_record *prev_refusing, *next_refusing; /* List of resources with refusals. */
    char *folded_name;
    UT_hash_handle by_id, by_name;
};

/* A *former* is a desired state (-1, 0 or 1) that is kept to undo a call, plus 2; 0: none is kept.
 */
enum { FORMER_MAX = 3 };

static inline unsigned wanted_as_former(int persistent)
{
    return (unsigned)(persistent + 2);
}

static inline int wanted_of_former(unsigned former)
{
    return (int)former - 2;
}

/* Reply to a client's last call, so that a repeated call gets it again. */
struct session {
    uint64_t client;
    uint64_t seq;
    uint64_t used_ms;
    bool brief; /* Repeats of its last call expire within CALL_MS_MAX; then it may be dropped. */
    struct reply reply;
    struct tracked tracked;
    struct session *prev, *next; /* Idle longest first. */
    UT_hash_handle by_client;
};

/* An evicted node. The record is kept forever, since its id must never be reused. This costs a few
 * bytes for each eviction. */
struct departed {
    uint32_t id;
    bool removed; /* Also removed from the raft configuration. */
};

/* The stored events. All events of the last command are in `latest`, without a limit. The next
 * command moves them into `ring`, which keeps the newest EVENTS_MAX events and owns their names and
 * texts. The loss of one node can make 70,000 events in one command, and a replica answers nobody
 * while it applies that command. For speed, events in `latest` use memory that was reserved in
 * advance, and borrow the names of their objects. Code that frees such a name gives it to
 * event_name_free(). */
struct event_log {
    struct event *ring; /* Oldest at `first`, wrapping round. */
    unsigned first;
    unsigned count;
    struct event **latest; /* In blocks, so that no piece is too large for malloc()'s heap. */
    unsigned latest_count;
    unsigned block_count;
    struct arena words; /* The texts of `latest`. */
    char **names;       /* Names of objects that are gone, which `latest` still uses. */
    unsigned name_count;
    uint64_t total;               /* Ever recorded. */
    uint64_t digested;            /* How many of `total` are in the digests. */
    uint64_t digests[EVENTS_MAX]; /* Digest of the event numbered n, at n % EVENTS_MAX. */
    uint64_t sum;                 /* Sum of `digests`. */
};

enum { KEYED_NODES_MAX = 2 * NODES_MAX }; /* Members, and founders that have never been up. */

/* Permissions, keys and invitations: access_list.h. */
struct access_lists {
    bool secured;
    bool opened;                  /* cluster_security_was_turned_off(). */
    uint64_t index;               /* cluster_access_list_version(). */
    struct access_entry *entries; /* By name_compare(). */
    unsigned entry_count;
    struct node_keys *nodes; /* By node id. */
    unsigned node_count;
    struct invitation *invitations; /* In order of creation. */
    unsigned invitation_count;
    uint64_t digest;
    bool digested; /* `digest` is up to date. */
};

/* The networks, with their interfaces: network.h. */
struct networks {
    struct network **items; /* By id. */
    unsigned count;
    uint64_t id_max; /* The highest id that a network or interface ever had. */
};

/* The cluster registry: registry_store.h. */
struct registry {
    struct key_record *root;
    uint64_t number; /* cluster_registry_change_count(). */
    /* The last command's changes. Not a part of the state. */
    struct registry_step *changes;
    unsigned change_count, change_size;
    struct arena words; /* The names and data of `changes`. */
    bool renumbered;    /* The key of a node has got another name. */
};

/* The progress of the review: groupmgr/engine/review.h. */
struct review {
    unsigned steps_left;
    unsigned next_step; /* Its place in the circle of all groups. */
    uint64_t since_ms;  /* When the wait for the next step began; 0 if no step is left. */
    /* The first change that the review made in the last command, counted from 1; 0: none. It shows
     * a fault in the table of rules, and is no part of the state. */
    unsigned late_change;
};

/* The changes of a command that a view has not applied itself: groupmgr/view.h. */
struct shown_changes {
    uint64_t now_ms, events_total;
    const struct event *events;
    unsigned event_count;
    bool registry_has_changed;
    uint64_t registry_number;
    struct registry_steps registry;
    const uint64_t *clones;
    unsigned clone_count;
};

struct cluster {
    char *name;
    uint64_t index;
    uint64_t now_ms;
    uint64_t turned_ms;        /* Sum of all steps by which now_ms went back: see clock.c. */
    enum command_kind command; /* Being applied. */
    uint64_t turn_ms;          /* Delay of a group's start, set by groups_restore(). */
    uint64_t forming_until_ms; /* End of the wait after a cold start; 0: none. */
    struct timer forming;
    struct maintenance maintenance;
    enum management management;
    struct timer probes;
    uint64_t leased_ms;        /* When a host last got a lease of a known length; 0: never. */
    uint64_t cold_start_index; /* Older incarnations are presumed down: cold_start.h. */
    struct settings settings;
    uint32_t level; /* Functional. */
    uint32_t epoch; /* > 0. */

    struct node_record *nodes[NODES_MAX]; /* By id, ascending. */
    unsigned node_count;
    uint32_t node_id_max;      /* The highest id ever used: ids are never reused. */
    struct departed *departed; /* Evicted nodes, by id, ascending. */
    unsigned departed_count;
    struct group_record *groups; /* In order of creation. */
    struct group_record *groups_by_id, *groups_by_name;
    unsigned group_count;
    /* Group sets: members.h. They count as groups, but are not in `groups`. */
    struct group_record *sets;         /* In order of creation. */
    struct group_record *first_member; /* Members are the end of `groups`. */
    struct node_record no_node;        /* Stands for the owner of sets: id 0, always Down. */
    uint64_t copy_ids;                 /* Ids given to members and copies so far. */
    uint64_t sets_node_changes;        /* `node_changes` when the sets were last checked. */
    bool sets_woken;                   /* Some set has `set_woken` or `set_watches`. */
    struct group_list failed;          /* Groups whose state is Failed, by id. */
    struct group_list wishes;   /* Groups with a failback planned, by id: see group_index(). */
    struct group_record *noted; /* Groups that have changed: agenda.h. */
    uint64_t node_changes, node_changes_seen; /* Changes of nodes, and those seen by agendas. */
    struct resource_record *resources_by_id, *resources_by_name;
    struct type_list *resources_by_type; /* type_index.h */
    unsigned resource_count;
    unsigned linked_guest_count;      /* Resources whose `guest_use` has links. */
    struct resource_record *refusing; /* Resources with refusals, in no order. */
    struct session *sessions;         /* Idle longest first. */
    struct session *sessions_by_client;
    unsigned session_count;
    struct event_log events;
    struct view_keeper *keeper;        /* Owned; null unless this state is a view. */
    const struct shown_changes *shown; /* Borrowed; null: the changes are this state's own. */
    struct outcome_store *outcomes;    /* outcome_store.h */

    struct fence_device **fence_devices; /* In order of creation. */
    unsigned fence_device_count;
    uint64_t fence_digest; /* Digest of all fence devices. */

    struct tiebreaker_setting *tiebreaker; /* NULL: none. */
    uint64_t tiebreaker_digest;

    struct description *descriptions; /* type_descriptions.h; the oldest first. */
    uint64_t descriptions_digest;

    struct registry registry;
    struct networks networks;
    struct attribute_store attributes;
    /* Groups with Requires or a tracked check, and groups with GivesWay; by id. */
    struct group_list requiring, yielding;
    struct group_list checking; /* Groups whose move waits for a check, by id. */

    struct access_lists access;
    const struct authorship *by; /* Of the command being applied; NULL between commands. */
    bool by_limited_operator;    /* `by` is one. Never set between commands. */
    struct authorship_record *authorships; /* authorship.h */
    unsigned new_authorships;              /* Made since the last sweep. */

    struct affinity_class *apart, *together; /* account.h */
    struct quantity *quantities;
    struct group_record *noted_victims; /* victims.h */
    struct group_list promised;         /* Groups that have a promise: promise.h. */
    uint64_t promising;       /* Nodes with capacity promised since capacity_promises_clear(). */
    uint64_t placement_steps; /* Steps of all placements so far, to measure their cost. */

    struct roles *roles; /* role.h; NULL until a resource has a role. */
    struct timers timers;
    struct effort effort;
    struct changed_inputs changed;
    struct review review;
    bool rules_are_running; /* The command's handler has returned, or has not been called yet. */
    bool policy_is_suspect; /* check.h. No part of the state. */
    struct queue queue;
    struct group_list linked; /* Providers and dependents, by id: group_graph.h. */
    struct group_record *touched, *touched_last;
    uint64_t visit, fit_walk;

    struct tracked *dirty; /* Objects to digest again, the oldest change first. */
    unsigned dirty_count;
    uint64_t objects_sum, sessions_sum;
    struct group_record *reread_next; /* The next that cluster_reread() takes; NULL: the first. */
    unsigned reread_part; /* Next part of that group: 0 is the group, n is its n-th resource. */
    unsigned rereads;     /* Calls of cluster_reread(). */
};

static inline struct node_record *node_record(const struct node *n)
{
    return (struct node_record *)n;
}

/* Get the set that has only `n`: waiting.h. */
static inline uint64_t node_bit(const struct node_record *n)
{
    return UINT64_C(1) << n->slot;
}

static inline struct group_record *group_record(const struct group *g)
{
    return (struct group_record *)g;
}

static inline struct cluster *resource_cluster(const struct resource *r)
{
    return group_record(r->group)->cluster;
}

static inline struct resource_record *resource_record(const struct resource *r)
{
    return (struct resource_record *)r;
}

/* ------------------------------------------- record.c: insert and remove */

/* Insert an object with this id and a copy of `name`; all else has its preset. The owner of a group
 * may be NULL for now. */
struct node_record *node_insert(struct cluster *c, uint32_t id, const char *name);
struct group_record *group_insert(struct cluster *c, uint64_t id, const char *name,
                                  struct node_record *owner);
struct resource_record *resource_insert(struct cluster *c, uint64_t id, const char *name,
                                        const char *type, struct group_record *g);
void node_rename(struct cluster *c, struct node_record *n, const char *name);
/* No other group or resource may have `name`. */
void group_rename(struct cluster *c, struct group_record *g, const char *name);
void resource_rename(struct cluster *c, struct resource_record *r, const char *name);
/* Set `status_text` to a copy of `text`, which may be NULL. */
void resource_set_text(struct resource *r, const char *text);
/* Remove a node that owns nothing and that no list names any more. */
void node_remove(struct cluster *c, struct node_record *n);
/* group_remove(): the group must be empty. resource_remove(): the resource must have no
 * dependents. */
void group_remove(struct cluster *c, struct group_record *g);
void resource_remove(struct cluster *c, struct resource_record *r);
void dependency_add(struct resource_record *dependent, struct resource_record *provider);
void dependency_remove(struct resource_record *dependent, struct resource_record *provider);
/* Make `owner` the owner of `g`. If `g` had an owner before, remove `g` from that node's groups. */
void group_book(struct group_record *g, struct node_record *owner);
/* Get the groups that `n` owns by Priority, the highest first, and then in order of
 * creation; the caller frees the array. */
struct group_record **node_groups_by_priority(const struct node_record *n, unsigned *ret_count);
/* Prefetch the memory of the two groups that a loop handles after the present one. With thousands
 * of groups, most of the work is waiting for memory. */
void group_prefetch(const struct group_record *next, const struct group_record *then);
void groups_sort_by_priority(struct group_record **groups, unsigned count);

/* Three indexes of groups serve failbacks: a node's `preferring` (by preferred owners and
 * AutoFailbackType), its `drained` (by `drained_from`), and the cluster's `wishes` (by
 * `failback_at_ms`). Call group_unindex() before changing any of these fields of a group, and
 * group_index() afterwards. */
void group_unindex(struct cluster *c, struct group_record *g);
void group_index(struct cluster *c, struct group_record *g);
/* Set `drained_from` and update only the `drained` index: this field may change for thousands of
 * groups at once. */
void group_set_drained_from(struct cluster *c, struct group_record *g, uint32_t n);
/* Set the state of `g`, and update the cluster's `failed`. */
void group_set_state(struct cluster *c, struct group_record *g, enum group_state state);
bool group_set_has(const struct group_list *set, const struct group_record *g);
void group_set_add(struct group_list *set, struct group_record *g);
void group_set_remove(struct group_list *set, struct group_record *g);
/* Put `g` into a list that is ordered by id, or take it out. It may be so already. */
void group_set_include(struct group_list *set, struct group_record *g, bool included);
/* Free all objects and sessions, in one sweep. */
void records_release(struct cluster *c);

/* Get a copy of `name` in lower case (ASCII); the caller frees it. */
char *name_fold(const char *name);

/* Look-ups for the rules, which may change what they find. */
struct node_record *find_node(const struct cluster *c, uint32_t id);
struct node_record *find_node_by_name(const struct cluster *c, const char *name);
struct group_record *find_group(const struct cluster *c, uint64_t id);
struct resource_record *find_resource(const struct cluster *c, uint64_t id);
/* Find what a caller means by `name`, which may be NULL: the object with that GUID, or else the one
 * with that name. */
struct group_record *find_group_by_name(const struct cluster *c, const char *name);
struct resource_record *find_resource_by_name(const struct cluster *c, const char *name);
/* Find the object that has this very name. A name that was given before 0.1.0 may be the GUID of
 * another object. */
struct group_record *find_group_called(const struct cluster *c, const char *name);
struct resource_record *find_resource_called(const struct cluster *c, const char *name);
/* Return whether `name` is valid, and does not stand for an object of `kind`, now or later. */
bool name_may_be_given(const char *name, enum guid_kind kind);

/* What a check of the state covers: groupmgr/check.h. */
enum check_scope { CHECK_STRUCTURE, CHECK_POLICY_TOO };

/* For functions that return what is wrong: return the condition, as text, if it does not hold.
 * MUST() states a condition of structure, and SHOULD() one of policy. Use MUST() only if a command
 * could otherwise crash, since no node restarts from a snapshot that violates it. */
#define MUST(condition)        \
    do {                       \
        if (!(condition))      \
            return #condition; \
    } while (0)
#define SHOULD(scope, condition)                         \
    do {                                                 \
        if ((scope) == CHECK_POLICY_TOO && !(condition)) \
            return #condition;                           \
    } while (0)

#endif
