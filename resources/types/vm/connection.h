/* The driver's one connection to libvirtd. A thread opens it, and opens it again whenever it is
 * lost. It is lost when libvirtd exits, or has been silent for ten seconds; calls that wait on it
 * then fail. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_CONNECTION_H
#define HOLDFAST_RESOURCES_VM_CONNECTION_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdint.h>

enum {
    CONNECTION_WAIT_MS = 10000, /* Time for libvirtd to answer, or to come back after a restart. */
    /* Time for a short call. libvirtd gives up after it has waited 30 s for a busy guest. */
    CONNECTION_CALL_MS = 40000,
    CONNECTION_ERROR_BYTES = 256,
};

/* Begin to connect, once in a process. `uri` is borrowed forever. `on_event` is called, in a
 * thread of its own, for the life cycle events of all guests. */
void connection_start(const char *uri, virConnectDomainEventCallback on_event);
/* Get the connection, waiting for it up to `limit_ms`; NULL if there is none. The caller gives it
 * back with virConnectClose(). */
virConnectPtr connection_get(uint32_t limit_ms);
/* Look up the guest by UUID, waiting up to `limit_ms` for libvirtd. Free with virDomainFree(). */
virDomainPtr connection_get_guest(const char *uuid, uint32_t limit_ms);
/* Open a connection to another node's libvirtd, waiting up to `limit_ms`. Calls on it fail when
 * that libvirtd falls silent, as on the node's own. The caller closes it. NULL, with the cause in
 * `error`, if there is none. Only after connection_start(). */
virConnectPtr connection_open_remote(const char *uri, uint32_t limit_ms,
                                     char error[CONNECTION_ERROR_BYTES]);
/* Describe why there is no connection. Returns true if libvirtd is not there, false if it hangs. */
bool connection_get_error(char text[CONNECTION_ERROR_BYTES]);

#endif
