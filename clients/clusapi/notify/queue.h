/* The queue of a notification port, and the registrations that filter what enters it.
 *
 * Changes are described as in version 2 of the Windows API, which has the most detail; a version 1
 * queue translates them. The queue is bounded: when it is full, it keeps one notification that
 * reports the loss. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_QUEUE_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_QUEUE_H

#include "clients/clusapi/object.h"

#include <ClusAPI.h>

enum port_version { PORT_V1, PORT_V2, PORT_OF_BATCHES };

/* A private registry notification flag: the data has all changes of one registry write, as the
 * cluster has sent them. */
#define PORT_BATCHES (UINT64_C(1) << 32)

/* Identifies the object of a registration or of a change. */
struct topic {
    CLUSTER_OBJECT_TYPE type;
    uint64_t id;
    const char *name; /* The name, or a registry key's path. Types and keys have no IDs. */
};

/* A change to report to a port's queue. All pointers are borrowed; NULL strings count as empty. */
struct notice {
    struct topic topic; /* Selects the registrations to notify. */
    uint64_t flag;      /* One of the V2 flags of topic.type. */
    const char *id, *name, *parent_id, *type_name;
    const void *buffer;
    size_t buffer_len;
    bool is_for_subtree; /* Notify watchers of this registry key and subkeys, not of parents. */
};

struct registration {
    const void *handle; /* The handle of the object that was registered. */
    void *source;       /* The watcher thread that supplies this registration's changes. */
    /* The objects to report. In a version 1 port, the object of `handle`. */
    struct topic topic;
    bool covers_all; /* Registered for all objects of `topic.type`, by the cluster handle. */
    uint64_t filter;
    DWORD_PTR key;
    const char *id; /* The object's id as text; a cluster's name. */
};

/* A notification, as a program takes it from the queue. */
struct notification {
    DWORD_PTR key;
    CLUSTER_OBJECT_TYPE type;
    uint64_t flag; /* The change's flag; in a version 1 port, a CLUSTER_CHANGE bit. */
    const char *id, *name, *parent_id, *type_name;
    struct bytes buffer;
};

/* Read a notification. If the result is not 0, the notification stays in the queue. */
typedef uint32_t notification_reader(const struct notification *n, void *data);

struct queue;

/* Create a queue. The caller releases its reference with handled_release(). */
struct queue *queue_new(enum port_version version);
/* Wake all waiting threads, and refuse all later calls of queue_take(). */
void queue_close(struct queue *q);

/* Add a registration, copying its strings. `first`, if any, is an initial change just for it. */
void queue_register(struct queue *q, const struct registration *r, const struct notice *first);
/* Get the watcher thread of a registration with HANDLE_CLOSE for `handle`; NULL if none. */
void *queue_find_handle_close_watch(struct queue *q, const void *handle);
/* Report the closing of `handle`, and drop its registrations. */
void queue_forget_handle(struct queue *q, const void *handle);

/* Return whether the change `n` would be reported with data, not just a name. Only then is it worth
 * fetching that data from the cluster. */
bool queue_needs_notification_data(struct queue *q, const void *source, const struct notice *n);
void queue_deliver_to_registrations(struct queue *q, const void *source, const struct notice *n);

enum loss {
    LOSS_OF_EVENTS,
    LOSS_OF_DETAILS,  /* Only a version 2 port reports this loss. */
    LOSS_OF_REGISTRY, /* Only registrations for registry data report this loss. */
};
/* Tell the affected registrations that the watcher thread `source` has missed changes. */
void queue_report_loss(struct queue *q, const void *source, enum loss loss);

/* Wait for the next notification, and read it. Returns the result of `read`, WAIT_TIMEOUT, or
 * ERROR_INVALID_HANDLE if the queue is closed. */
[[nodiscard]] uint32_t queue_take(struct queue *q, DWORD wait_ms, notification_reader *read,
                                  void *data);
/* Create a Windows event that is signalled while the queue is not empty. */
HANDLE queue_event_new(struct queue *q);

#endif
