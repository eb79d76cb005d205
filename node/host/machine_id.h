/* Identifies the machine and the directory of this node. With these ids the state machine can
 * distinguish a node that was restarted from one whose data directory was moved to another machine
 * (groupmgr/commands/nodes/former_incarnation.c). */
#ifndef HOLDFAST_NODE_HOST_MACHINE_ID_H
#define HOLDFAST_NODE_HOST_MACHINE_ID_H

#include "groupmgr/groupmgr.h"

/* Read the ids of this machine, boot and data directory into *ret; other fields are 0. If an id is
 * missing, a restart cannot be told from a move, so the node must wait out its former lease.
 * Creates DATA/monitor.lock if it is missing. Reads files: call it before the loop runs. */
void machine_id_read(const char *data_dir, struct life_facts *ret);

/* Get a random number that is not 0, and equals no other id. */
uint64_t random_id(void);

/* For tests: as machine_id_read(), with the system's files below `root`. */
void machine_id_read_under_root(const char *root, const char *data_dir, struct life_facts *ret);

#endif
