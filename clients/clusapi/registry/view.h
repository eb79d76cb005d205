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

bool key_is_built_in(const char *path);

/* List a registry key's subkeys and values, including built-in ones, without their data. */
[[nodiscard]] uint32_t key_list(struct session *s, const char *path, struct arena *a,
                                struct key_content *ret);
/* Read registry values, including object properties. Only stored values are read atomically. */
[[nodiscard]] uint32_t key_read(struct session *s, struct key_step *reads, unsigned count,
                                struct arena *a);
/* Set or delete one registry value. Returns ERROR_KEY_DELETED if its key is gone. */
[[nodiscard]] uint32_t key_write(struct session *s, const struct key_step *step);
/* Set or delete distinct registry values at or below the key `top`: all, or none if one is refused.
 * Missing subkeys are created. Returns ERROR_KEY_DELETED if `top` is gone. */
[[nodiscard]] uint32_t key_write_all(struct session *s, const char *top,
                                     const struct key_step *steps, unsigned count);
[[nodiscard]] uint32_t check_step_targets_property(struct session *s, const struct key_step *step,
                                                   bool *ret);

/* Join the path of the key `o` and `below`, whose outer backslashes are ignored; NULL is "". */
[[nodiscard]] uint32_t make_key_path(const struct object *o, LPCWSTR below, struct arena *a,
                                     const char **ret);
/* Build a registry value from a caller's arguments, copied into `a`. A NULL name is "". */
[[nodiscard]] uint32_t key_value_from_arguments(LPCWSTR name, DWORD type, const void *data,
                                                DWORD size, struct arena *a, struct key_value *ret);

#endif
