/* Runs a user's check or stop with a restricted view of the machine, so that it can neither see nor
 * harm the same service on another node. Each run is a child process with its own mount namespace,
 * in which all storage that other nodes may share is hidden. Needs CAP_SYS_ADMIN and Linux 5.12.
 * This guards against accidents, not against a hostile program. Blocks. */
#ifndef HOLDFAST_RESOURCES_DRIVER_CONFINEMENT_H
#define HOLDFAST_RESOURCES_DRIVER_CONFINEMENT_H

#include "resources/driver/syscall_guard.h"

enum confinement_flags {
    CONFINE_TO_HOST = 1 << 0, /* Other hosts are unreachable. */
    /* No file can be changed. Writes to /tmp, /var/log and the like succeed, but are discarded. */
    CONFINE_READ_ONLY = 1 << 1,
    CONFINE_HIDE_PROCESSES = 1 << 2,
    /* With CONFINE_READ_ONLY: hide the rest of what a boot creates, which is /run, the addresses
     * and sockets, and the mount at `own_mount`. */
    CONFINE_HIDE_STATE = 1 << 3,
    /* Hide the processes of the node's resources, and let no signal reach them. A check or stop may
     * match them by name, or by a stale PID file. Not with CONFINE_HIDE_PROCESSES. */
    CONFINE_HIDE_CLUSTER = 1 << 4,
    CONFINE_WATCH_PID_FILES = 1 << 5, /* With CONFINE_HIDE_CLUSTER: see struct guarded_calls. */
};

struct confinement {
    unsigned flags;
    const char *dir;       /* The node's data directory. */
    const char *own_mount; /* May be "". */
    /* Runs in the child. `result` has `result_bytes`, and is copied back to the caller. */
    void (*work)(void *result, void *data);
    void *data, *result;
    unsigned result_bytes;
};

/* Run `c->work`, which dies with the calling process. Returns 0, or the errno that has prevented
 * the run; ECHILD if the child has crashed. */
int confinement_run(const struct confinement *c, struct guarded_calls *ret);

#endif
