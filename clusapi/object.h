/* The common part of groups, nodes and resources behind the API: they are opened by name, read, and
 * changed. Any thread. */
#ifndef HOLDFAST_CLUSAPI_OBJECT_H
#define HOLDFAST_CLUSAPI_OBJECT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h" /* Before windows.h, whose macros have the same names. */
#include "base/value.h"
#include "clusapi/call_encode.h"
#include "clusapi/handle.h"

#include <windows.h>

/* Open a handle of `kind` for the object `name` in the cluster of `cluster`, a HANDLE_CLUSTER. On
 * failure, returns NULL and sets the last error. `ret_granted` may be NULL. */
void *object_open(void *cluster, enum handle_kind kind, LPCWSTR name, DWORD desired,
                  DWORD *ret_granted);
/* Create the object with the call `create` (its name is filled in), and open it. `via` has full
 * access: it is the object behind `cluster`, or one that was opened with `cluster`. The new handle
 * has full access. */
void *object_create(const struct object *via, void *cluster, enum handle_kind kind, LPCWSTR name,
                    struct call *create);
/* Close a handle, as the API's close functions do. */
BOOL object_close(void *handle, enum handle_kind kind);
/* Get the live handle of the cluster that `handle` was opened with. On failure, returns NULL and
 * sets the last error. */
void *object_cluster(void *handle, enum handle_kind kind);

/* Read the object as the cluster now has it, into `a`. */
uint32_t object_read(void *handle, enum handle_kind kind, struct arena *a,
                     const struct value **ret);
/* A change to an object. All borrowed. */
struct change {
    struct call call;   /* Method and flags; the names are filled in. */
    void *node;         /* Handle of a destination; NULL: none. */
    void *provider;     /* Handle of the resource to depend on; NULL: none. */
    const void *buffer; /* The caller's input buffer: a list of WCHARs. */
    DWORD buffer_size;
};

/* Make a change. Errors are checked in this order: ERROR_INVALID_HANDLE, ERROR_ACCESS_DENIED,
 * faults in the buffer. If there is none, returns the cluster's answer, which may be 0 or
 * ERROR_IO_PENDING. */
uint32_t object_change(void *handle, enum handle_kind kind, struct change *change);

/* Rename the object to `name` with the call `method`. */
uint32_t object_rename(void *handle, enum handle_kind kind, const char *method, LPCWSTR name);

/* Read the `state_code` of `object`. Returns false, with the last error set, if `code` is an error
 * or `object` has no state. */
bool object_state(uint32_t code, const struct value *object, int *ret_state);

#endif
