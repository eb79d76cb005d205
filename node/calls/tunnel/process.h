/* One end of a migration tunnel (calls.c), as a process of its own. It carries the data at normal
 * priority, and outlives the daemon. */
#ifndef HOLDFAST_NODE_CALLS_TUNNEL_PROCESS_H
#define HOLDFAST_NODE_CALLS_TUNNEL_PROCESS_H

#include <uv.h>

#include "node/calls/tunnel/order.h"

/* `failure` is NULL if the tunnel is open, else why not; borrowed during the call. */
typedef void (*tunnel_opened)(const char *failure, void *data);

/* In the daemon: start a tunnel process. `fd` is the connection of an exit, and stays the caller's;
 * 0 for an entrance. `done` is called exactly once, later. Loop thread. */
void tunnel_process_start(uv_loop_t *loop, const struct tunnel_order *order, int fd,
                          tunnel_opened done, void *data);

/* The main function of `holdfastd --tunnel`. It returns 0 as soon as the tunnel is open, and a
 * child carries on. Otherwise it prints the cause. */
int tunnel_process_main(void);

#endif
