/* Shared by the files that merge ("fold") events into event summaries ("stories"). stories.c keeps
 * the summaries, effects.c their affected groups; fold_*.c decide where an event belongs. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_FOLD_H
#define HOLDFAST_NODE_REPLICA_HISTORY_FOLD_H

#include <uthash.h>

#include "node/replica/history/renewal_gaps.h"
#include "node/replica/history/stories.h"

/* Similar changes of several groups within this time share one event summary. */
enum { GROUPS_TOGETHER_MS = 5000 };

/* What is remembered about a group from one event to the next, to summarize its events. */
struct track {
    uint64_t group;
    uint32_t owner;       /* The group's node; 0: not known. */
    uint64_t moved_index; /* Log index of the group's last change of owner. */
    uint64_t settled_ms;  /* When the group's last entry in an event summary was finished. */
    uint64_t noted_index; /* Log index of the group's last event that changed no state. */
    enum cause noted;     /* The cause of that event. */
    struct effect *last;  /* The group's entry in its newest event summary, or NULL. */
    UT_hash_handle hh;
};

/* The last period in which the Raft log got no command for longer than a lease. */
struct standstill {
    uint64_t from_ms, to_ms; /* Start and end of the period; `to_ms` is 0 if there was none. */
    bool is_vague;           /* The log was idle, so the outage may have begun after `from_ms`. */
    uint64_t index;          /* Log index of the first command after the period. */
    struct story *story;     /* The outage's event summary; NULL: no event has confirmed one. */
    uint64_t node_index;     /* Log index of the last node event added to `story`. */
};

struct story_log {
    struct story *newest, *oldest;
    unsigned count;
    size_t bytes;
    struct track *tracks; /* A table by group; owned. */
    uint64_t seen;        /* Number of the last event that was summarized. */
    struct renewal_gaps silences;
    struct standstill standstill;
    struct archive archive;
    story_log_return on_return; /* May be NULL. */
    void *on_return_data;
};

/* The event that is being added to a summary. `cluster` is the state after the event's command, or
 * a later state if the event comes from a snapshot. */
struct folding {
    struct story_log *story_log;
    const struct cluster *cluster;
    const struct event *event;
    uint64_t number;
};

/* ------------------------------------------------------------ stories.c */

/* Begin an event summary about the current event's object. One event begins at most one. */
struct story *begin_event_summary(const struct folding *f, enum story_kind kind);
/* Add the current event to the summary `s`. Call this last, once for each event. */
void add_event_to_summary(const struct folding *f, struct story *s);
/* Sort the summary `s` as if it had begun with the current event. Call at most once per event. */
void move_summary_to_top(const struct folding *f, struct story *s);
void add_name_to_summary_list(struct story *s, struct story_names *list, const char *name);
/* Get a node's name, stored in the event summary `s`; NULL: not known. */
const char *get_node_name_for_summary(const struct folding *f, struct story *s, uint32_t node);
/* Find the event summary of `kind` that the current event continues: same author, last event at
 * most `within_ms` old, and nothing important has happened since. NULL: there is none. */
struct story *find_summary_to_continue(const struct folding *f, enum story_kind kind,
                                       uint64_t within_ms);

/* -------------------------------------------------------------- effects.c */

struct track *get_group_tracking_entry(struct story_log *stories,
                                       uint64_t group); /* Creates a missing entry. */
void delete_group_tracking_entry(struct story_log *stories, struct track *t);
void free_group_tracking_entries(struct story_log *stories);
struct effect *get_unfinished_group_entry(const struct track *t); /* NULL: the group has none. */
/* Add the group to the event summary `s`, or reopen its entry if `s` is its latest summary. */
struct effect *add_or_reopen_affected_group(const struct folding *f, struct story *s,
                                            struct track *t, const char *name, uint32_t owner);
/* Record that `node` owns the affected group now. The name must come from
 * get_node_name_for_summary(). */
void set_owner_of_affected_group(struct effect *effect, const char *node);
void add_undrained_groups_to_summary(const struct folding *f, struct story *s);
/* Pass the group's downtime, if any, to the callback, before finish_group_in_all_summaries(). */
void report_group_downtime(const struct story_log *stories, const struct track *t, uint64_t now_ms);
/* Finish the group's entries in all event summaries: it has reached its desired state `outcome`. */
void finish_group_in_all_summaries(struct track *t, enum group_state outcome, uint64_t now_ms);
/* Finish all open entries of all event summaries: this node has missed the closing events. */
void mark_open_group_outcomes_unknown(struct story_log *stories);
/* Remove all references from groups to the event summary `s`, so that it can be freed. */
void unlink_summary_from_groups(struct story_log *stories, const struct story *s);

/* ------------------------------------------------------------ fold_*.c */

/* Each function summarizes one class of events, and returns whether the event is of that class. */
bool summarize_settings_event(const struct folding *f);
bool summarize_access_event(const struct folding *f);
bool summarize_node_event(const struct folding *f);
bool summarize_resource_event(const struct folding *f);
void summarize_group_event(const struct folding *f);
/* Close the open event summaries of group `name` if it is asked to go offline while already
 * Offline. Such a request emits no event that would close them. */
void finish_summaries_on_offline_call(struct story_log *stories, const struct cluster *c,
                                      const char *name);
void summarize_standalone_event(const struct folding *f);

/* Get the event summary of `node` that explains a group's change for `cause`, which
 * cause_is_node_event() must accept. If there is no such summary, begin an incomplete one. */
struct story *find_or_begin_node_summary(const struct folding *f, uint32_t node, enum cause cause);
bool cause_is_node_event(enum cause cause);
struct story *find_node_summary_of_command(const struct folding *f);

/* ---------------------------------------------------------- fold_outage.c */

/* Check for a pause in the Raft log before the command that has just been applied to `c`. Call this
 * before renewal_gaps_begin_command(). */
void detect_log_pause_before_command(struct story_log *stories, const struct cluster *c);
/* Record that the Raft log was idle for `ms` from `from_ms`. Call before
 * detect_log_pause_before_command(). */
void exclude_idle_log_time_from_outage(struct story_log *stories, const struct cluster *c,
                                       uint64_t from_ms, uint64_t ms);
/* Forget a suspected outage, and correct its event summary, once the lease renewals have shown that
 * the clock jumped instead. Call this after renewal_gaps_end_command(). */
void correct_outage_if_clock_jumped(struct story_log *stories, const struct cluster *c);
bool outage_is_recent(const struct folding *f);
/* The next three get or begin the summary of the quorum loss that explains the event; or NULL. */
/* Get the outage that explains why the node's lease expired during the renewal gap `silence`. */
struct story *find_outage_for_lease_expiry(const struct folding *f, struct silence silence);
/* Get the summary of the quorum loss that explains why the event's node goes down. `has_story`: the
 * node already has an open event summary, and its groups stay listed there. */
struct story *find_outage_for_node_down(const struct folding *f, bool has_story);
/* Get the outage after which the event's node comes back up. */
struct story *find_outage_for_node_up(const struct folding *f);
/* Get the summary of the quorum loss in which `node` last went down, if the node is still down or
 * has come up with the current event's command; else NULL. */
struct story *find_outage_that_lost_node(const struct folding *f, uint32_t node);

#endif
