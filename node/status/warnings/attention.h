/* The only place that finds the cluster's health warnings ("attention items"), for the command
 * line, consoles and alerts. attention_kinds.def has a row for each kind. attention_facts.c
 * gathers the inputs, and writes the answer to cluster.attention.
 *
 * Pure: no I/O and no clock. The list's length does not grow with the number of groups. */
#ifndef HOLDFAST_NODE_STATUS_WARNINGS_ATTENTION_H
#define HOLDFAST_NODE_STATUS_WARNINGS_ATTENTION_H

#include "base/os/fork_snapshot.h"
#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/status/views/pair.h"

/* ----------------------------------------------- kinds of health warnings */

enum severity { SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_NOTICE };
const char *severity_name(enum severity s); /* "critical" */

enum attention_kind {
#define KIND(id, ...) ATTENTION_##id,
#include "node/status/warnings/attention_kinds.def"
#undef KIND
    ATTENTION_KIND_COUNT
};

/* Properties of a kind of warning. Code that treats several kinds alike asks for a trait, and keeps
 * no list. A kind without traits is shown everywhere, and stops a roll only while it is critical.
 */
enum attention_trait {
    TRAIT_REPLICATED = 1 << 0,            /* All nodes with quorum see the warning alike. */
    TRAIT_STOPS_ROLL = 1 << 1,            /* The warning stops a roll even if it is not critical. */
    TRAIT_NEVER_STOPS_ROLL = 1 << 2,      /* A roll checks the condition itself. */
    TRAIT_ADVICE_WITHOUT_QUORUM = 1 << 3, /* The advice can be followed without quorum. */
    TRAIT_IN_GROUP_BADGE = 1 << 4,        /* The cluster's verdict counts the group instead. */
    TRAIT_REPLACES_ALL_IS_WELL = 1 << 5,  /* The title is the verdict even for a notice. */
    TRAIT_REVALIDATED = 1 << 6,           /* A validation checks afresh, and skips the warning. */
    /* Clients get the following traits by name. docs/reference/attention.md explains them. */
    TRAIT_FIRST_HAND = 1 << 7,
    TRAIT_REPEATS_OBJECT = 1 << 8,
    TRAIT_START_PROBLEM = 1 << 9,
    TRAIT_OUTAGE = 1 << 10,
    TRAIT_PAUSED_NODE = 1 << 11,
    TRAIT_UNMANAGED = 1 << 12,
    TRAIT_AWAITS_ADOPTION = 1 << 13,
    TRAIT_NOT_ALERTED = 1 << 14,
};
/* Get the name under which clients know one trait, "first-hand"; NULL: they do not get it. */
const char *attention_trait_name(enum attention_trait trait);

/* A row of attention_kinds.def. */
struct attention_kind_info {
    const char *name;
    enum severity severity;
    enum object_kind object;
    unsigned traits;
    const char *title, *plural_title, *remedy;
};
const struct attention_kind_info *attention_kind_info(enum attention_kind kind);
bool attention_kind_has(enum attention_kind kind, enum attention_trait trait);
/* Return whether a warning of this kind and severity keeps a roll from taking a node down. */
bool attention_stops_roll(enum attention_kind kind, enum severity severity);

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
    struct fork_cost fork_cost;    /* Zeros, unless the member is this node. */
    uint64_t certificate_until_ms; /* Expiry of the member's certificate; 0: none, or unknown. */
    const char *version;           /* The member's Holdfast version. */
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
    struct pair pair;
    const struct check_record *checks; /* NULL: there are no results. */
    /* Two lists of that record, which a validation replaces by fresh ones; NULL: none. */
    const struct check_results *predictions, *guests;
    uint64_t boot_ms; /* The time by the clock of `checks`. */
};

/* -------------------------------------------------------- health warnings */

enum {
    ATTENTION_NAMES_MAX = 5, /* Most objects that one health warning names. */
    /* Most groups that get a separate warning of one kind; the rest share one. */
    ATTENTION_OWN_MAX = 10,
    ATTENTION_DEFECTS_MAX = 100, /* Most defects that one health warning lists. */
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

/* A single defect of a resource on a node. */
struct attention_defect {
    const struct resource *resource;
    const char *node, *text;
    /* The file, the command that accepts it, and the setting in that command; or all NULL. */
    const char *path, *accept, *setting_word;
    const char *remedy; /* What to do on that node; NULL: nothing is known. */
    bool is_in_text;    /* The text of the warning has it, too. */
};

struct attention_defects {
    struct attention_defect *items;
    unsigned count, omitted;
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
    struct attention_defects defects; /* Empty, unless the warning stands for such a list. */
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
