/* Gives the daemon's loop a higher priority than all ordinary processes of the machine, if that is
 * permitted.
 *
 * The loop renews the node's lease. If the loop had to share a processor equally with the many
 * threads of a busy service, 40 ms of its work would take longer than that lease. After a crash,
 * the restarted daemon must even read its whole log before the lease is over.
 *
 * Threads and processes that the daemon makes do not inherit the priority. Only the thread that
 * submits the writes of the Raft log takes it, too (consensus/storage/aio.h). */
#ifndef HOLDFAST_NODE_HOST_LOOP_PRIORITY_H
#define HOLDFAST_NODE_HOST_LOOP_PRIORITY_H

void loop_priority_raise(void); /* Affects the calling thread. */

#endif
