#include "clients/common/tree.h"

#include <stdlib.h>

#include "base/text.h"

struct value tree_or_nil(const struct value *v)
{
    return v != NULL ? *v : TREE_NIL;
}

struct value tree_text(const char *text)
{
    if (text == NULL)
        return TREE_NIL;
    return (struct value){.type = VALUE_STR, .len = (uint32_t)strlen(text), .str = text};
}

struct value tree_number(int64_t number)
{
    if (number < 0)
        return (struct value){.type = VALUE_INT, .integer = number};
    return tree_uint((uint64_t)number);
}

struct value tree_uint(uint64_t number)
{
    return (struct value){.type = VALUE_UINT, .uint = number};
}

struct value tree_bool(bool b)
{
    return (struct value){.type = VALUE_BOOL, .boolean = b};
}

/* The array's capacity is not stored: it is full when `count` is 0 or a power of two. */
void *tree_grow_array(struct arena *a, const void *items, size_t count, size_t size)
{
    void *larger;

    if ((count & (count - 1)) != 0)
        return (void *)items;
    larger = arena_alloc(a, count == 0 ? size : 2 * count * size);
    return count == 0 ? larger : memcpy(larger, items, count * size);
}

void tree_put(struct arena *a, struct value *map, const char *key, struct value value)
{
    struct value_pair *pairs = tree_grow_array(a, map->pairs, map->len, sizeof *pairs);

    pairs[map->len++] = (struct value_pair){tree_text(key), value};
    map->pairs = pairs;
}

struct value tree_map_of(struct arena *a, const char *key, struct value value)
{
    struct value map = TREE_MAP;

    tree_put(a, &map, key, value);
    return map;
}

void tree_append(struct arena *a, struct value *array, struct value item)
{
    struct value *items = tree_grow_array(a, array->items, array->len, sizeof *items);

    items[array->len++] = item;
    array->items = items;
}

const struct value *tree_merge(struct arena *a, const struct value *map,
                               const struct value *changes)
{
    const struct value *const sources[] = {map, changes};
    struct value *merged = arena_alloc(a, sizeof *merged);

    *merged = TREE_MAP;
    for (unsigned s = 0; s < 2; s++) {
        const struct value *from = sources[s];

        for (uint32_t i = 0; from != NULL && from->type == VALUE_MAP && i < from->len; i++) {
            const struct value_pair *p = &from->pairs[i];

            if (p->key.type != VALUE_STR || value_get(merged, p->key.str) != NULL)
                continue;
            const struct value *changed = value_get(changes, p->key.str);
            tree_put(a, merged, p->key.str, changed != NULL ? *changed : p->value);
        }
    }
    return merged;
}

/* Compare two strings, or two pairs by their keys: a pair begins with its key. */
static int text_compare(const void *a, const void *b)
{
    return name_compare(((const struct value *)a)->str, ((const struct value *)b)->str);
}

void tree_sort(struct value *v)
{
    if (v->len > 1 && v->type == VALUE_MAP)
        qsort((void *)v->pairs, v->len, sizeof *v->pairs, text_compare);
    else if (v->len > 1)
        qsort((void *)v->items, v->len, sizeof *v->items, text_compare);
}

struct value tree_find(const struct value *map, const char *name)
{
    for (uint32_t i = 0; i < map->len; i++)
        if (name_equal(map->pairs[i].key.str, name))
            return map->pairs[i].value;
    return TREE_NIL;
}

const struct value *tree_find_named(const struct value *list, const char *name)
{
    VALUE_EACH (item, list)
        if (name_equal(value_text(item, "name"), name))
            return item;
    return NULL;
}

struct value tree_array_at(const struct value *map, const char *key)
{
    return *value_array_or_empty(map, key);
}

bool tree_equal(const struct value *a, const struct value *b)
{
    if (a->type != b->type)
        return false;
    if (a->type == VALUE_UINT || a->type == VALUE_INT)
        return a->uint == b->uint;
    if (a->type == VALUE_STR)
        return strcmp(a->str, b->str) == 0;
    if (a->type != VALUE_ARRAY)
        return a->type == VALUE_NIL;
    for (uint32_t i = 0; a->len == b->len && i < a->len; i++)
        if (!tree_equal(&a->items[i], &b->items[i]))
            return false;
    return a->len == b->len;
}

struct value tree_find_sorted(const struct value *map, const char *name)
{
    struct value key = tree_text(name);
    const struct value_pair *found =
        map->len > 0 ? bsearch(&key, map->pairs, map->len, sizeof *found, text_compare) : NULL;

    return found != NULL ? found->value : TREE_NIL;
}
