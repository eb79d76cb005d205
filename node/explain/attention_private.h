/* Shared by the files that find what needs attention: attention.c has the list,
 * attention_cluster.c, attention_node.c and attention_fold.c add to it. */
#ifndef HOLDFAST_NODE_EXPLAIN_ATTENTION_PRIVATE_H
#define HOLDFAST_NODE_EXPLAIN_ATTENTION_PRIVATE_H

#include "node/explain/attention.h"
#include "node/views/crash_loops.h"

struct finder {
    const struct attention_facts *facts;
    struct attention *found;
    struct arena *a; /* The arena of `found`. */
    struct crash_loops streaks;
};

/* Add an item with the severity of its kind, for the caller to fill in. It is valid until the next
 * one is added. `subject` distinguishes the items of a kind; NULL: there is only one. */
struct attention_item *attention_add(const struct finder *f, enum attention_kind kind,
                                     const char *subject);
/* Like attention_add(), for an item about one node or group. */
struct attention_item *attention_add_for(const struct finder *f, enum attention_kind kind,
                                         uint64_t id, const char *name);

void attention_names_add(struct attention_names *names, const char *name);
/* Get "a, b, c, d, e and 7 more". */
const char *attention_names_text(const struct finder *f, const struct attention_names *names);
/* Get the time since `since_ms`, or until `until_ms`: "12 s". Texts have no time of day, since the
 * reader's time zone may be another than the node's. */
const char *attention_time_since(const struct finder *f, uint64_t since_ms);
const char *attention_time_until(const struct finder *f, uint64_t until_ms);

/* Give a finished item its actions, and its title unless it has one, and make a sentence of its
 * `detail`. A rule sets `detail`, without the full stop, only if `text` would repeat the title. */
void attention_complete(const struct finder *f, struct attention_item *item);

/* Return whether the cluster would keep quorum after the loss of one more voter. */
bool attention_has_spare_voter(const struct finder *f);

/* Get the notices of resources in maintenance, to append to an item's text; "": there are none. */
const char *attention_maintenance_notices(const struct finder *f);

void attention_check_cluster(const struct finder *f);
void attention_check_nodes(const struct finder *f);
/* Report a lock that the drain of `n` waits for. */
void attention_check_drain(const struct finder *f, const struct node *n);
void attention_check_networks(const struct finder *f);
void attention_check_groups(const struct finder *f);
void attention_check_standbys(const struct finder *f);
void attention_check_disks(const struct finder *f);

/* ----------------------------------------------------------------- groups */

/* A problem of one group. */
struct finding {
    const struct group *group;
    uint32_t cause; /* An enum cause if the rule folds BY_CAUSE; else the group's owner. */
    uint64_t since_ms, until_ms;
};

/* The groups that are folded into one attention item. */
struct fold {
    struct finding oldest;
    uint64_t until_ms; /* The latest of all. */
    struct attention_names names;
};

bool fold_has_one_group(const struct fold *fold);
/* Get "group web", or "groups a, b, c, d, e and 7 more". */
const char *fold_subject(const struct finder *f, const struct fold *fold);
/* Get the `holdfast why` command for the first group. */
const char *fold_why_command(const struct finder *f, const struct fold *fold);
/* Put the names of several groups before `text`, which speaks of the oldest. */
const char *fold_prefix_names(const struct finder *f, const struct fold *fold, const char *text);

struct group_rule {
    enum attention_kind kind;
    enum { BY_OWNER, BY_CAUSE } folds;
    bool own_items; /* The oldest groups get an item each. */
    /* Return whether the rule applies to `found->group`; if so, fill in the rest of `found`. */
    bool (*applies)(const struct finder *f, struct finding *found);
    void (*describe)(const struct finder *f, const struct fold *fold, struct attention_item *item);
};

/* attention_set.c. These two rules apply to group sets, as attention_failing_rule does. */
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
extern const struct group_rule attention_lock_rule; /* attention_lock.c */

#endif
