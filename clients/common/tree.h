/* Builds trees of base/value.h in an arena. Texts and items are borrowed. */
#ifndef HOLDFAST_CLIENTS_COMMON_TREE_H
#define HOLDFAST_CLIENTS_COMMON_TREE_H

#include "base/value.h"

#define TREE_NIL ((struct value){.type = VALUE_NIL})
#define TREE_MAP ((struct value){.type = VALUE_MAP})     /* An empty map, for tree_put(). */
#define TREE_ARRAY ((struct value){.type = VALUE_ARRAY}) /* An empty array, for tree_append(). */

/* A read-only map that lives until the end of the enclosing block:
 * TREE_OF(TREE_PAIR("name", tree_text(name)), TREE_PAIR("stale", tree_bool(true))). */
#define TREE_OF(...)                                                           \
    (&(const struct value){.type = VALUE_MAP,                                  \
                           .len = sizeof((struct value_pair[]){__VA_ARGS__}) / \
                                  sizeof(struct value_pair),                   \
                           .pairs = (struct value_pair[]){__VA_ARGS__}})
#define TREE_PAIR(key, item) ((struct value_pair){tree_text(key), (item)})

struct value tree_or_nil(const struct value *v);
struct value tree_text(const char *text); /* Wrap a string; NULL gives a nil value. */
struct value tree_number(int64_t number);
struct value tree_uint(uint64_t number);
struct value tree_bool(bool b);
/* Create a map with one pair; tree_put() can add more. */
struct value tree_map_of(struct arena *a, const char *key, struct value value);

/* Append to a map or array, which only tree_put() or tree_append() may have filled. */
void tree_put(struct arena *a, struct value *map, const char *key, struct value value);
void tree_append(struct arena *a, struct value *array, struct value item);
/* Get a copy of `map` with the fields of `changes`. A field that `map` has keeps its position.
 * NULL, or a value that is no map, counts as an empty map. The time is quadratic. */
const struct value *tree_merge(struct arena *a, const struct value *map,
                               const struct value *changes);
/* Grow an array so that one more item of `size` bytes fits after `count`. Only this function may
 * have allocated `items`. Returns `items`, or a larger copy. */
void *tree_grow_array(struct arena *a, const void *items, size_t count, size_t size);

/* Sort a map by its keys, or an array by its strings, without regard to case. The map or array must
 * have been filled by tree_put() or tree_append(). */
void tree_sort(struct value *v);

/* Look up the key `name` in a map, without regard to case; nil if there is none. */
struct value tree_find(const struct value *map, const char *name);
/* Look up the key `name` by binary search, in a map that tree_sort() has sorted. */
struct value tree_find_sorted(const struct value *map, const char *name);
/* Find the map in `list` whose field "name" equals `name`, ignoring case; NULL if there is none. */
const struct value *tree_find_named(const struct value *list, const char *name);
/* Get the array in the field `key` of `map`; an empty array if there is none. */
struct value tree_array_at(const struct value *map, const char *key);
/* Compare nils, numbers, texts, and arrays of these. */
bool tree_equal(const struct value *a, const struct value *b);

#endif
