/* A notification port: a queue, and one watcher thread for each cluster that the port has
 * registrations for. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_PORT_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_PORT_H

#include "clients/clusapi/notify/queue.h"

/* Make a port without registrations, and return its handle. */
void *port_open(enum port_version version);
/* Close a port; false if `handle` is not a live port of that kind. */
bool port_close(void *handle, enum handle_kind kind);

/* Register a port for changes of the object of `handle`. For a cluster handle, register for all
 * objects of `type`, or for the resource type `type_name` if that is not NULL. A version 1 port
 * ignores `type`. */
[[nodiscard]] uint32_t port_register(void *port, enum port_version version, void *handle,
                                     DWORD type, const char *type_name, uint64_t filter,
                                     DWORD_PTR key);
/* Wait for and read a notification. A port of another version gives ERROR_INVALID_HANDLE. */
[[nodiscard]] uint32_t port_read(void *port, enum port_version version, DWORD wait_ms,
                                 notification_reader *read, void *data);
[[nodiscard]] uint32_t port_event_new(void *port, HANDLE *ret);

#endif
