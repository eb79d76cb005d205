/* Handles: numbers that stand for objects of this process.
 *
 * A handle is not a pointer: it carries its slot in a table and the slot's generation. So the
 * library can detect an invalid value, a closed handle or a handle of another kind without reading
 * memory at that address. A closed handle never stands for an object that was opened later. The
 * table is global, because the API offers no other place for it. Any thread. */
#ifndef HOLDFAST_CLUSAPI_HANDLE_H
#define HOLDFAST_CLUSAPI_HANDLE_H

#include <stdbool.h>
#include <stdint.h>

struct session;

enum handle_kind {
    HANDLE_NONE,
    HANDLE_CLUSTER,
    HANDLE_GROUP,
    HANDLE_NODE,
    HANDLE_RESOURCE,
    HANDLE_KIND_COUNT,
};

/* The object behind a handle. Constant once handle_new() has it. */
struct object {
    enum handle_kind kind;
    bool may_change;         /* Full access, fixed when it was opened. */
    struct session *session; /* A reference of its own. */
    void *cluster;           /* The handle that it was opened with; NULL for a cluster. */
    char *name;              /* Owned, UTF-8; NULL for a cluster. */
    uint64_t id;             /* The object's id in the cluster. */
    unsigned references;     /* Only touched by handle.c. */
};

/* Make a handle for `o`, and take ownership of `o`, which must be allocated with base/memory.h.
 * Returns NULL if there are too many handles. */
void *handle_new(struct object *o);
/* Get the object, which is kept until object_release() even if the handle is closed meanwhile; NULL
 * if `handle` is not a live handle of that kind. */
struct object *handle_get(const void *handle, enum handle_kind kind);
void object_release(struct object *o); /* NULL is fine. */
/* Give all live handles of the group or resource `o` its new name. An object that a caller already
 * has from handle_get() keeps the old one. */
void handle_rename(const struct object *o, const char *name);
/* Close a handle; false if it is not a live handle of that kind. */
bool handle_close(void *handle, enum handle_kind kind);

#endif
