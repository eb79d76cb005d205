/* Gives a process and its descendants the host name of a service (the property HostName), while the
 * machine keeps its own. Uses only the C library, because a PAM module has this code too. */
#ifndef HOLDFAST_RESOURCES_OS_HOST_NAME_H
#define HOLDFAST_RESOURCES_OS_HOST_NAME_H

/* Begins the name of the PAM service by which a systemd unit gets its HostName. */
#define PAM_NAME_PREFIX "holdfast-unit-"

/* Enter a new UTS namespace with `name`, and a new mount namespace in which /etc/hostname has that
 * name and /etc/hosts resolves it to 127.0.0.1. The machine's mounts still propagate into that
 * namespace, but none propagates out. Does nothing if `name` is null or empty. Call it as root,
 * after a fork. Returns false with errno; the process should then exit. */
[[nodiscard]] bool host_name_enter(const char *name);
/* Get the cause and remedy for an errno of host_name_enter(). Valid until the next call. */
const char *host_name_describe_error(int error);

#endif
