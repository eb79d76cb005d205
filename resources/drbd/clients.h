/* Keeps servers in the kernel from acknowledging writes that a deposed DRBD primary discards.
 *
 * When DRBD 8.4 gives up a frozen write, it reports success if the local disk has the data. No kill
 * reaches the threads of the NFS server or of an iSCSI or NVMe target that wait for this, and a
 * client at the node's own address would get their answer.
 *
 * Invariant: no answer to a frozen write leaves the node. Before the writes are given up, a routing
 * rule drops all that such a server sends to each of its clients, and the connections are reset.
 * The rule stays until the server has been restarted, since an NFS server would answer a repeated
 * request from its cache. A file lists each rule before it is made. Both end with a reboot. */
#ifndef HOLDFAST_RESOURCES_DRBD_CLIENTS_H
#define HOLDFAST_RESOURCES_DRBD_CLIENTS_H

#include "base/value.h"

/* Block the clients of kernel NFS, iSCSI and NVMe servers on their standard TCP ports, and list
 * them in the file `path`. Returns 0 or an errno. Idempotent. */
int drbd_clients_block(const char *path);
/* Unblock the clients of servers that have stopped since. Returns a warning, allocated in the
 * arena, about a client that stays blocked; NULL if there is none. */
const char *drbd_clients_unblock(const char *path, struct arena *a);

#endif
