/* Manages the service logs on this node: limits their size, and removes each with its resource.
 *
 * Every ten seconds a thread of the pool checks the logs. A log that has become too large is
 * rotated (resources/os/logs/rotate.h). A log whose resource is missing, or was deleted and created
 * again under its name (resources/os/logs/owner.h), may have to be removed.
 *
 * Invariant: no log of a resource that exists is removed. This replica may be old, above
 * all after a start, so a barrier comes first (relay_read()). After the barrier the replica has all
 * that was committed before it. A thread removes the files, since the disk may hang. Meanwhile a
 * resource of the same name may be created. So the thread first takes the lock of the directory; no
 * service here gets its log without that lock. The loop checks which resources are missing only
 * after that. A missing resource cannot have been started here yet: the same loop orders each
 * start, and does so only after it has applied the command that creates the resource. If the
 * resource is started later, it waits for the lock, and gets a new log. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_SERVICE_LOGS_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_SERVICE_LOGS_H

#include <uv.h>

struct relay;
struct config;
struct log_keeper;
struct replica;

/* Start rotating and removing the service logs. All arguments are borrowed. */
struct log_keeper *log_keeper_open(uv_loop_t *loop, const struct config *config,
                                   struct replica *replica, struct relay *relay);
void log_keeper_close(struct log_keeper *k);
void log_keeper_free(struct log_keeper *k); /* Call after the event loop has exited. */

#endif
