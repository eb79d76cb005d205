/* An enumeration: a list of items, read when it was opened. It is immutable once it has a handle,
 * so any thread may read it. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_ENUM_ENUMERATION_H
#define HOLDFAST_CLIENTS_CLUSAPI_ENUM_ENUMERATION_H

#include "clients/clusapi/object.h"

/* Bytes in the arena of the enumeration. */
struct span {
    const void *data;
    size_t len;
};

struct item {
    DWORD type; /* One bit of the dwType that the enumeration was opened with. */
    const char *id, *name;
    /* These members are set only by ClusterGroupOpenEnumEx() and ClusterResourceOpenEnumEx(). */
    int state;
    const char *owner, *owner_id; /* The node of a group; the group of a resource. */
    struct span properties, read_only;
};

struct enumeration {
    struct handled handled;
    struct arena arena; /* Holds all strings and bytes that the items point to. */
    struct bytes items; /* struct item[] */
};

struct enumeration_request {
    void *handle;
    enum handle_kind kind; /* The kind of object that `handle` must refer to. */
    DWORD types, valid_types;
    const void *more; /* An extra argument for the callback `fill`. */
    /* Adds the enumeration's items. `o` is the object of `handle`; `a` is a temporary arena. */
    uint32_t (*fill)(struct enumeration *e, const struct object *o,
                     const struct enumeration_request *r, struct arena *a);
};

/* Make an enumeration with a handle of `kind`. On failure, returns NULL and sets the last error. */
void *enumeration_open(enum handle_kind kind, const struct enumeration_request *r);
/* Add an item; its texts are copied. The result is valid until the next item is added. */
struct item *enumeration_add(struct enumeration *e, DWORD type, const char *id, const char *name);
/* Add an object of `kind` that the cluster has sent, or each object of an array. */
struct item *enumeration_add_object(struct enumeration *e, DWORD type, enum handle_kind kind,
                                    const struct value *object);
void enumeration_add_all(struct enumeration *e, DWORD type, enum handle_kind kind,
                         const struct value *objects);

#endif
