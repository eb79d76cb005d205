/* The functions that base/value.h adds to the operations of a sink. */
#include <assert.h>
#include <string.h>

#include "base/value.h"

void sink_int(struct sink *s, int64_t i)
{
    /* Each number must have only one encoding, because digests are made from it. */
    if (i >= 0)
        s->ops->uint(s, (uint64_t)i);
    else
        s->ops->integer(s, i);
}

static void sink_begin(struct sink *s, bool is_map)
{
    assert(s->ops->begin != NULL);
    s->ops->begin(s, is_map);
}

void sink_array_begin(struct sink *s)
{
    sink_begin(s, false);
}

void sink_map_begin(struct sink *s)
{
    sink_begin(s, true);
}

void sink_kv_array_begin(struct sink *s, const char *key)
{
    sink_str(s, key);
    sink_begin(s, false);
}

void sink_kv_map_begin(struct sink *s, const char *key)
{
    sink_str(s, key);
    sink_begin(s, true);
}

void sink_end(struct sink *s)
{
    s->ops->end(s);
}

void sink_value(struct sink *s, const struct value *v)
{
    switch (v != NULL ? v->type : VALUE_NIL) {
    case VALUE_NIL:
        sink_nil(s);
        return;
    case VALUE_BOOL:
        sink_bool(s, v->boolean);
        return;
    case VALUE_UINT:
        sink_uint(s, v->uint);
        return;
    case VALUE_INT:
        sink_int(s, v->integer);
        return;
    case VALUE_REAL:
        s->ops->real(s, v->real);
        return;
    case VALUE_STR:
        s->ops->str(s, v->str, v->len);
        return;
    case VALUE_BIN:
        sink_bin(s, v->bin, v->len);
        return;
    case VALUE_ARRAY:
        sink_array(s, v->len);
        for (uint32_t i = 0; i < v->len; i++)
            sink_value(s, &v->items[i]);
        return;
    case VALUE_MAP:
        sink_map(s, v->len);
        for (uint32_t i = 0; i < v->len; i++) {
            sink_value(s, &v->pairs[i].key);
            sink_value(s, &v->pairs[i].value);
        }
        return;
    }
    assert(false); /* A value has one of the types above. */
}
