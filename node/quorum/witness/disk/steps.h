/* The steps with which `holdfast cluster witness` tests and prepares a disk on one node.
 *
 *   inspect     checks the node and the disk, and changes nothing   -> {disk, uuid, key}
 *   listen      accepts one connection on the witness's port        -> {address}
 *   dial        connects to `address`
 *   take        reserves the disk, and writes a block back          -> {forgets}
 *   locked-out  challenges, and must fail to write
 *   format      makes the file system `uuid`, with the invitation `token`
 *   read        finds that file system
 *   release     clears the reservation, after a failed test
 *   wipe        blanks and releases the disk of the removed witness `uuid`
 *   status      is answered by the daemon                           -> {uuid, busy}
 *
 * Invariant: no step changes a disk that has foreign data, unless it is given `force`, or one that
 * is in use. Each step checks that itself. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_STEPS_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_STEPS_H

struct config;

/* Read a step from standard input, and write its answer, or {fault}, to standard output. Both are
 * MessagePack. Returns the exit status. */
int witness_step_run(const struct config *config);

#endif
