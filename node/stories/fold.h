/* Shared by the files that fold events into stories: chronicle.c keeps the stories, effects.c their
 * effects; fold_node.c, fold_group.c and fold_settings.c decide where an event belongs. */
#ifndef HOLDFAST_NODE_STORIES_FOLD_H
#define HOLDFAST_NODE_STORIES_FOLD_H

#include <uthash.h>

#include "node/stories/chronicle.h"
#include "node/stories/silences.h"

/* The memory of a group from one event to the next. */
struct track {
    uint64_t group;
    uint32_t owner;       /* 0: not known. */
    uint64_t moved_index; /* The command that last gave it another owner. */
    struct effect *last;  /* The newest effect; NULL: none is kept. */
    UT_hash_handle hh;
};

struct chronicle {
    struct story *newest, *oldest;
    unsigned count;
    size_t bytes;
    struct track *tracks; /* A table by group; owned. */
    uint64_t seen;        /* Number of the last event that was taken. */
    struct silences silences;
    struct archive archive;
    chronicle_return told; /* May be NULL. */
    void *told_data;
};

/* The event that is being folded. `cluster` is the state after its command, or after a later one if
 * the event comes from a snapshot. */
struct folding {
    struct chronicle *chronicle;
    const struct cluster *cluster;
    const struct event *event;
    uint64_t number;
};

/* ------------------------------------------------------------ chronicle.c */

/* Begin a story about the object of the event. One event begins one story at most. */
struct story *story_begin(const struct folding *f, enum story_kind kind);
/* Note that the event belongs to `s`. Call this last, once for each event. */
void story_take(const struct folding *f, struct story *s);
void story_add_name(struct story *s, const char *name);
/* Get the name of a node as a text of `s`; NULL: not known. */
const char *story_node_name(const struct folding *f, struct story *s, uint32_t node);
/* Get the story of `kind` that the event continues: it has the same author, its last event is at
 * most `within_ms` old, and nothing of weight has happened since. NULL: there is none. */
struct story *story_to_continue(const struct folding *f, enum story_kind kind, uint64_t within_ms);

/* -------------------------------------------------------------- effects.c */

struct track *track_of(struct chronicle *ch, uint64_t group); /* Makes it if there is none. */
void track_delete(struct chronicle *ch, struct track *t);
void tracks_release(struct chronicle *ch);
/* Make `s` the story of the group, with a new effect, or with the one that it has had last. */
struct effect *effect_begin(const struct folding *f, struct story *s, struct track *t,
                            const char *name, uint32_t owner);
/* Tell the chronicle's watcher that the group runs again, if it was away. Call this before
 * effects_settle(). */
void effects_tell_return(const struct chronicle *ch, const struct track *t, uint64_t now_ms);
/* End all open effects of the group: it is as it should be. */
void effects_settle(struct track *t, uint64_t now_ms);
/* End all open effects of all groups, because their ends will not be seen. */
void effects_cut_short(struct chronicle *ch);
/* Let no track point to an effect of `s` any more. */
void effects_forget(struct chronicle *ch, const struct story *s);

/* ------------------------------------------------------------ fold_*.c */

/* Each returns whether the event was one of its own. */
bool fold_settings(const struct folding *f);
bool fold_node(const struct folding *f);
bool fold_resource(const struct folding *f);
void fold_group(const struct folding *f);
void fold_note(const struct folding *f);

/* Get the story of what `node` did to a group that changes for `cause`, which is one that
 * cause_is_of_node() accepts. If that story was not seen, begin an incomplete one. */
struct story *story_of_node(const struct folding *f, uint32_t node, enum cause cause);
bool cause_is_of_node(enum cause cause);
/* Get the story of a node that the event's command has begun; NULL: none. */
struct story *story_of_command(const struct folding *f);

#endif
