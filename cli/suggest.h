/* Suggests a correction for an unknown word: "; did you mean `web`?". Works for words of the
 * command line and for names in the cluster. */
#ifndef HOLDFAST_CLI_SUGGEST_H
#define HOLDFAST_CLI_SUGGEST_H

#include "cli/cli.h"

/* The candidate that `word` is most likely meant to be. Pass each candidate to nearest_take(). */
struct nearest {
    const char *word;
    const char *best; /* NULL: none. Borrowed. */
    unsigned typos;   /* Typing errors between `word` and `best`. */
};
void nearest_take(const char *candidate, void *nearest);
/* Get the suggestion, for the end of a message; "" if there is none. */
const char *nearest_text(struct arena *a, const struct nearest *n);

/* Get the suggestion for a call that a node refused with `code` and `detail`. If a name in the call
 * is unknown, this asks the cluster for the existing names. `about` is as in cli_report(). */
const char *suggest_after(struct cli *cli, const char *about, uint32_t code, const char *detail);

#endif
