/* The registry as programs see it: what is stored, and what Windows keeps there for itself.
 *
 *     (root)                     the cluster's properties
 *     Groups\GUID, Nodes\ID ...  the read-only and common properties of each object
 *     Resources\GUID\Parameters  the private properties of a resource
 *     ResourceTypes\NAME         a key for each type
 *
 * These keys exist as long as their objects do, and are called built-in. Programs may store values
 * of their own in them. Results live in the caller's arena. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_REGISTRY_VIEW_H
#define HOLDFAST_CLIENTS_CLUSAPI_REGISTRY_VIEW_H

#include "clients/clusapi/registry_store.h"

/* Return whether `path` has the form of a built-in key. */
bool key_is_built_in(const char *path);

/* List a key, as store_list() does. */
uint32_t key_list(struct session *s, const char *path, struct arena *a, struct key_content *ret);
/* Read values as store_read() does. Only stored values are read at one instant. */
uint32_t key_read(struct session *s, struct key_step *reads, unsigned count, struct arena *a);
/* Apply a step `set` or `delete`. ERROR_KEY_DELETED if its key is gone. */
uint32_t key_write(struct session *s, const struct key_step *step);
/* Apply steps `set` and `delete` of different values at or below the key `top`: all, or none if one
 * is refused. Missing keys below `top` are created. ERROR_KEY_DELETED if `top` is gone. */
uint32_t key_write_all(struct session *s, const char *top, const struct key_step *steps,
                       unsigned count);
/* Report whether the value of `step` is a property of an object. */
uint32_t key_step_is_property(struct session *s, const struct key_step *step, bool *ret);

/* Get the path of `below` under the key `o`. Backslashes at its ends do not count; NULL is "". */
uint32_t key_path_under(const struct object *o, LPCWSTR below, struct arena *a, const char **ret);
/* Make a value of a caller's arguments, with copies in `a`. A name that is NULL is "". */
uint32_t key_value_from_arguments(LPCWSTR name, DWORD type, const void *data, DWORD size,
                                  struct arena *a, struct key_value *ret);

#endif
