/* The monitor process: the table of its resources, the daemon's orders, the
 * reports, the lease, and the loop that runs them all. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_HOST_H
#define HOLDFAST_RESOURCES_HOST_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "resources/monitor/watchdog.h"

struct host;

struct host_config {
    const char *dir; /* Absolute. */
    const char *socket; /* DIR/monitor.sock, with DIR as the daemon has it: `dir` may be too long
                         * for a socket. */
    const char *node;
    int lock_fd; /* Holds the lock of DIR/monitor.lock; borrowed. */
    bool after_crash; /* The last monitor of this directory did not exit cleanly. */
    /* How to self-fence if a resource outlives the lease (watchdog.h). */
    enum self_fence self_fence;
    const char *watchdog; /* Borrowed; NULL: the default. */
};

/* Listen on DIR/monitor.sock. Kills what an earlier monitor of this directory may
 * have left behind in cgroups. Returns 0 or an error code with a message. */
[[nodiscard]] uint32_t host_open(uv_loop_t *loop, const struct host_config *config,
                                 struct host **ret, char *message, size_t size);
/* Serve until the daemon's order or SIGTERM shuts the monitor down and every resource has stopped.
 * Frees `h` and leaves nothing on the loop. */
void host_run(struct host *h);
/* The parts of host_run(), for callers that run the loop themselves: call host_wake() before every
 * uv_run(), and host_free() once the loop has no handles left. */
void host_wake(struct host *h);
void host_free(struct host *h);

#endif
