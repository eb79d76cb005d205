/* Reads and writes the record of groupmgr/cluster_stop.h.
 *
 * Invariant: an object that a stop has taken offline has an entry until it has been started
 * again. A stop writes all entries before its first call, and a start deletes only the entries
 * of finished starts. If two commands overlap, the later one replaces `Run`. The earlier one then
 * halts and can delete nothing; if it is a stop, it writes its entries again. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_STOP_RECORD_H
#define HOLDFAST_CLIENTS_ROUTINES_STOP_RECORD_H

#include "clients/routines/routine.h"

/* While planning: read the record as a sorted map, which is empty if there is none. */
bool stop_record_read(struct routine *r, struct value *ret);

/* The following functions halt the routine if they fail. */

/* Claim the record, so that an earlier stop or start can no longer write it. Returns the `run`. */
uint64_t stop_record_claim(struct routine *r);
/* Store the numbers of the map `changes`, in order, and delete the names that have nil. Unless
 * `run` is 0, fail if another command has begun since; an empty map only checks that. Returns the
 * command index of the write, or 0. */
uint64_t stop_record_write(struct routine *r, uint64_t run, const struct value *changes);
void stop_record_delete(struct routine *r, uint64_t run);

#endif
