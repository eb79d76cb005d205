/* Helpers shared by the functions of resapi.h. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RESUTIL_RESUTIL_H
#define HOLDFAST_CLIENTS_CLUSAPI_RESUTIL_RESUTIL_H

#include "base/proplist.h"
#include "clients/clusapi/object.h"

#include <resapi.h>

/* Copy bytes into memory from LocalAlloc(), for the program to free. NULL if there is no memory. */
void *local_copy(const void *data, size_t len);
/* Replace the pointer at `at` by such a copy, or by NULL if `data` is NULL. Free what was there. */
uint32_t local_replace(void *at, const void *data, size_t len);
/* Hand `data` out as the functions with pcbBytesReturned and pcbRequired do, if `code` is 0. */
uint32_t required_copy_out(uint32_t code, const struct bytes *data, void *buffer, DWORD size,
                           DWORD *ret_returned, DWORD *ret_required);

/* The criteria of a search for a resource. */
struct criteria {
    LPCWSTR type; /* NULL: any type of `class`. */
    const CLUS_RESOURCE_CLASS_INFO *class;
};

/* Report whether `resource`, an answer of the cluster, is what `q` asks for. A type counts by each
 * of its names. */
uint32_t criteria_match(struct session *s, const struct criteria *q, const struct value *resource,
                        struct arena *a, bool *ret);

/* ------------------------------------------------------------------ item.c
 * The value of a table's item has the syntax of the item's format. Its `data` is NULL for a string
 * or bytes that are not there. */

/* Get the value that `block` has, or the item's default. The data is borrowed. */
struct proplist_value item_in_block(const RESUTIL_PROPERTY_ITEM *item, const BYTE *block);
struct proplist_value item_default(const RESUTIL_PROPERTY_ITEM *item);
/* Put a copy of `value` into `block`. What the block pointed to is freed if `frees`. */
uint32_t item_put(const RESUTIL_PROPERTY_ITEM *item, BYTE *block, struct proplist_value value,
                  bool frees);
/* Return whether a block keeps the item behind a pointer. */
bool item_is_pointer(const RESUTIL_PROPERTY_ITEM *item);
/* Check format and range of a value that is to be set. Returns 0 or ERROR_INVALID_PARAMETER. */
uint32_t item_check(const RESUTIL_PROPERTY_ITEM *item, const struct proplist_value *value);
/* Append the item to a list. A string that is not there is empty. */
uint32_t item_add(const RESUTIL_PROPERTY_ITEM *item, struct proplist_value value,
                  struct proplist_builder *list);
/* Find the item of a property; NULL if the table, which may be NULL, has none. */
const RESUTIL_PROPERTY_ITEM *item_find(const RESUTIL_PROPERTY_ITEM *table, const char *name);

#endif
