/* Finds the closest match for a mistyped word, for "did you mean" suggestions. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_SPELLING_H
#define HOLDFAST_BASE_FORMAT_SPELLING_H

#include "base/value.h"

/* The search for the best correction of a mistyped `word`. Pass each candidate to
 * spelling_consider_candidate(). */
struct nearest {
    const char *word;
    const char *best; /* The closest candidate so far, borrowed; NULL: none. */
    unsigned typos;   /* Typing errors between `word` and `best`. */
};
void spelling_consider_candidate(const char *candidate, void *nearest);
/* Get "; did you mean ...?" to append to an error message; "" if no candidate is close. */
const char *spelling_format_suggestion(struct arena *a, const struct nearest *n);

#endif
