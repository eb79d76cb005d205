/* Commands, which are proposed, replicated and applied. Included by cluster.h. */
#ifndef HOLDFAST_GROUPMGR_STATE_COMMAND_H
#define HOLDFAST_GROUPMGR_STATE_COMMAND_H

#include "base/value.h"
#include "groupmgr/state/access/access.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/nodes/tiebreaker.h"
#include "groupmgr/state/objects.h"
#include "groupmgr/state/registry.h"

/* ------------------------------------------------------------------- flags
 * Numbers are those of the Ex calls of the Windows API. */

enum group_offline_flags { GROUP_OFFLINE_IGNORE_RESOURCE_STATUS = 0x1 };
enum group_online_flags {
    GROUP_ONLINE_IGNORE_RESOURCE_STATUS = 0x1,
    GROUP_ONLINE_SYNCHRONOUS = 0x2, /* The client's library waits for the end. */
    GROUP_ONLINE_BEST_POSSIBLE_NODE = 0x4,
    GROUP_ONLINE_IGNORE_AFFINITY_RULE = 0x8,
};
enum group_move_flags {
    GROUP_MOVE_IGNORE_RESOURCE_STATUS = 0x1,
    GROUP_MOVE_RETURN_TO_SOURCE_NODE_ON_ERROR = 0x2,
    GROUP_MOVE_QUEUE_ENABLED = 0x4,
    GROUP_MOVE_HIGH_PRIORITY_START = 0x8,
    GROUP_MOVE_FAILBACK = 0x10, /* Reserved: accepted, without effect. */
    GROUP_MOVE_IGNORE_AFFINITY_RULE = 0x20,
    /* Not on Windows. */
    GROUP_MOVE_NO_RETURN = 0x20000,
    GROUP_MOVE_SKIP_CHECK = 0x40000,
};
enum resource_offline_flags {
    RESOURCE_OFFLINE_IGNORE_RESOURCE_STATUS = 0x1,
    RESOURCE_OFFLINE_FORCE_WITH_TERMINATION = 0x2,
    RESOURCE_OFFLINE_DO_NOT_UPDATE_PERSISTENT_STATE = 0x4,
};
enum resource_online_flags {
    RESOURCE_ONLINE_IGNORE_RESOURCE_STATUS = 0x1,
    RESOURCE_ONLINE_DO_NOT_UPDATE_PERSISTENT_STATE = 0x2,
    RESOURCE_ONLINE_NECESSARY_FOR_QUORUM = 0x4, /* Accepted, without effect. */
    RESOURCE_ONLINE_BEST_POSSIBLE_NODE = 0x8,
    RESOURCE_ONLINE_IGNORE_AFFINITY_RULE = 0x20,
};
/* For the online of a group or resource: cluster_stop.h. Not on Windows. */
enum { ONLINE_AFTER_CLUSTER_STOP = 0x10000 };
enum node_pause_flags {
    NODE_PAUSE_REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR = 0x1,
    NODE_PAUSE_AVOID_PLACEMENT = 0x2,
    NODE_PAUSE_RETRY_DRAIN_ON_FAILURE = 0x4,
    NODE_PAUSE_WAIT_FOR_LOCKS = 0x10000, /* Not on Windows. */
    NODE_PAUSE_IGNORE_LOCKS = 0x80000,   /* Not on Windows. */
    /* With one of these, a lock does not refuse the drain as a whole. */
    NODE_PAUSE_ADMITS_LOCKS =
        NODE_PAUSE_REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR | NODE_PAUSE_WAIT_FOR_LOCKS,
    /* The drain passes these two on to its moves. */
    NODE_PAUSE_NO_RETURN = GROUP_MOVE_NO_RETURN,
    NODE_PAUSE_SKIP_CHECK = GROUP_MOVE_SKIP_CHECK,
};
/* CLUSTER_NODE_RESUME_FAILBACK_TYPE. */
enum node_resume_type : uint32_t {
    NODE_RESUME_NO_FAILBACK = 0,
    NODE_RESUME_FAILBACK_NOW = 1,
    NODE_RESUME_FAILBACK_PER_POLICY = 2,
};
enum node_evict_flags {
    NODE_EVICT_FORCE = 0x1,
    NODE_EVICT_REPLACE = 0x2, /* The node comes back with an empty folder: see replace.c. */
};
enum node_up_flags { NODE_UP_WITNESS = 0x1 }; /* A witness votes and owns no groups. */
/* A flag of NODE_JOIN, beside those of NODE_UP. A member of this name that is down gives up its
 * data directory in the same command, as by NODE_EVICT_REPLACE. */
enum node_join_flags { NODE_JOIN_REPLACE = 0x2 };
/* What GROUP_SET and RESOURCE_SET do to the wanted state: see persistent.h. */
enum persistent_change : uint32_t { PERSISTENT_KEEP, PERSISTENT_OFFLINE, PERSISTENT_ONLINE };
/* The purpose of a new lock: to keep its resource running or stopped. */
enum lock_keep : uint32_t { LOCK_KEEP_UNSAID, LOCK_KEEP_RUNNING, LOCK_KEEP_STOPPED };

/* DISK_LOCK takes or renews the lock for DISK_LOCK_MS, unless it has the flag END. */
enum disk_lock_flags {
    DISK_LOCK_END = 0x1,
    DISK_LOCK_RESERVED = 0x2, /* The disk is about to be reserved. */
    DISK_LOCK_RELEASED = 0x4, /* The disk has no reservation any more. */
    DISK_LOCK_PASSED = 0x8,   /* The result of a test. */
    DISK_LOCK_FAILED = 0x10,
    DISK_LOCK_FLAGS_ALL = 0x1F,
};
enum { DISK_LOCK_MS = 60 * 1000 };
enum fence_action : uint32_t {
    FENCE_AS_CONFIGURED = 0,
    FENCE_TURN_OFF = 1,
    FENCE_REBOOT = 2, /* Off, and on again. */
};
enum fence_result : uint32_t {
    FENCE_RESULT_OFF = 1, /* Each device of the level has said that the node is off. */
    FENCE_RESULT_LEVEL_FAILED,
    FENCE_RESULT_FAILED, /* The last level has failed, too. */
    FENCE_RESULT_ON,     /* The node was switched on again. */
    FENCE_RESULT_NOT_ON,
};

/* ------------------------------------------------------------------- parts */

enum report_event {
    REPORT_ONLINE = 1,
    REPORT_OFFLINE,
    REPORT_FAILED,
    REPORT_LOCKED, /* `text` is the reason. The report is repeated if that changes. */
    REPORT_UNLOCKED,
    REPORT_CANNOT_ONLINE_HERE,     /* Failed, and would fail again on this node. */
    REPORT_CANNOT_ONLINE_ANYWHERE, /* Failed, and would fail again on every node. */
    REPORT_EMBEDDED_FAILURE,       /* The resource runs; something within it failed. */
    REPORT_EMBEDDED_RECOVERED,     /* The part that had failed is well again. */
    REPORT_STAYS_ONLINE,           /* The resource could not be stopped, and works on. */
    REPORT_ENDED,    /* The resource has stopped by itself; nothing of it runs any more. */
    REPORT_OBSTACLE, /* The end of the resource waits for `text`; NULL: no longer. */
    /* What the resource lacked on the reporting node is there now. Any node may say so, once for
     * each such change; `operation` is ignored. */
    REPORT_STARTABLE,
    /* `text` is the resource's notice, or NULL. With a code it is a warning. */
    REPORT_NOTICE,
    /* `code` has the enum disk_guard in its low REPORT_GUARD_BITS, and the driver's flags above
     * them. `text` says why no better guard applies. */
    REPORT_DISK_GUARD,
    REPORT_UNSUSPENDABLE, /* `text` says why the node cannot suspend this run; NULL: it can. */
    REPORT_RESUMED,       /* The resource was suspended, and runs again; `text` has the details. */
    REPORT_PROBED,        /* The resource has passed the check of `owes_probe`. */
    /* Reports about copies: promotion.h. */
    REPORT_LISTENS,           /* The copy takes notifications in this run. */
    REPORT_NOTIFIED,          /* `code` is the number of the step. */
    REPORT_FOUND_PROMOTED,    /* The start has found the copy promoted, and leaves it so. */
    REPORT_STOPPED_BY_DEMOTE, /* Nothing of the copy runs any more. This is no failure. */
    /* `code` is the memory of the resource's guest in MiB, and `text` has its links. See
     * state/resources/guest_use.h. */
    REPORT_GUEST_USE,
    /* Reports on the target of a move: move_check.h. */
    REPORT_TARGET_FITS,
    REPORT_TARGET_UNFIT,
    REPORT_UNMANAGED_STOP, /* See unmanaged.h. */
    /* `code` says whether the service of the Online resource is down. From level 8 on. */
    REPORT_DOWN_IN_MAINTENANCE,
    /* `code` and `text` are a place of the resource's data: state/resources/data_places.h.
     * `operation` is ignored. From level 8 on. */
    REPORT_DATA_PLACE,
    /* The resource has no data any more at the path `text` of the owner's own disk. */
    REPORT_DATA_GONE,
    /* `code` is the enum fitness of the reporting node: state/placement/refused_nodes.h. Any node
     * may say so; `operation` is ignored. From level 8 on. */
    REPORT_FITNESS,
    REPORT_GUEST_FILES, /* `code` is an enum guest_files. From level 8 on. */
    REPORT_EVENT_END
};
enum { REPORT_GUARD_BITS = 8 };

/* The code of a REPORT_ONLINE that says only that the service was started: it cannot tell when it
 * is ready. Any other code of that report says that the resource has lost the state that it was to
 * resume. A code of a REPORT_OFFLINE says that the resource did not stop as it was told. */
enum { REPORT_CODE_UNPROVED = 997 }; /* ERROR_IO_PENDING */

struct report {
    uint64_t resource;  /* Id. */
    uint64_t operation; /* resource.operation of the start or stop that it is about. */
    enum report_event event;
    uint32_t code;    /* Error code of a failure. */
    const char *text; /* The handler's words; may be NULL. */
};

/* Stands for any suspicion in the NODE_DOWN of a dry run. No node proposes it. */
#define SUSPICION_ASSUMED UINT64_MAX

enum renewal_flags {
    RENEWAL_BEHIND = 0x1, /* The node's log has been behind for a whole lease. */
    RENEWAL_TELL = 0x2,   /* The node's log may be behind: tell the node if this is accepted. */
    RENEWAL_LOW = 0x4,    /* The node's disk has no room for more of the log. */
    RENEWAL_FLAGS_ALL = 0x7,
    RENEWAL_OLD = RENEWAL_TELL, /* In `pulse.heard`: the node has been silent since. */
};

struct renewal {
    uint32_t node;
    uint64_t incarnation;
    uint64_t seq;
    uint32_t flags;
};

/* Lists of a command. */
struct property_list {
    const struct property *items;
    unsigned count;
};
struct name_list {
    const char *const *items;
    unsigned count;
};
struct renewal_list {
    const struct renewal *items;
    unsigned count;
};
struct report_list {
    const struct report *items;
    unsigned count;
};
struct instructions { /* A 16-bit property list, already checked. */
    const uint8_t *data;
    size_t len;
};
struct blob {
    const uint8_t *data;
    size_t len;
};

/* What the state machine needs to know of a guest's XML: held_guest.h. */
struct guest_facts {
    const char *domain, *uuid;
    struct name_list macs;
    uint32_t memory_mib;
};

/* Functional levels that a node knows; 0 means 1. */
struct level_range {
    uint32_t min, max;
};

/* One command. The fields common to all kinds come first. The other fields are in the union, where
 * a comment on each member names the kinds that use it. Read only the member for the command's
 * kind: a function that serves several kinds checks `kind` first, or takes the values that it needs
 * as arguments. Members without a value are zero. All pointers are borrowed for the duration of
 * cluster_apply() or command_write().
 *
 * `incarnation` is the incarnation of the node that the command is about, and `renewed_seq` is the
 * last renewal that the proposer saw in that incarnation. */
struct command {
    enum command_kind kind;
    bool again; /* The client may repeat the call for CALL_MS_MAX with later `until_ms`. */
    bool risk_running_twice; /* Go on although a resource could then run twice: double_run.h. */
    /* GROUP_SET, RESOURCE_DELETE, RESOURCE_MOVE: go on although a resource is locked. The calls
     * that begin an operation have a flag for that. */
    bool ignore_locked;
    bool discard_state; /* RESOURCE_DELETE: go on although the resource is a saved guest. */
    /* Exactly once: (client, seq) identifies a client's call. client 0: a command of the cluster's
     * own, which does no harm if it is applied twice. */
    uint64_t client;
    uint64_t seq;
    /* Last stamp at which a client's call may be applied. It is CALL_MS_MAX later than a stamp that
     * the cluster had reached before the call was sent. 0: no limit. */
    uint64_t until_ms;
    /* Refuse the command unless its object has this `changed_index`; 0: no such condition. */
    uint64_t expect;
    struct author by; /* The call's author. */
    const char *name; /* Of the group, resource, node or device that a client names; of the
                       * cluster; NODE_UP, NODE_JOIN: of the node. */
    union {
        struct {                             /* *_CREATE, *_SET. */
            struct property_list properties; /* Common (by name) and private. */
            struct name_list owners;         /* GROUP_*: preferred. RESOURCE_SET: possible ones;
                                              * none: all nodes. */
            bool has_owners;                 /* *_SET: replace the owners. */
            const char *group;               /* RESOURCE_CREATE. */
            const char *type;                /* RESOURCE_CREATE. */
            /* RESOURCE_CREATE, RESOURCE_SET: a description of the resource's type, for the state to
             * keep. */
            struct blob described;
            enum persistent_change persistent; /* GROUP_SET, RESOURCE_SET. */
        } settings;
        struct { /* GROUP_ONLINE, _OFFLINE, _MOVE, _CANCEL, RESOURCE_ONLINE, _OFFLINE, _RESTART. */
            const char *target; /* Node; NULL: placement chooses, or the owner stays. */
            uint32_t flags;     /* Flags of the Ex calls. */
            struct instructions instructions;
        } operate;
        struct { /* GROUP_RENAME, RESOURCE_RENAME, NETWORK_RENAME. */
            const char *new_name;
        } rename;
        struct { /* RESOURCE_DEPEND, RESOURCE_UNDEPEND, GROUP_DEPEND, GROUP_UNDEPEND. */
            const char *provider;
            enum group_dependency_kind kind; /* GROUP_DEPEND. */
        } depend;
        struct {                    /* RESOURCE_DEPENDENCIES. */
            const char *expression; /* "([a] and [b]) or [c]"; NULL, "": none. */
        } dependencies;
        struct { /* RESOURCE_MOVE. */
            const char *group;
        } regroup;
        struct { /* RESOURCE_ADD_OWNER, RESOURCE_REMOVE_OWNER. */
            const char *node;
        } possible_owner;
        struct {         /* RESOURCE_MAINTENANCE, CLUSTER_MAINTENANCE. */
            uint32_t on; /* 1 begin, 0 end. */
        } maintenance;
        struct { /* RESOURCE_LOCK, RESOURCE_UNLOCK. */
            /* The lock to renew or release. 0: take a new one, or release all that the caller may.
             */
            uint64_t id;
            const char *reason; /* Of a new lock. */
            uint32_t for_ms;    /* Time from now until the lock expires. */
            /* The called node has found that the caller is a process of this very resource. Such a
             * caller needs no permission. */
            bool by_service;
            enum lock_keep keep; /* Of a new lock. */
            bool needs_unlock;   /* Of a new lock: its expiry must not let the resource start. */
            bool failed;         /* Of an unlock: the work under the lock has failed. */
        } lock;
        struct { /* GUEST_DEFINE, GUEST_HAND_IN, GUEST_CLAIM, GUEST_RELEASE: held_guest.h. */
            uint64_t resource; /* Id. `name` is only for messages and `expect`. */
            /* The node whose libvirt has the definition; 0 in a GUEST_DEFINE that adopts nothing.
             */
            uint32_t node;
            /* The version that must be the newest; 0: there must be none. With `gives_up`: the
             * index of the last command that the node had applied. */
            uint64_t base;
            const char *xml; /* GUEST_DEFINE, GUEST_HAND_IN, like `facts`. */
            struct guest_facts facts;
            bool force, gives_up; /* GUEST_CLAIM. */
            /* GUEST_CLAIM, from level 8 on: unless 0, only record this enum guest_files. */
            uint32_t files;
            const char *storage; /* GUEST_CLAIM: unless NULL, only record held_guest.storage. */
        } guest;
        struct { /* TICK. */
            /* The stamp is from a real clock, so the time since the last command may be an outage
             * or a step. A dry run lets time pass without either. */
            bool by_clock;
        } tick;
        struct {            /* DISK_LOCK. */
            uint32_t flags; /* enum disk_lock_flags. */
            uint64_t token; /* disk_state.lock after the caller's last DISK_LOCK; 0: its first. */
        } disk_lock;

        struct {                /* NODE_PAUSE. */
            bool drain;         /* Move all groups away. */
            const char *target; /* Node to drain to, or NULL. */
            uint32_t flags;     /* enum node_pause_flags. */
        } pause;
        struct { /* NODE_RESUME. */
            enum node_resume_type failback;
        } resume;
        struct {            /* NODE_EVICT. */
            uint32_t flags; /* enum node_evict_flags. */
            /* Not 0: the id of a founder that has never been up, so that the state has no node of
             * that name. */
            uint32_t founder;
        } evict;

        struct {            /* CLUSTER_INIT, CLUSTER_LEVEL. */
            uint32_t level; /* The new functional level. */
            bool secured;   /* CLUSTER_INIT: the cluster begins secured. */
        } cluster;
        struct {                 /* CLUSTER_RECOVER. */
            uint32_t node;       /* The node with which the cluster goes on. */
            uint32_t highest_id; /* In the raft configuration that was given up. */
            uint32_t epoch;      /* The epoch that begins. */
            const char *disk;
        } recover;

        struct {                 /* NODE_JOIN. */
            uint32_t highest_id; /* In the raft configuration, as the proposer knows it. */
            uint32_t flags;      /* enum node_up_flags, enum node_join_flags. */
            struct level_range levels;
            const char *address;
            const char *disk;
            /* A secured cluster needs the key, and `by` is then AUTHOR_GUEST with the invitation,
             * unless the founders' secret may add nodes. */
            struct key_id key;
            struct invitation_id invitation;
        } join;
        struct { /* NODE_UP. */
            uint32_t node;
            uint32_t flags; /* enum node_up_flags. */
            struct level_range levels;
            const char *address;
            const char *client_address; /* NULL, "": none. */
            const char *disk;
            struct life_facts life;
            enum cause lapse;  /* Why the node lost its last lease, a CAUSE_LAPSE_*; else 0. */
            uint32_t lapse_ms; /* How long the cause `lapse` lasted. */
        } node_up;
        struct { /* NODE_LIFE. */
            uint32_t node;
            uint64_t incarnation;
            struct life_facts life; /* All 0: a restarted daemon goes on with the incarnation. */
            uint32_t silent_ms;     /* How long the node was silent before. */
            const char *client_address;
        } node_life;
        struct { /* NODE_TYPES. */
            uint32_t node;
            uint64_t incarnation;
            struct name_list names; /* Ascending by strcmp(). None: see `same_as`. */
            uint64_t same_as;       /* Digest of the types that some node has already. */
        } node_types;
        struct { /* NODE_INTERFACES. */
            uint32_t node;
            uint64_t incarnation;
            struct interface_list list; /* All that the node has. */
        } node_interfaces;
        struct { /* NODE_DOWN. */
            uint32_t node;
            uint64_t incarnation;
            uint64_t renewed_seq;
            enum cause cause;   /* CAUSE_NODE_LEASE_EXPIRED or CAUSE_NODE_STOPPED. */
            uint32_t silent_ms; /* Since the node was last heard. */
            uint64_t suspicion; /* The one on which the voters have reported. */
        } node_down;
        struct { /* NODE_SUSPECT. */
            uint32_t node;
            uint64_t incarnation;
            uint64_t renewed_seq;
        } node_suspect;
        struct { /* NODE_LEAVING. */
            uint32_t node;
            uint64_t incarnation;
        } node_leaving;
        struct { /* NODE_ENDED. */
            uint32_t node;
            uint64_t incarnation;
            uint32_t passed_ms; /* Since it was declared down, by the proposer's clock. */
        } node_ended;
        struct { /* NODE_REMOVED. */
            uint32_t node;
        } node_removed;
        struct { /* PULSE. */
            struct renewal_list renewals;
            /* The others serve an idle log: node/quorum/lease/idle_log.h. */
            struct renewal_list heard; /* Direct renewals. They grant no lease here. */
            uint64_t rest_from_ms;     /* The log has rested from this time of the cluster on, */
            uint32_t rest_ms;          /* with quorum for at least so long. */
            bool rests;                /* No pulse follows until something happens. */
        } pulse;
        struct { /* REPORT. */
            uint32_t node;
            uint64_t incarnation;
            struct report_list reports;
        } report;

        struct { /* ACCESS_SET: `name` is that of a struct access_entry. */
            enum access_change change;
            uint32_t role;             /* ACCESS_CREATE_TOKEN: enum access, */
            struct key_id digest;      /* and the token's digest. */
            struct name_list operated; /* With the access to read: the groups to operate. */
        } access;
        struct { /* INVITATION_CREATE: `name` is the guest's. INVITATION_REVOKE: only `id`. */
            struct invitation_id id;
            enum invitation_role role;
            uint32_t valid_s; /* 0: INVITATION_VALID_S. */
            struct invitation_secrets secrets;
            struct name_list operated; /* With INVITE_READER: the groups to operate. */
        } invite;
        struct { /* USER_JOIN: a guest becomes the user that the invitation names. */
            struct invitation_id invitation;
            struct key_id key;
        } user_join;
        struct { /* NODE_KEYS: the keys of a node from now on. AUTHOR_GUEST, which must have proved
                  * the founders' secret, may give its own key to a node that has none. */
            uint32_t node;
            struct key_id keys[NODE_KEYS_MAX];
            /* With `only_if`, the command is refused unless the node has the keys `were`. */
            bool only_if;
            struct key_id were[NODE_KEYS_MAX];
        } node_keys;
        struct {         /* CLUSTER_SECURE. */
            uint32_t on; /* 1 secure, 0 open again. */
        } secure;

        struct {               /* ATTRIBUTE_SET, ATTRIBUTE_DELETE: `name` is the attribute's. */
            const char *node;  /* NULL: the cluster. */
            const char *value; /* ATTRIBUTE_DELETE: delete only this value; NULL: any. */
            /* ATTRIBUTE_SET: refuse unless the value is this one, or "" and missing; NULL: any. */
            const char *if_value;
            uint32_t lifetime; /* enum attribute_lifetime. */
            uint32_t writer;   /* The node of the agent that writes; 0: an operator. */
            uint64_t incarnation;
        } attribute;

        struct { /* REGISTRY_WRITE. */
            struct registry_steps steps;
        } registry;

        struct {                             /* TIEBREAKER_SET. */
            struct tiebreaker_texts setting; /* The kind TIEBREAKER_NONE deletes the setting. */
            /* Refuse unless the present setting has this token; NULL, "": there must be none. */
            const char *former_token;
        } tiebreaker;

        struct { /* FENCE_LEVEL. */
            uint32_t level;
            struct name_list devices; /* None: no such level. */
        } fence_level;
        struct { /* FENCE_NODE. */
            enum fence_action action;
            uint32_t node; /* Node id; unused if a client gives `name`. */
            uint64_t incarnation;
            uint64_t renewed_seq;
        } fence_node;
        struct { /* FENCE_ATTEMPT. */
            uint32_t node;
            uint64_t incarnation;
            uint32_t level;
            uint32_t by; /* The node that makes the attempt. */
        } fence_attempt;
        struct { /* FENCE_RESULT. */
            uint32_t node;
            uint64_t incarnation;
            uint64_t attempt; /* The attempt that has ended. */
            enum fence_result result;
            const char *text;
        } fence_result;
    };
};

/* The columns of commands.def that are plain data. */
struct command_info {
    const char *name;
    enum object_kind object; /* The object whose `changed_index` `expect` refers to; 0: none. */
    uint32_t level;    /* check_command_functional_level() refuses the command below this level, */
    const char *needs; /* in a sentence that begins with these words. */
    const char *changes; /* For stories: the part of its object that the command changes. */
    bool lists_settings; /* For stories: the text of its event lists the changed settings. */
};
/* Get the row of `k`. An invalid kind has an empty row with the name "?". */
const struct command_info *command_info(enum command_kind k);

/* Write the command for the log, as a map with a version. */
void command_write(const struct command *cmd, struct sink *s);
/* Read a command. `v` may be anything: ERROR_INVALID_DATA if it is not a valid command. Fills *ret
 * with pointers into `v` and `a`. */
[[nodiscard]] uint32_t command_read(const struct value *v, struct arena *a, struct command *ret);
/* True if the command sets something: `cmd->settings` may be read. */
bool command_has_settings(const struct command *cmd);
/* True for the kinds of command that change keys and rights. */
bool command_is_of_access(enum command_kind kind);
/* Estimate how long it takes to apply `cmd`, which is `len` bytes long. The result is the length in
 * bytes of an ordinary command that takes equally long. */
size_t command_work(const struct command *cmd, size_t len);

#endif
