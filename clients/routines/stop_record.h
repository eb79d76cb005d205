/* Reads and writes the registry record of what `cluster stop` stopped
 * (groupmgr/state/cluster_stop.h).
 *
 * Invariant: an object that a stop has taken offline has an entry until it has been started again.
 * A stop writes all entries before its first call, and a start deletes only the entries of finished
 * starts. If two commands overlap, the later replaces the value `Run`. The earlier command then
 * halts and can delete nothing; if it is a stop, it writes its entries again. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_STOP_RECORD_H
#define HOLDFAST_CLIENTS_ROUTINES_STOP_RECORD_H

#include "clients/routines/routine.h"

/* Read the record of `cluster stop` as a sorted map, empty if there is none. For planning. */
bool stop_record_read(struct routine *r, struct value *ret);

/* The following functions halt the routine if they fail. */

/* Claim the stop record, so that an earlier stop or start can no longer write it. Returns an id. */
uint64_t stop_record_take_ownership(struct routine *r);
/* Write the numbers of the map `changes` to the stop record, in order; nil deletes an entry. Unless
 * `run` is 0, fail if another command has claimed the record; an empty map only checks that.
 * Returns the command index of the write, or 0. */
uint64_t stop_record_write(struct routine *r, uint64_t run, const struct value *changes);
void stop_record_delete(struct routine *r, uint64_t run);

#endif
