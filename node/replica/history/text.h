/* Makes the titles and texts of event summaries ("stories"). Pure. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_TEXT_H
#define HOLDFAST_NODE_REPLICA_HISTORY_TEXT_H

#include "node/replica/history/badge_sign.h"
#include "node/replica/history/story.h"

struct story_text {
    const char *kind; /* "node-lost"; stable, for programs. */
    enum sign sign;   /* Severity. Never critical: that is reserved for current problems. */
    const char *title;
    const char *text; /* Whole sentences, or "". */
};

/* Describe an event summary. The strings are static or allocated in the arena `a`. */
struct story_text describe_event_summary(const struct story *s, struct arena *a);

enum sign get_affected_group_severity(const struct effect *effect);
/* Format an affected group's downtime, such as "2.6 s"; NULL if none is to be shown. */
const char *format_group_downtime(const struct effect *effect, struct arena *a);
/* Describe an affected group: "n1 → n3, away for 2.6 s". `now` is its status, if unfinished. */
const char *describe_affected_group(const struct effect *effect, const char *now, struct arena *a);

/* Return whether the event `e` gets its own summary although it affects no group. */
bool event_gets_standalone_summary(const struct event *e);

/* Shared by the files text*.c. */
struct story_text describe_node_summary(const struct story *s, struct arena *a);
struct story_text describe_single_event_summary(const struct story *s, struct arena *a);
struct story_text describe_settings_summary(const struct story *s, struct arena *a);
struct story_text describe_access_summary(const struct story *s, struct arena *a);
bool group_missed_target_state(const struct effect *effect);
bool group_recovered_incompletely(const struct effect *effect);
void append_summary_sentence(struct story_text *t, struct arena *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void append_requester_sentence(struct story_text *t, const struct story *s, struct arena *a);
const char *join_summary_names(const struct story_names *names, struct arena *a);

#endif
