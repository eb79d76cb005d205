/* Reports what a finished drain has done with each group. */
#ifndef HOLDFAST_CLIENTS_CLI_WAIT_DRAIN_REPORT_H
#define HOLDFAST_CLIENTS_CLI_WAIT_DRAIN_REPORT_H

#include "clients/cli/cli.h"

/* Get the map {moved, stayed, stopped}, in the arena of `cli`. Each is an array of {name, owner,
 * state}; the last two also have `reason` and `text`. `stopped` has the clone instances of `node`,
 * and the groups elsewhere that the drain has left offline. A list that cannot be read is nil. A
 * moved group that ran before the drain and is Failed now has `reason` and `text`, too. `groups` is
 * that field of why.get for the node; NULL: read it now. `outcome` is the drain's answer to
 * operation.get, or NULL. The result borrows from `groups`. Reports no errors. */
struct value drain_report_read(struct cli *cli, const char *node, const struct value *groups,
                               const struct value *outcome);
/* Get the first moved group of `report` that ran before the drain and is Failed now, or NULL. */
const struct value *drain_report_find_failed_group(const struct value *report);
/* Print an indented line for each group. Only the first of many successful moves are listed. */
void drain_report_print(struct cli *cli, const char *node, const struct value *report);

#endif
