/* The queue of a notification port, and the registrations that decide what gets into it.
 *
 * Changes are offered in the terms of the second version of the API, which has the most detail. A
 * queue of the first version translates them. The queue is bounded: when it is full, it keeps one
 * notification that reports the loss. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_QUEUE_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_QUEUE_H

#include "clients/clusapi/object.h"

#include <ClusAPI.h>

enum port_version { PORT_V1, PORT_V2, PORT_OF_BATCHES };

/* A flag of CLUSTER_OBJECT_TYPE_REGISTRY: the buffer has all changes of one write, as the cluster
 * has sent them. */
#define PORT_BATCHES (UINT64_C(1) << 32)

/* An object, as registrations and changes name it. */
struct topic {
    CLUSTER_OBJECT_TYPE type;
    uint64_t id;
    const char *name; /* The path of a key. Types and keys have no ids. */
};

/* A change that is offered to a queue. All borrowed; texts that are NULL are empty. */
struct notice {
    struct topic topic; /* Selects the registrations to notify. */
    uint64_t flag;      /* One of the V2 flags of topic.type. */
    const char *id, *name, *parent_id, *type_name;
    const void *buffer;
    size_t buffer_len;
    bool is_for_subtree; /* For the registrations at and below the key, not above. */
};

struct registration {
    const void *handle; /* The handle that it was made with. */
    void *source;       /* The watch whose changes it gets. */
    /* Objects of this type. In a port of the first version: what `handle` stands for. */
    struct topic topic;
    bool covers_all; /* Made with the cluster's handle: `topic` has only a type. */
    uint64_t filter;
    DWORD_PTR key;
    const char *id; /* The object's id as text; a cluster's name. */
};

/* An item that a program takes from the queue. */
struct notification {
    DWORD_PTR key;
    CLUSTER_OBJECT_TYPE type;
    uint64_t flag; /* In a port of the first version: one bit of CLUSTER_CHANGE. */
    const char *id, *name, *parent_id, *type_name;
    struct bytes buffer;
};

/* Read a notification. If the result is not 0, the notification stays in the queue. */
typedef uint32_t notification_reader(const struct notification *n, void *data);

struct queue;

/* The caller has a reference to the result: see handled_release(). */
struct queue *queue_new(enum port_version version);
/* Wake all waiting threads, and refuse all later calls of queue_take(). */
void queue_close(struct queue *q);

/* Add a registration; its texts are copied. Offer `first` (NULL is fine) to it alone. */
void queue_register(struct queue *q, const struct registration *r, const struct notice *first);
/* Get the source of a registration that asks for the closing of `handle`; NULL if none does. */
void *queue_find_close_watcher(struct queue *q, const void *handle);
/* Report the closing of `handle`, and drop its registrations. */
void queue_forget_handle(struct queue *q, const void *handle);

/* Return whether the change `n` of `source` would be reported with more than a name. Only then is
 * its buffer worth a call to the cluster. */
bool queue_wants_buffer(struct queue *q, const void *source, const struct notice *n);
void queue_offer(struct queue *q, const void *source, const struct notice *n);

enum loss {
    LOSS_OF_EVENTS,
    LOSS_OF_DETAILS,  /* Matters only to a port of the second version. */
    LOSS_OF_REGISTRY, /* Matters only to a registration for what is kept in the registry. */
};
/* Report that changes of `source` were missed, if that matters to the program. */
void queue_report_loss(struct queue *q, const void *source, enum loss loss);

/* Wait for the next notification, and read it. Returns the result of `read`, WAIT_TIMEOUT, or
 * ERROR_INVALID_HANDLE if the queue is closed. */
uint32_t queue_take(struct queue *q, DWORD wait_ms, notification_reader *read, void *data);
/* Make an event that is set while the queue is not empty. */
HANDLE queue_event_new(struct queue *q);

#endif
