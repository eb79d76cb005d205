/* Suggests a correction for an unknown word: "; did you mean `web`?". Works for words of the
 * command line and for names in the cluster. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_SUGGEST_H
#define HOLDFAST_CLIENTS_CLI_CALL_SUGGEST_H

#include "base/format/spelling.h"
#include "clients/cli/cli.h"

/* Get a "did you mean" hint for an API call that a node refused with `code` and reason `r`. For an
 * unknown name, this asks the cluster for the existing names. `about` is as in cli_report(). */
const char *suggest_correction_for_error(struct cli *cli, const char *about, uint32_t code,
                                         const struct reason *r);

#endif
