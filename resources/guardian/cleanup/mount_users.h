/* Finds the processes that keep mounts busy: by an open or mapped file, a working or root
 * directory, their program, or a bound socket. Asks no file system, so one that hangs does not
 * block it. Usable in any process that runs as root. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_USERS_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_MOUNT_USERS_H

#include "resources/guardian/cleanup/mount_table.h"

struct mount_users {
    size_t count; /* Processes that may be terminated. */
    pid_t one;    /* A process that uses the file system; 0: none. */
    pid_t spared; /* PID 1 or a Holdfast process that uses it, too; 0: none. */
};

/* Send `signal` (0: none) to the users of `mounts`, which may be of several namespaces, and to
 * those of `device` (0: none), whose mount may be detached already. Spares PID 1 and Holdfast. */
struct mount_users mount_users_signal(const struct mount_table *mounts, dev_t device, int signal);
/* Explain why a file system stays busy although `users` were killed. */
const char *mount_users_describe_busy(const struct mount_users *users, struct arena *a);

#endif
