/* Finds the closest match for a mistyped word, for "did you mean" suggestions. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_SPELLING_H
#define HOLDFAST_BASE_FORMAT_SPELLING_H

#include "base/value.h"

/* The candidate that `word` is most likely meant to be. Pass each candidate to nearest_consider().
 */
struct nearest {
    const char *word;
    const char *best; /* NULL: none. Borrowed. */
    unsigned typos;   /* Typing errors between `word` and `best`. */
};
void nearest_consider(const char *candidate, void *nearest);
/* Get the suggestion, for the end of a message; "" if there is none. */
const char *nearest_suggestion(struct arena *a, const struct nearest *n);

#endif
