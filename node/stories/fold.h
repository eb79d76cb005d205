/* Shared by the files that fold events into stories: stories.c keeps the stories, effects.c their
 * effects; the files fold_*.c decide where an event belongs. */
#ifndef HOLDFAST_NODE_STORIES_FOLD_H
#define HOLDFAST_NODE_STORIES_FOLD_H

#include <uthash.h>

#include "node/stories/renewal_gaps.h"
#include "node/stories/stories.h"

/* Similar changes of several groups within this time share a story. */
enum { GROUPS_TOGETHER_MS = 5000 };

/* What the story log remembers about a group from one event to the next. */
struct track {
    uint64_t group;
    uint32_t owner;       /* 0: not known. */
    uint64_t moved_index; /* The command that last gave it another owner. */
    uint64_t settled_ms;  /* When its last effect finished. */
    uint64_t noted_index; /* The command of its last event that changed no state, */
    enum cause noted;     /* and the cause of that event. */
    struct effect *last;  /* The newest effect; NULL: none is kept. */
    UT_hash_handle hh;
};

/* The last period in which the Raft log got no command for longer than a lease. */
struct standstill {
    uint64_t from_ms, to_ms; /* `to_ms` 0: there was none. */
    bool is_vague;           /* As in struct outage. */
    uint64_t index;          /* Of the first command after it. */
    struct story *story;     /* NULL: no event has shown yet that it was an outage. */
    uint64_t node_index;     /* The last command that added a node's event to `story`. */
};

struct story_log {
    struct story *newest, *oldest;
    unsigned count;
    size_t bytes;
    struct track *tracks; /* A table by group; owned. */
    uint64_t seen;        /* Number of the last event that was folded. */
    struct renewal_gaps silences;
    struct standstill standstill;
    struct archive archive;
    story_log_return on_return; /* May be NULL. */
    void *on_return_data;
};

/* The event that is being folded. `cluster` is the state after its command, or after a later one if
 * the event comes from a snapshot. */
struct folding {
    struct story_log *story_log;
    const struct cluster *cluster;
    const struct event *event;
    uint64_t number;
};

/* ------------------------------------------------------------ stories.c */

/* Begin a story about the object of the event. One event begins one story at most. */
struct story *story_begin(const struct folding *f, enum story_kind kind);
/* Add the event to `s`. Call this last, once for each event. */
void story_add_event(const struct folding *f, struct story *s);
/* List `s` as if it had begun with the event. One event moves or begins one story at most. */
void story_move_to_top(const struct folding *f, struct story *s);
/* Add a copy of `name` to `list`, which belongs to `s`. */
void story_add_name(struct story *s, struct story_names *list, const char *name);
/* Get the name of a node as a text of `s`; NULL: not known. */
const char *story_node_name(const struct folding *f, struct story *s, uint32_t node);
/* Get the story of `kind` that the event continues: it has the same author, its last event is at
 * most `within_ms` old, and nothing important has happened since. NULL: there is none. */
struct story *story_to_continue(const struct folding *f, enum story_kind kind, uint64_t within_ms);

/* -------------------------------------------------------------- effects.c */

struct track *track_get(struct story_log *stories, uint64_t group); /* Makes it if there is none. */
void track_delete(struct story_log *stories, struct track *t);
void tracks_release(struct story_log *stories);
struct effect *track_open_effect(const struct track *t); /* NULL: the group has none. */
/* Make `s` the story of the group, with a new effect, or with the one that it has had last. */
struct effect *effect_begin(const struct folding *f, struct story *s, struct track *t,
                            const char *name, uint32_t owner);
/* Record that `node` owns the group now. The name must belong to the effect's story. */
void effect_set_owner(struct effect *effect, const char *node);
/* Add the groups to `s` that the drain of the event's node has failed to move in this command. */
void effects_add_undrained(const struct folding *f, struct story *s);
/* If the group was down, notify the watcher that it runs again. Call before effects_close(). */
void effects_notify_return(const struct story_log *stories, const struct track *t, uint64_t now_ms);
/* Close all open effects of the group: it has reached its desired state, `outcome`. */
void effects_close(struct track *t, enum group_state outcome, uint64_t now_ms);
/* Close all open effects of all groups, because this node has missed the events that close them. */
void effects_close_as_unknown(struct story_log *stories);
/* Let no track point to an effect of `s` any more. */
void effects_unlink_story(struct story_log *stories, const struct story *s);

/* ------------------------------------------------------------ fold_*.c */

/* Each of these folds one class of events, and returns whether the event is of that class. */
bool fold_settings(const struct folding *f);
bool fold_access(const struct folding *f);
bool fold_node(const struct folding *f);
bool fold_resource(const struct folding *f);
void fold_group(const struct folding *f);
/* Close the effects on a group or set that was Offline already: such a call leaves no event. */
void fold_offline_call(struct story_log *stories, const struct cluster *c, const char *name);
void fold_note(const struct folding *f);

/* Get the story of what `node` did to a group that changes for `cause`, which is one that
 * cause_is_node_event() accepts. If that story was not seen, begin an incomplete one. */
struct story *story_of_node(const struct folding *f, uint32_t node, enum cause cause);
bool cause_is_node_event(enum cause cause);
/* Get the story of a node that the event's command has begun; NULL: none. */
struct story *story_of_command(const struct folding *f);

/* ---------------------------------------------------------- fold_outage.c */

/* Check for a pause in the Raft log before the command that has just been applied to `c`. Call this
 * before renewal_gaps_begin_command(). */
void outage_begin_command(struct story_log *stories, const struct cluster *c);
/* Record that the Raft log was idle for `ms` from `from_ms`. Call before outage_begin_command(). */
void outage_note_idle_time(struct story_log *stories, const struct cluster *c, uint64_t from_ms,
                           uint64_t ms);
/* Forget the standstill, and correct its story, once the renewals have shown it to be a jump of
 * the clock. Call this after renewal_gaps_end_command(). */
void outage_end_command(struct story_log *stories, const struct cluster *c);
/* Return whether a standstill has ended a short while before the event. */
bool outage_is_recent(const struct folding *f);
/* Each of the next three gets the outage that explains the event, or NULL, and may begin it. */
/* The lease of the event's node expired during `silence`. */
struct story *outage_of_lease_expiry(const struct folding *f, struct silence silence);
/* The event's node goes down. `has_story`: it has an open departure story, which keeps its
 * groups. */
struct story *outage_of_departure(const struct folding *f, bool has_story);
/* The event's node comes back. */
struct story *outage_of_arrival(const struct folding *f);
/* Get the outage that reports the last departure of `node`, if the node is still down or has come
 * up with the event's command; else NULL. */
struct story *outage_of_node(const struct folding *f, uint32_t node);

#endif
