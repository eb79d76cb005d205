/* Encodes and decodes descriptions of resource types: type_write() and type_read() of types.h.
 * Drivers print them for the types that they find, and nodes pass them on. Keys are only added. */
#include "base/text.h"
#include "resources/schema/types.h"

enum { PROPERTIES_MAX = 256, WORDS_MAX = 64, TEXT_BYTES_MAX = 4096 };

static void write_unit_and_value_names(const struct measure *m, struct sink *s)
{
    sink_map(s, 2);
    sink_kv_uint(s, "unit", m->unit);
    sink_kv_map_begin(s, "words");
    for (const struct measure_word *w = m->words; w != NULL && w->word != NULL; w++)
        sink_kv_uint(s, w->word, w->number);
    sink_end(s);
}

static void write_property(const struct type_property *p, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "name", p->name);
    sink_kv_uint(s, "kind", p->kind);
    sink_kv_bool(s, "required", p->required);
    sink_kv_bool(s, "secret", p->secret);
    sink_kv_bool(s, "assignments", p->assignments);
    sink_kv_str(s, "default", p->default_text);
    sink_kv_str(s, "description", p->description);
    if (p->kind == TYPE_DWORD) {
        sink_kv_uint(s, "min", p->min);
        sink_kv_uint(s, "max", p->max);
        sink_kv_uint(s, "default_dword", p->default_dword);
        sink_str(s, "measure");
        write_unit_and_value_names(&p->measure, s);
    }
    sink_end(s);
}

void type_write(const struct type *t, struct sink *s)
{
    sink_map(s, 10);
    sink_kv_str(s, "name", t->name);
    sink_kv_str(s, "alias", t->alias);
    sink_kv_str(s, "description", t->description);
    sink_kv_uint(s, "looks_alive_ms", t->looks_alive_ms);
    sink_kv_uint(s, "is_alive_ms", t->is_alive_ms);
    sink_kv_uint(s, "ending_ms", t->ending_ms);
    sink_kv_uint(s, "instruction_max", t->instruction_max);
    sink_kv_bool(s, "instruction_is_text", t->instruction_is_text);
    sink_str(s, "instruction");
    write_unit_and_value_names(&t->instruction, s);
    sink_kv_array(s, "properties", t->property_count);
    for (unsigned i = 0; i < t->property_count; i++)
        write_property(&t->properties[i], s);
}

static bool copy_valid_text(const struct value *v, const char *key, struct arena *a,
                            const char **ret)
{
    const char *text;

    if (!value_get_str(v, key, TEXT_BYTES_MAX, &text) || !utf8_is_valid(text, strlen(text)))
        return false;
    *ret = arena_strdup(a, text);
    return true;
}

static bool read_unit_and_value_names(const struct value *v, struct arena *a, struct measure *ret)
{
    const struct value *map = value_get_map(v, "words");
    struct measure_word *words;
    uint32_t unit;

    if (!value_get_u32(v, "unit", &unit) || unit > UNIT_H || map == NULL || map->len > WORDS_MAX)
        return false;
    words = arena_alloc(a, (map->len + (size_t)1) * sizeof *words);
    for (uint32_t i = 0; i < map->len; i++) {
        const struct value *word = &map->pairs[i].key, *number = &map->pairs[i].value;

        if (word->type != VALUE_STR || !name_is_valid(word->str) || number->type != VALUE_UINT ||
            number->uint > UINT32_MAX)
            return false;
        words[i].word = arena_strdup(a, word->str);
        words[i].number = (uint32_t)number->uint;
    }
    *ret = (struct measure){.unit = (enum measure_unit)unit, .words = map->len > 0 ? words : NULL};
    return true;
}

static bool read_property(const struct value *v, struct arena *a, struct type_property *p)
{
    uint32_t kind;

    if (!copy_valid_text(v, "name", a, &p->name) || !name_is_valid(p->name) ||
        !value_get_u32(v, "kind", &kind) || kind > TYPE_MULTI_SZ ||
        !copy_valid_text(v, "default", a, &p->default_text) ||
        !copy_valid_text(v, "description", a, &p->description))
        return false;
    p->kind = (enum type_property_kind)kind;
    p->required = value_is_true(v, "required");
    p->secret = value_is_true(v, "secret");
    p->assignments = value_is_true(v, "assignments");
    return p->kind != TYPE_DWORD ||
           (value_get_u32(v, "min", &p->min) && value_get_u32(v, "max", &p->max) &&
            value_get_u32(v, "default_dword", &p->default_dword) &&
            read_unit_and_value_names(value_get_map(v, "measure"), a, &p->measure));
}

bool type_read(const struct value *v, struct arena *a, struct type *ret)
{
    const struct value *list = value_get_array(v, "properties");
    struct type t = {.instruction_is_text = value_is_true(v, "instruction_is_text")};
    struct type_property *properties;

    if (list == NULL || list->len > PROPERTIES_MAX || !copy_valid_text(v, "name", a, &t.name) ||
        !name_is_valid(t.name) || !copy_valid_text(v, "alias", a, &t.alias) ||
        !copy_valid_text(v, "description", a, &t.description) ||
        !value_get_u32(v, "looks_alive_ms", &t.looks_alive_ms) ||
        !value_get_u32(v, "is_alive_ms", &t.is_alive_ms) ||
        !value_get_u32(v, "ending_ms", &t.ending_ms) ||
        !value_get_u32(v, "instruction_max", &t.instruction_max) ||
        !read_unit_and_value_names(value_get_map(v, "instruction"), a, &t.instruction))
        return false;
    properties = arena_alloc(a, (list->len + (size_t)1) * sizeof *properties);
    for (uint32_t i = 0; i < list->len; i++)
        if (!read_property(&list->items[i], a, &properties[i]))
            return false;
    t.properties = properties;
    /* Reject duplicate property names: a lookup by name would find only the first. */
    for (; t.property_count < list->len; t.property_count++)
        if (type_find_property(&t, properties[t.property_count].name) != NULL)
            return false;
    *ret = t;
    return true;
}
