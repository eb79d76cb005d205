/* Describes the result of a dry run, so that `what-if` and the drill print it alike. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_PREDICTED_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_PREDICTED_H

#include <stdio.h>

#include "base/value.h"

/* Describe a group's predicted placement: "Online on n2 after fencing". `group` has `state` and
 * `owner`, and may have the other fields of a dry run's result (the API type Effect). */
const char *format_predicted_placement(struct arena *a, const struct value *group);
/* Print a line about the fencing of each node that the dry run `answer` has taken down. */
void print_predicted_fencing(struct arena *a, const struct value *answer, FILE *out);

#endif
