#include "base/value.h"

#include <string.h>

const struct value *value_get(const struct value *v, const char *key)
{
    if (v == NULL || v->type != VALUE_MAP)
        return NULL;
    for (uint32_t i = 0; i < v->len; i++) {
        if (value_is_str(&v->pairs[i].key, key))
            return &v->pairs[i].value;
    }
    return NULL;
}

bool value_is_str(const struct value *v, const char *s)
{
    /* The first byte decides most comparisons. */
    return v != NULL && v->type == VALUE_STR && (v->len == 0 || v->str[0] == s[0]) &&
           v->len == strlen(s) && memcmp(v->str, s, v->len) == 0;
}

static const struct value *value_get_typed(const struct value *v, const char *key,
                                           enum value_type type)
{
    const struct value *found = value_get(v, key);

    return found != NULL && found->type == type ? found : NULL;
}

bool value_get_uint(const struct value *v, const char *key, uint64_t *ret)
{
    const struct value *found = value_get_typed(v, key, VALUE_UINT);

    if (found == NULL)
        return false;
    *ret = found->uint;
    return true;
}

bool value_get_u32(const struct value *v, const char *key, uint32_t *ret)
{
    uint64_t wide;

    if (!value_get_uint(v, key, &wide) || wide > UINT32_MAX)
        return false;
    *ret = (uint32_t)wide;
    return true;
}

bool value_get_bool(const struct value *v, const char *key, bool *ret)
{
    const struct value *found = value_get_typed(v, key, VALUE_BOOL);

    if (found == NULL)
        return false;
    *ret = found->boolean;
    return true;
}

bool value_get_str(const struct value *v, const char *key, size_t len_max, const char **ret)
{
    const struct value *found = value_get_typed(v, key, VALUE_STR);

    /* Refuse a NUL inside the text: a check by length sees all of it, but C string functions see
     * only the part before the NUL. */
    if (found == NULL || found->len > len_max || memchr(found->str, '\0', found->len) != NULL)
        return false;
    *ret = found->str;
    return true;
}

bool value_get_bin(const struct value *v, const char *key, const uint8_t **ret, size_t *ret_len)
{
    const struct value *found = value_get_typed(v, key, VALUE_BIN);

    if (found == NULL)
        return false;
    *ret = found->bin;
    *ret_len = found->len;
    return true;
}

const struct value *value_get_array(const struct value *v, const char *key)
{
    return value_get_typed(v, key, VALUE_ARRAY);
}

const struct value *value_get_map(const struct value *v, const char *key)
{
    return value_get_typed(v, key, VALUE_MAP);
}

const struct value *value_array_or_empty(const struct value *v, const char *key)
{
    static const struct value empty = {.type = VALUE_ARRAY};
    const struct value *array = value_get_array(v, key);

    return array != NULL ? array : &empty;
}

bool value_is_true(const struct value *v, const char *key)
{
    bool set = false;

    return value_get_bool(v, key, &set) && set;
}

uint64_t value_number(const struct value *v, const char *key)
{
    uint64_t n = 0;

    value_get_uint(v, key, &n);
    return n;
}

bool value_has_str(const struct value *v, const char *s)
{
    for (uint32_t i = 0; v != NULL && v->type == VALUE_ARRAY && i < v->len; i++)
        if (value_is_str(&v->items[i], s))
            return true;
    return false;
}

const char *value_text(const struct value *v, const char *key)
{
    return value_text_or(v, key, SIZE_MAX, "");
}

const char *value_text_or(const struct value *v, const char *key, size_t len_max,
                          const char *otherwise)
{
    const char *text;

    return value_get_str(v, key, len_max, &text) ? text : otherwise;
}

const struct value *value_next_item(const struct value *array, const struct value *item)
{
    if (array == NULL || array->type != VALUE_ARRAY)
        return NULL;
    size_t next = item != NULL ? (size_t)(item - array->items) + 1 : 0;

    return next < array->len ? &array->items[next] : NULL;
}

static struct value copy_of(struct arena *a, struct value v)
{
    if (v.type == VALUE_STR || v.type == VALUE_BIN) {
        char *bytes = arena_alloc(a, (size_t)v.len + 1);

        v.str = v.len > 0 ? memcpy(bytes, v.str, v.len) : bytes;
    } else if (v.type == VALUE_ARRAY) {
        struct value *items = arena_alloc(a, v.len * sizeof *items);

        for (uint32_t i = 0; i < v.len; i++)
            items[i] = copy_of(a, v.items[i]);
        v.items = items;
    } else if (v.type == VALUE_MAP) {
        struct value_pair *pairs = arena_alloc(a, v.len * sizeof *pairs);

        for (uint32_t i = 0; i < v.len; i++)
            pairs[i] =
                (struct value_pair){copy_of(a, v.pairs[i].key), copy_of(a, v.pairs[i].value)};
        v.pairs = pairs;
    }
    return v;
}

const struct value *value_copy(struct arena *a, const struct value *v)
{
    if (v == NULL)
        return NULL;
    struct value *copy = arena_alloc(a, sizeof *copy);

    *copy = copy_of(a, *v);
    return copy;
}
