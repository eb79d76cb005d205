/* Helpers shared by the functions of resapi.h. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RESUTIL_RESUTIL_H
#define HOLDFAST_CLIENTS_CLUSAPI_RESUTIL_RESUTIL_H

#include "base/proplist.h"
#include "clients/clusapi/object.h"

#include <resapi.h>

/* Copy bytes into memory from LocalAlloc(), for the program to free. NULL if there is no memory. */
void *local_alloc_copy(const void *data, size_t len);
/* Replace the pointer at `at` by a LocalAlloc() copy of `data`, or NULL. Frees the old block. */
[[nodiscard]] uint32_t local_alloc_replace(void *at, const void *data, size_t len);
/* If `code` is 0, copy `data` to the caller and set pcbBytesReturned and pcbRequired. */
[[nodiscard]] uint32_t copy_out_with_size(uint32_t code, const struct bytes *data, void *buffer,
                                          DWORD size, DWORD *ret_returned, DWORD *ret_required);

struct criteria {
    LPCWSTR type; /* The resource type to match; NULL matches any type of `class`. */
    const CLUS_RESOURCE_CLASS_INFO *class;
};

/* Set *ret to whether `resource`, a reply of the cluster, matches `q`. Any of a type's names
 * matches. */
[[nodiscard]] uint32_t match_resource_criteria(struct session *s, const struct criteria *q,
                                               const struct value *resource, struct arena *a,
                                               bool *ret);

/* ------------------------------------------------------------------ item.c
 * The value of a table's item has the syntax of the item's format. Its `data` is NULL for a string
 * or bytes that are not there. */

/* Get a property's value from a parameter block, or its default. The data is borrowed. */
struct proplist_value get_block_value(const RESUTIL_PROPERTY_ITEM *item, const BYTE *block);
struct proplist_value get_table_item_default(const RESUTIL_PROPERTY_ITEM *item);
/* Store a copy of `value` in the parameter block, and free the old value if `frees`. */
[[nodiscard]] uint32_t set_block_value(const RESUTIL_PROPERTY_ITEM *item, BYTE *block,
                                       struct proplist_value value, bool frees);
bool item_is_pointer(const RESUTIL_PROPERTY_ITEM *item);
/* Check format and range of a value that is to be set. Returns 0 or ERROR_INVALID_PARAMETER. */
[[nodiscard]] uint32_t check_property_format_and_range(const RESUTIL_PROPERTY_ITEM *item,
                                                       const struct proplist_value *value);
/* Append a table item's value to a property list. A missing string is added as empty. */
[[nodiscard]] uint32_t item_add_to_property_list(const RESUTIL_PROPERTY_ITEM *item,
                                                 struct proplist_value value,
                                                 struct proplist_builder *list);
/* Find the item of a property; NULL if the table, which may be NULL, has none. */
const RESUTIL_PROPERTY_ITEM *item_find(const RESUTIL_PROPERTY_ITEM *table, const char *name);

#endif
