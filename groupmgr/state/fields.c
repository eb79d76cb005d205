#include "groupmgr/state/fields.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

/* ---------------------------------------------------------------- writing */

void fields_write(const void *object, fields_fn *fields, struct sink *s)
{
    struct field_writer w = {NULL, 0};
    uint32_t announced;

    fields(object, &w);
    announced = w.count;
    sink_map(s, announced);
    w.s = s;
    fields(object, &w);
    assert(w.count == 2 * announced); /* The map must be as long as it says. */
}

void field_fixed(struct field_writer *w, const char *key, const void *value, size_t len)
{
    size_t zeros = 0;

    while (zeros < len && ((const uint8_t *)value)[zeros] == 0)
        zeros++;
    field_bin(w, key, value, zeros < len ? len : 0);
}

bool field_object(struct field_writer *w, const char *key, bool present)
{
    if (!field_present(w, present))
        return false;
    sink_str(w->s, key);
    return true;
}

bool field_array(struct field_writer *w, const char *key, uint32_t items)
{
    if (!field_present(w, items > 0))
        return false;
    sink_kv_array(w->s, key, items);
    return true;
}

/* ---------------------------------------------------------------- reading */

/* Hash a key to one of 64 bits, its "kind". Most fields of most objects are absent. Usually the map
 * has no key of the same kind as an absent field, so the search for that field can be skipped. */
static uint64_t kind_of(const char *key, size_t len)
{
    return (uint64_t)1 << ((len + 7 * (size_t)(unsigned char)key[0]) % 64);
}

void fields_begin(struct field_reader *r, const struct value *v)
{
    r->map = v;
    r->seen = 0;
    r->next = 0;
    r->kinds = 0;
    r->bad = v == NULL || v->type != VALUE_MAP;
    for (uint32_t i = 0; !r->bad && i < v->len; i++)
        if (v->pairs[i].key.type == VALUE_STR && v->pairs[i].key.len > 0)
            r->kinds |= kind_of(v->pairs[i].key.str, v->pairs[i].key.len);
}

bool fields_end(const struct field_reader *r)
{
    return !r->bad && r->seen == r->map->len;
}

/* Find the value of a key. Fields are mostly read in the order in which they were written, so
 * the search begins after the last one found. If a key is repeated only one counts, and
 * fields_end() notices the other. */
static const struct value *field_find(struct field_reader *r, const char *key)
{
    size_t len = strlen(key);

    if ((r->kinds & kind_of(key, len)) == 0)
        return NULL;
    for (uint32_t i = 0; i < r->map->len; i++) {
        uint32_t at = r->next + i < r->map->len ? r->next + i : r->next + i - r->map->len;
        const struct value_pair *pair = &r->map->pairs[at];

        if (pair->key.type != VALUE_STR || pair->key.len != len ||
            memcmp(pair->key.str, key, len) != 0)
            continue;
        r->next = at + 1 < r->map->len ? at + 1 : 0;
        return &pair->value;
    }
    return NULL;
}

/* Get the value under `key` if it has this type; NULL if there is none. A value of another type
 * sets `r->bad`. */
static const struct value *field_get(struct field_reader *r, const char *key, enum value_type type)
{
    const struct value *v = r->bad ? NULL : field_find(r, key);

    if (v == NULL)
        return NULL;
    r->seen++;
    if (v->type == type)
        return v;
    r->bad = true;
    return NULL;
}

uint64_t read_uint(struct field_reader *r, const char *key, uint64_t max)
{
    const struct value *v = field_get(r, key, VALUE_UINT);

    if (v == NULL)
        return 0;
    r->bad |= v->uint > max;
    return r->bad ? 0 : v->uint;
}

uint32_t read_u32(struct field_reader *r, const char *key)
{
    return (uint32_t)read_uint(r, key, UINT32_MAX);
}

uint32_t read_number(struct field_reader *r, const char *key, uint32_t preset)
{
    const struct value *v = field_get(r, key, VALUE_UINT);

    if (v == NULL)
        return preset;
    r->bad |= v->uint > UINT32_MAX;
    return r->bad ? preset : (uint32_t)v->uint;
}

bool read_bool(struct field_reader *r, const char *key)
{
    const struct value *v = field_get(r, key, VALUE_BOOL);

    return v != NULL && v->boolean;
}

const char *read_str(struct field_reader *r, const char *key)
{
    const struct value *v = field_get(r, key, VALUE_STR);

    if (v == NULL)
        return NULL;
    r->bad |= memchr(v->str, '\0', v->len) != NULL;
    return r->bad ? NULL : v->str;
}

const uint8_t *read_bin(struct field_reader *r, const char *key, size_t *ret_len)
{
    const struct value *v = field_get(r, key, VALUE_BIN);

    *ret_len = v != NULL ? v->len : 0;
    return v != NULL ? v->bin : NULL;
}

void read_fixed(struct field_reader *r, const char *key, void *ret, size_t len)
{
    const struct value *v = field_get(r, key, VALUE_BIN);

    memset(ret, 0, len);
    if (v != NULL && v->len == len)
        memcpy(ret, v->bin, len);
    else
        r->bad |= v != NULL;
}

const struct value *read_object(struct field_reader *r, const char *key)
{
    return field_get(r, key, VALUE_MAP);
}

const struct value *read_array(struct field_reader *r, const char *key, uint32_t *ret_count)
{
    const struct value *v = field_get(r, key, VALUE_ARRAY);

    *ret_count = v != NULL ? v->len : 0;
    return v != NULL ? v->items : NULL;
}

/* ----------------------------------------------------------- incarnations */

void life_fields(const struct life_facts *life, struct field_writer *w)
{
    field_uint(w, "lease_ms", life->lease_ms);
    field_uint(w, "machine", life->machine);
    field_uint(w, "boot", life->boot);
    field_uint(w, "folder", life->folder);
    field_uint(w, "root", life->root);
    field_bool(w, "direct", life->direct);
}

void life_read(struct field_reader *r, struct life_facts *ret)
{
    ret->lease_ms = read_u32(r, "lease_ms");
    ret->machine = read_uint(r, "machine", UINT64_MAX);
    ret->boot = read_uint(r, "boot", UINT64_MAX);
    ret->folder = read_uint(r, "folder", UINT64_MAX);
    ret->root = read_uint(r, "root", UINT64_MAX);
    ret->direct = read_bool(r, "direct");
}

/* ------------------------------------------------------------- properties */

void property_fields(const void *object, struct field_writer *w)
{
    const struct property *p = object;

    field_str(w, "name", p->name);
    field_uint(w, "type", (uint64_t)p->type);
    if (p->type == PROPERTY_DWORD)
        field_uint(w, "dword", p->dword);
    else
        field_bin(w, "text", p->text, p->text_len);
}

bool property_read(const struct value *v, struct arena *a, struct property *ret)
{
    struct field_reader r;
    const uint8_t *text;

    fields_begin(&r, v);
    memset(ret, 0, sizeof *ret);
    ret->name = (char *)read_str(&r, "name");
    ret->type = (enum property_type)read_uint(&r, "type", PROPERTY_MULTI_SZ);
    ret->dword = read_u32(&r, "dword");
    text = read_bin(&r, "text", &ret->text_len);
    if (ret->type != PROPERTY_DWORD)
        ret->text = arena_strndup(a, text != NULL ? (const char *)text : "", ret->text_len);
    return fields_end(&r) && ret->name != NULL;
}

/* ------------------------------------------ strings, reasons and numbers */

bool replace_string_field(char **field, const char *text)
{
    free(*field);
    *field = xstrdup(text != NULL ? text : "");
    return text != NULL;
}

void read_change_reason(struct field_reader *r, const char *key, struct why *ret)
{
    const struct value *v = read_object(r, key);
    struct field_reader why;

    if (v == NULL)
        return;
    fields_begin(&why, v);
    ret->index = read_uint(&why, "index", UINT64_MAX);
    ret->stamp_ms = read_uint(&why, "stamp_ms", UINT64_MAX);
    ret->command = (enum command_kind)read_uint(&why, "command", COMMAND_KIND_END - 1);
    ret->cause = (enum cause)read_uint(&why, "cause", CAUSE_COUNT - 1);
    r->bad |= !fields_end(&why) || ret->index == 0;
}

unsigned numbers_read(struct field_reader *r, const char *key, unsigned max, uint32_t **ret)
{
    uint32_t count;
    const struct value *items = read_array(r, key, &count);

    *ret = NULL;
    r->bad |= count > max;
    if (count == 0 || r->bad)
        return 0;
    *ret = xcalloc(count, sizeof **ret);
    for (unsigned i = 0; i < count; i++) {
        r->bad |= items[i].type != VALUE_UINT || items[i].uint > UINT32_MAX;
        (*ret)[i] = r->bad ? 0 : (uint32_t)items[i].uint;
    }
    return count;
}

void numbers_write(struct field_writer *w, const char *key, const uint32_t *numbers, unsigned count)
{
    if (field_array(w, key, count))
        for (unsigned i = 0; i < count; i++)
            sink_uint(w->s, numbers[i]);
}
