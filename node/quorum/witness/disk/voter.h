/* The process of a disk witness: an ordinary daemon without a monitor, whose data directory is the
 * shared disk. It has its host's settings and IP address, and a port of its own. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_VOTER_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_VOTER_H

#include "base/os/spawn.h"
#include "node/host/config/config.h"

enum { VOTER_EXIT_UNUSABLE = 71 }; /* The daemon's EXIT_UNUSABLE. */

/* Runs the daemon, and returns its exit status. */
typedef int (*voter_main)(struct config *config);

const char *witness_daemon_socket(const struct config *host, struct arena *a);
char *witness_daemon_data_dir(int dir_fd, struct arena *a);
/* Get the witness daemon's configuration, without data directory. Borrows from `host` and arena. */
struct config witness_daemon_config(const struct config *host, uint32_t port, struct arena *a);
/* Start the witness in the directory `dir_fd`, as a child that dies with this process. `node` is
 * the host's id. Returns false if no process can be started. */
bool witness_daemon_start(struct spawn *child, const struct config *host, uint32_t node,
                          uint32_t port, int dir_fd, voter_main run);

#endif
