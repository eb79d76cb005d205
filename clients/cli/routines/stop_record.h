/* What `cluster stop` has taken offline, kept in the cluster's registry for `cluster start`.
 *
 * The key Holdfast\ClusterStop has a number for each name:
 *
 *     group ID, resource ID   An entry: the id of the node that ran the object, or 0.
 *     Run                     Identifies the stop or start that began last.
 *     seen ID                 The `wanted_index` with which a stop left the group.
 *
 * Invariant: an object that a stop has taken offline has an entry until it has been started
 * again. A stop writes all entries before its first call, and a start deletes only the entries
 * of finished starts. If two commands overlap, the later one replaces `Run`. The earlier one then
 * halts and can delete nothing; if it is a stop, it writes its entries again. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_STOP_RECORD_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_STOP_RECORD_H

#include "clients/cli/routines/routine.h"

/* Read the record as a sorted map, which is empty if there is none. Returns as cli_call(). */
int stop_record_read(struct cli *cli, struct value *ret);

/* The following functions halt the routine if they fail. */

/* Make this command the one that began last. Returns its `run`. */
uint64_t stop_record_claim(struct routine *r);
/* Store the numbers of the map `changes`, in order, and delete the names that have nil. Unless
 * `run` is 0, fail if another command has begun since; an empty map only checks that. Returns the
 * command index of the write, or 0. */
uint64_t stop_record_write(struct routine *r, uint64_t run, const struct value *changes);
void stop_record_delete(struct routine *r, uint64_t run);

#endif
