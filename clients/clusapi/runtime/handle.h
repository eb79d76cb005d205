/* Handles: numbers that stand for things of this process.
 *
 * A handle is not a pointer, so the library detects an invalid value, a closed handle or a handle
 * of another kind without reading memory at that address. Handles are counted up and never used
 * again. The first two billion fit into an int, so wrappers that were written for 32 bits work. The
 * table is global, because the API offers no other place for it. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_HANDLE_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_HANDLE_H

#include <stdatomic.h>

enum handle_kind {
    HANDLE_NONE,
    /* struct object. */
    HANDLE_CLUSTER,
    HANDLE_GROUP,
    HANDLE_NODE,
    HANDLE_RESOURCE,
    HANDLE_NETWORK,
    HANDLE_INTERFACE,
    HANDLE_KEY,
    HANDLE_GROUP_SET,
    /* struct enumeration. */
    HANDLE_CLUSTER_ENUM,
    HANDLE_GROUP_ENUM,
    HANDLE_RESOURCE_ENUM,
    HANDLE_NODE_ENUM,
    HANDLE_TYPE_ENUM,
    HANDLE_NETWORK_ENUM,
    HANDLE_INTERFACE_ENUM,
    HANDLE_GROUP_SET_ENUM,
    HANDLE_CLUSTER_ENUM_EX,
    HANDLE_GROUP_ENUM_EX,
    HANDLE_RESOURCE_ENUM_EX,
    HANDLE_NODE_ENUM_EX,
    /* struct port. */
    HANDLE_PORT,
    HANDLE_BATCH_PORT,
    /* struct batch. */
    HANDLE_BATCH,
    HANDLE_READ_BATCH,
    HANDLE_READ_REPLY,
    HANDLE_BATCH_NOTIFICATION,
    /* What CloseHandle() closes: events, threads and their like. */
    HANDLE_WAITABLE,
    HANDLE_KIND_COUNT,
};

/* The first member of everything that a handle stands for. */
struct handled {
    enum handle_kind kind;
    void (*free)(struct handled *h); /* Called when the last reference is released. */
    atomic_uint references;
};

/* Make a handle for `h`, whose `kind` and `free` are set. The handle has a reference of its own. */
void *handle_new(struct handled *h);
/* Get a reference to what `handle` stands for, which stays valid even if the handle is closed
 * meanwhile. NULL if `handle` is not a live handle of that kind. */
void *handle_get(const void *handle, enum handle_kind kind);
/* Get the kind of a handle; HANDLE_NONE if it is not live. */
enum handle_kind handle_kind_of(const void *handle);
/* Close a handle, and give its reference to the caller. NULL as for handle_get(). */
void *handle_take(const void *handle, enum handle_kind kind);
/* Close a handle; false if it is not a live handle of that kind. */
bool handle_close(const void *handle, enum handle_kind kind);

/* Take or release a reference. `h` begins with a struct handled; handled_release(NULL) is fine. */
void *handled_retain(void *h);
void handled_release(void *h);

#endif
