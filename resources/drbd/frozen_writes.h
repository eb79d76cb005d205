/* Gives up the frozen writes of a deposed DRBD primary, whose device could otherwise never be
 * closed.
 *
 * DRBD 8.4 reports success for such a write if the local disk has it. So the order matters: the
 * writers are killed, the clients of the kernel's servers are blocked, and only then do the writes
 * end. */
#ifndef HOLDFAST_RESOURCES_DRBD_FROZEN_WRITES_H
#define HOLDFAST_RESOURCES_DRBD_FROZEN_WRITES_H

#include <stdint.h>

/* Return whether all resources are killed whose forced stop began at `stop_ms` of clock_boot_ms().
 * `budget_ms` is the longest TerminateBudget among them. */
bool drbd_writers_are_dead(uint64_t stop_ms, uint64_t budget_ms);
/* Block the clients that are listed in the file `blocked_path` from then on (clients.h). Returns
 * false, and logs why, if the writes must stay frozen. */
bool drbd_prepare_to_discard_writes(const char *blocked_path);

/* The shell commands that end the writes of a disconnected device, for drbdadm or drbdsetup as
 * `tool`. With the disk detached first, DRBD treats this node as a crashed primary, and not as one
 * half of a split brain. */
#define DRBD_DISCARD_FROZEN_WRITES(tool, device) \
    tool "detach --force " device " && " tool "resume-io " device

#endif
