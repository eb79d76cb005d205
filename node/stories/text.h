/* Puts stories into words. Pure. */
#ifndef HOLDFAST_NODE_STORIES_TEXT_H
#define HOLDFAST_NODE_STORIES_TEXT_H

#include "node/stories/severity.h"
#include "node/stories/story.h"

struct telling {
    const char *kind; /* "node-lost"; stable, for programs. */
    enum sign sign; /* Never critical: only an open effect can say that something is broken now. */
    const char *title;
    const char *text; /* Whole sentences, or "". */
};

/* Texts are in `a`, or static. */
struct telling telling_of_story(const struct story *s, struct arena *a);

/* Get the sign of an effect that is not open. */
enum sign telling_sign_of_effect(const struct effect *effect);
/* Get the downtime with which telling_of_effect() ends, "2.6 s"; NULL if it names none. */
const char *telling_of_absence(const struct effect *effect, struct arena *a);
/* Get "n1 → n3, away for 2.6 s". `now` is a word for how the group of an open effect stands. */
const char *telling_of_effect(const struct effect *effect, const char *now, struct arena *a);

/* Return whether `e` is worth a story of its own although it has no effects. */
bool telling_has_note(const struct event *e);

/* Shared by the files telling*.c. */
struct telling telling_of_node(const struct story *s, struct arena *a);
struct telling telling_of_note(const struct story *s, struct arena *a);
struct telling telling_of_settings(const struct story *s, struct arena *a);
struct telling telling_of_access(const struct story *s, struct arena *a);
/* Return whether the group did not end up as the effect's story meant it to. */
bool telling_has_missed_its_aim(const struct effect *effect);
/* Return whether the group's absence has ended with less running than before. */
bool telling_is_not_back(const struct effect *effect);
/* Append a sentence to the text. */
void telling_add(struct telling *t, struct arena *a, const char *sentence);
void telling_add_author(struct telling *t, const struct story *s, struct arena *a);
/* Get "a, b and c", or "a, b, c and others". */
const char *telling_names(const struct story_names *names, struct arena *a);

#endif
