/* Finds the command that is meant when the noun was left out, or the verb is that of another tool:
 * `holdfast status`, `holdfast group stop`. */
#ifndef HOLDFAST_CLIENTS_CLI_ALIASES_H
#define HOLDFAST_CLIENTS_CLI_ALIASES_H

#include "clients/cli/cli.h"

/* Get "; did you mean `holdfast group offline`?", for the end of a message. Returns "" if no
 * command has the verb `word` or a verb that means the same. If `noun` is NULL, search the commands
 * of all nouns. */
const char *alias_suggestion(struct arena *a, const char *noun, const char *word);

#endif
