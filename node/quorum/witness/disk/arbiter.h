/* The arbiter: a process on each node of a cluster with a witness disk. It competes for the disk
 * (arbitration.h). While it has the disk, it runs the witness (voter.h) as its child.
 *
 * The arbiter wants the disk while its node has no quorum, or the witness is missing. It defends
 * the disk while its witness is in a majority, and for some time after the start or the last
 * majority. It yields to a node that clients can reach better. All this decides only which side
 * continues, and how soon; docs/internals/consistency.md explains why no outcome is unsafe.
 *
 * The arbiter learns everything by polling its daemon (host.h). It outlives a daemon that has
 * crashed for as long as the witness gives the other node quorum. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_ARBITER_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_ARBITER_H

#include "node/quorum/witness/disk/voter.h"

/* File in the data directory with the witness setting, to find the disk without quorum. */
#define ARBITER_FILE "witness"

/* Run until the witness is removed or the daemon has stopped. Returns the exit status. */
int arbiter_run(struct config *config, voter_main run);

#endif
