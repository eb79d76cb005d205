/* Suggests a correction for an unknown word: "; did you mean `web`?". Works for words of the
 * command line and for names in the cluster. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_SUGGEST_H
#define HOLDFAST_CLIENTS_CLI_CALL_SUGGEST_H

#include "base/format/spelling.h"
#include "clients/cli/cli.h"

/* Get the suggestion for a call that a node refused with `code` for `r`. If a name in the call
 * is unknown, this asks the cluster for the existing names. `about` is as in cli_report(). */
const char *suggest_for_refusal(struct cli *cli, const char *about, uint32_t code,
                                const struct reason *r);

#endif
