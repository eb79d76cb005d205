/* The properties of objects and of resource types, as the API shows them in property lists.
 *
 * Common properties, and the private ones of resources, are part of the cluster's objects. All
 * other private properties are the values of the registry key Parameters below the object's key, as
 * on Windows. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_CONTROL_PROPERTIES_H
#define HOLDFAST_CLIENTS_CLUSAPI_CONTROL_PROPERTIES_H

#include "clients/clusapi/resource_type.h"

enum property_set { PROPERTIES_READ_ONLY, PROPERTIES_COMMON, PROPERTIES_PRIVATE };

/* A cluster object or resource type whose properties are accessed. All pointers are borrowed. */
struct subject {
    struct session *session;
    enum handle_kind kind;      /* The kind of object; HANDLE_NONE for a resource type. */
    const struct value *answer; /* The object's data: the reply to group.get, node.get, etc. */
    /* The resource type itself, or a resource's type once properties_get() has looked it up. */
    struct type type;
    const struct value *group; /* A resource's group, once looked up. */
    struct arena *arena;
};

/* Append the object's properties of category `set`, such as private, to a PROPLIST_WCHAR list. */
[[nodiscard]] uint32_t properties_get(struct subject *of, enum property_set set,
                                      struct proplist_builder *list);
/* Set the properties of `list` atomically; with `only_check`, only validate them. A property that
 * already has the given value is not set again. */
[[nodiscard]] uint32_t properties_set(struct subject *of, enum property_set set,
                                      struct proplist list, bool only_check);

/* Copy the properties listed in `names` (NULL-terminated) from `from` to `to`. Returns how many of
 * the names were found. */
unsigned pick_properties(const struct proplist_builder *from, const char *const *names,
                         struct proplist_builder *to);
/* Append the names of the properties of `list` to `out`, as a MULTI_SZ. */
void append_property_names(const struct proplist_builder *list, struct bytes *out);
/* Append a property's format, a CLUSPROP_FORMAT_... WORD, to the list `formats`. */
void add_property_format(struct proplist_builder *formats, const char *name, WORD format);
const char *private_properties_key_path(const struct subject *of);

#endif
