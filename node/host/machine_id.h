/* Identifies the machine and the directory of this node. With these ids the state machine can
 * distinguish a node that was restarted from one whose data directory was moved to another machine
 * (groupmgr/commands/nodes/former_incarnation.c). */
#ifndef HOLDFAST_NODE_HOST_MACHINE_ID_H
#define HOLDFAST_NODE_HOST_MACHINE_ID_H

#include "groupmgr/groupmgr.h"

/* Fill in `machine`, `boot` and `folder` of *ret; all else is 0. If the system does not give an id,
 * its value equals no other value. The node then comes up only when its former lease has expired.
 * Makes DATA/monitor.lock if it is not there. Reads files: call it before the loop runs. */
void machine_id_read(const char *data_dir, struct life_facts *ret);

/* For tests: as machine_id_read(), with the system's files below `root`. */
void machine_id_read_below(const char *root, const char *data_dir, struct life_facts *ret);

#endif
