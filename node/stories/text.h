/* Makes the titles and texts of stories. Pure. */
#ifndef HOLDFAST_NODE_STORIES_TEXT_H
#define HOLDFAST_NODE_STORIES_TEXT_H

#include "node/stories/badge_sign.h"
#include "node/stories/story.h"

struct story_text {
    const char *kind; /* "node-lost"; stable, for programs. */
    enum sign sign; /* Never critical: only an open effect can say that something is broken now. */
    const char *title;
    const char *text; /* Whole sentences, or "". */
};

/* Describe a story. The strings are static or allocated in `a`. */
struct story_text story_text_of(const struct story *s, struct arena *a);

/* Get the sign of an effect that is not open. */
enum sign story_text_sign_of_effect(const struct effect *effect);
/* Get the downtime with which story_text_of_effect() ends, "2.6 s"; NULL if it names none. */
const char *story_text_of_absence(const struct effect *effect, struct arena *a);
/* Get "n1 → n3, away for 2.6 s". `now` is the current badge text of the group of an open effect. */
const char *story_text_of_effect(const struct effect *effect, const char *now, struct arena *a);

/* Return whether `e` is worth a story of its own although it has no effects. */
bool story_text_has_note(const struct event *e);

/* Shared by the files text*.c. */
struct story_text story_text_of_node(const struct story *s, struct arena *a);
struct story_text story_text_of_note(const struct story *s, struct arena *a);
struct story_text story_text_of_settings(const struct story *s, struct arena *a);
struct story_text story_text_of_access(const struct story *s, struct arena *a);
/* Return whether the group did not end up as the effect's story meant it to. */
bool effect_missed_its_goal(const struct effect *effect);
/* Return whether the group's downtime has ended with less running than before. */
bool effect_is_not_back(const struct effect *effect);
/* Append a sentence to the text. */
void story_text_add(struct story_text *t, struct arena *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void story_text_add_author(struct story_text *t, const struct story *s, struct arena *a);
/* Get "a, b and c", or "a, b, c and others". */
const char *story_text_names(const struct story_names *names, struct arena *a);

#endif
