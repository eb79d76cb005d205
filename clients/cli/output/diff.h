/* Prints the differences of two texts. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_DIFF_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_DIFF_H

#include "clients/cli/cli.h"

/* Print the hunks of line_diff(), each line after `indent`. A terminal gets colours and no control
 * characters; a file gets the exact lines, for patch(1). */
void diff_print(const struct cli *cli, const char *indent, const char *hunks);

#endif
