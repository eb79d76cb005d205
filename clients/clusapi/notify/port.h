/* A notification port: a queue, and a watch for each cluster that the queue has registrations for.
 * Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_PORT_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_PORT_H

#include "clients/clusapi/notify/queue.h"

/* Make a port without registrations, and return its handle. */
void *port_open(enum port_version version);
/* Close a port; false if `handle` is not a live port of that kind. */
bool port_close(void *handle, enum handle_kind kind);

/* Register for the object of `handle`. If that is a cluster, register for all objects of `type`, or
 * for the resource type `type_name` if that is not NULL. In a port of the first version, `type` is
 * ignored. */
uint32_t port_register(void *port, enum port_version version, void *handle, DWORD type,
                       const char *type_name, uint64_t filter, DWORD_PTR key);
/* As queue_take(). A port of another version gives ERROR_INVALID_HANDLE. */
uint32_t port_take(void *port, enum port_version version, DWORD wait_ms, notification_reader *read,
                   void *data);
uint32_t port_event_new(void *port, HANDLE *ret);

/* Notify all ports that the handle of an object was closed. */
void ports_forget_handle(const void *handle);

#endif
