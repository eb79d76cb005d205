/* Shared by the files that compute health warnings: attention.c collects them; attention_cluster.c,
 * attention_node.c and attention_fold.c raise them. */
#ifndef HOLDFAST_NODE_STATUS_WARNINGS_ATTENTION_PRIVATE_H
#define HOLDFAST_NODE_STATUS_WARNINGS_ATTENTION_PRIVATE_H

#include "node/status/views/crash_loops.h"
#include "node/status/warnings/attention.h"

struct finder {
    const struct attention_facts *facts;
    struct attention *found;
    struct arena *a; /* The arena of `found`. */
    struct crash_loops streaks;
};

/* Add a health warning for the caller to fill in; the pointer is valid until the next is added.
 * `subject` distinguishes the warnings of a kind; NULL: there is only one. */
struct attention_item *attention_add(const struct finder *f, enum attention_kind kind,
                                     const char *subject);
struct attention_item *attention_add_for_object(const struct finder *f, enum attention_kind kind,
                                                uint64_t id, const char *name);

void attention_names_add(struct attention_names *names, const char *name);
const char *attention_format_names(const struct finder *f, const struct attention_names *names);
/* Format the time since `since_ms`, or until `until_ms`: "12 s". Warnings have no time of day,
 * since the reader's time zone may differ from the node's. */
const char *attention_format_time_since(const struct finder *f, uint64_t since_ms);
const char *attention_format_time_until(const struct finder *f, uint64_t until_ms);

/* Complete a health warning: add its actions and its row's title, and make a sentence of its
 * `detail`. A rule sets `detail`, without the full stop, only if `text` would repeat the title. */
void attention_add_title_and_actions(const struct finder *f, struct attention_item *item);

/* Add a defect for the caller to complete. Beyond ATTENTION_DEFECTS_MAX, it is only counted. */
struct check_result;
struct attention_defect *attention_add_finding(const struct finder *f, struct attention_defects *l,
                                               const struct resource *r, const struct node *n,
                                               const struct check_result *found);
/* Return whether node `n` may have to take over `r`, which may be NULL. */
bool node_is_failover_target(const struct node *n, const struct resource *r);

bool attention_has_spare_voter(const struct finder *f);

/* Format the status notices of resources in maintenance, to append to a warning; "": none. */
const char *format_maintenance_notices(const struct finder *f);

void attention_check_cluster(const struct finder *f);
void attention_check_pair(const struct finder *f);
void attention_check_nodes(const struct finder *f);
void attention_check_drain(const struct finder *f, const struct node *n);
void attention_check_networks(const struct finder *f);
void attention_check_groups(const struct finder *f);
void attention_check_failover_targets(const struct finder *f);
void attention_check_guest_memory(const struct finder *f, const struct node *n);
void attention_check_evidence(const struct finder *f);
void attention_check_boot_stops(const struct finder *f);
void attention_check_guests(const struct finder *f);
void attention_check_disks(const struct finder *f);
void attention_check_data(const struct finder *f);
void attention_check_unmanaged_services(const struct finder *f);

/* ----------------------------------------------------------------- groups */

/* A problem of one group. */
struct finding {
    const struct group *group;
    uint32_t cause; /* An enum cause if the rule merges BY_CAUSE; else the owner node's id. */
    uint64_t since_ms, until_ms;
};

/* The groups that are merged into one health warning. */
struct fold {
    struct finding oldest;
    uint64_t until_ms; /* The latest time at which one of the groups' problems expires. */
    struct attention_names names;
};

bool warning_covers_one_group(const struct fold *fold);
const char *format_warning_subject(const struct finder *f, const struct fold *fold);
const char *format_why_command_advice(const struct finder *f, const struct fold *fold);
/* If a warning covers several groups, put their names before `text`, which describes the first. */
const char *prefix_text_with_group_names(const struct finder *f, const struct fold *fold,
                                         const char *text);

struct group_rule {
    enum attention_kind kind;
    enum { BY_OWNER, BY_CAUSE } folds;
    bool own_items; /* The groups with the oldest problems get a separate warning each. */
    /* Return whether `found->group` has the rule's problem; if so, fill in the rest of `found`. */
    bool (*applies)(const struct finder *f, struct finding *found);
    void (*describe)(const struct finder *f, const struct fold *fold, struct attention_item *item);
};

/* attention_set.c: warning rules for group sets (clones). attention_failing_rule is one, too. */
extern const struct group_rule attention_copies_rule, attention_unwanted_rule;
extern const struct group_rule attention_commits_rule, attention_behind_rule; /* Not for sets. */
/* attention_group.c */
extern const struct group_rule attention_obstacle_rule, attention_ending_rule,
    attention_unfenced_rule, attention_offline_rule, attention_incomplete_rule,
    attention_state_lost_rule, attention_queued_rule;
/* attention_running.c */
extern const struct group_rule attention_warning_rule, attention_unstartable_rule;
/* attention_failure.c */
extern const struct group_rule attention_failed_rule, attention_overdue_rule,
    attention_failing_rule, attention_no_failover_rule;
extern const struct group_rule attention_late_rule, attention_slow_rule; /* attention_late.c */
extern const struct group_rule attention_unreachable_rule;               /* attention_network.c */
extern const struct group_rule attention_tracking_rule;                  /* attention_tracking.c */
extern const struct group_rule attention_lock_rule, attention_abandoned_rule; /* attention_lock.c */
extern const struct group_rule attention_no_standby_rule; /* attention_standby.c */
/* If `item` warns that a group does not run, and a lock keeps it so, name that lock as the cause.
 */
void attention_explain_wait_for_lock(const struct finder *f, enum attention_kind kind,
                                     const struct fold *fold, struct attention_item *item);

#endif
