/* Finds, watches and kills a VM's QEMU process. Works without libvirtd, which may hang. */
#ifndef HOLDFAST_RESOURCES_DRIVER_QEMU_H
#define HOLDFAST_RESOURCES_DRIVER_QEMU_H

#include "base/value.h"
#include "resources/guardian/cleanup/holds.h"

enum { GUEST_NAME_BYTES = 256, GUEST_UUID_BYTES = 37 };

struct qemu {
    struct hold hold; /* Cleanup record for the process; the caller stores it with holds_add(). */
    int fd;           /* Readable when the process has exited; -1: not open. */
    /* From qemu's command line; "" if libvirt has forked the process but not yet run qemu in it. */
    char name[GUEST_NAME_BYTES], uuid[GUEST_UUID_BYTES];
};

enum qemu_found {
    QEMU_NONE,
    QEMU_FOUND,
    QEMU_HIDDEN, /* The guest has a process, in a PID namespace that the driver cannot see into. */
};

/* Get a URI with {node} and {host} replaced. */
const char *guest_expand_uri(const char *pattern, const char *node, const char *host,
                             struct arena *a);
/* Get the path of the socket of the local libvirtd at `uri`. */
const char *libvirt_socket_path(const char *uri, struct arena *a);

/* An incoming QEMU creates the socket of a migration itself. libvirt's AppArmor profile lets it do
 * so below /run/libvirt, if the socket is named ANYTHING.tunnelmigrate.dest.GUEST. */
#define TUNNEL_QEMU_SOCKET_PREFIX "m.tunnelmigrate.dest."
/* Return whether the path of that socket fits into a socket address, and into a URI as it is. */
bool guest_name_fits_tunnel(const char *name);

/* Get the path of the file NAME.ENDING that the libvirtd at `uri` keeps for a running guest. */
const char *qemu_runtime_file_path(const char *uri, const char *name, const char *ending,
                                   struct arena *a);
/* Find and open the process that the libvirtd at `uri` has started for the guest `name`.
 *
 * The process is the one that has locked the guest's pid file. The kernel reports its id as this
 * PID namespace counts, and only while it runs. The number inside the file may be old or of
 * another namespace, and any user can start a process with a guest's command line. */
enum qemu_found qemu_find(const char *uri, const char *name, struct qemu *ret);
/* Get only the id of that process; 0 if there is none, or it is hidden. */
pid_t qemu_pid(const char *uri, const char *name);
/* Open the QEMU process that a cleanup record names. False, with `ret` not open, if it exited. */
bool qemu_open(const struct hold *hold, struct qemu *ret);
void qemu_close(struct qemu *q);
/* Return whether `hold` is the cleanup record of the process `q`. */
bool qemu_is_process(const struct qemu *q, const struct hold *hold);

/* Wait up to `limit_ms` for the process to exit; return whether it has exited or is not open. */
bool qemu_has_exited(const struct qemu *q, uint32_t limit_ms);
/* Return whether the process has exited, or all its threads are exiting. It never executes again
 * then, but the kernel may need a long time to free its memory, and closes its files only later. */
bool qemu_is_exiting(const struct qemu *q);
/* Kill the process, and return whether it has exited. It gets a moment to write what it has cached
 * of the guest's disks. The guest is not notified. */
bool qemu_terminate(const struct qemu *q);
/* Get the status of waitpid() for a process that has exited. False before Linux 6.15. */
bool qemu_wait_status(const struct qemu *q, int *ret);

#endif
