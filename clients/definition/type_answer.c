/* Parses the description of a resource type from a node's reply to type.get. A client has the
 * built-in types in its own tables, but only the nodes know the agent-based types. */
#include <stdlib.h>

#include "base/format/sanitize.h"
#include "clients/definition/property.h"
#include "resources/schema/types.h"

static const char *sanitized_string_or(struct arena *a, const struct value *text,
                                       const char *otherwise)
{
    return text != NULL && text->type == VALUE_STR ? sanitize_for_terminal(a, text->str, text->len)
                                                   : otherwise;
}

static const char *text_field_or(struct arena *a, const struct value *v, const char *key,
                                 const char *otherwise)
{
    return sanitized_string_or(a, value_get(v, key), otherwise);
}

static struct measure parse_unit_and_keywords(struct arena *a, const struct value *v)
{
    const struct value *map = value_get_map(v, "words");
    struct measure m = {0};
    struct measure_word *words;

    for (enum measure_unit unit = UNIT_MS; unit <= UNIT_H; unit++)
        if (value_is_str(value_get(v, "unit"), measure_unit_name(unit)))
            m.unit = unit;
    if (map == NULL || map->len == 0)
        return m;
    m.words = words = arena_alloc(a, (map->len + (size_t)1) * sizeof *words);
    for (uint32_t i = 0; i < map->len; i++) {
        const struct value *number = &map->pairs[i].value;

        words[i].word = sanitized_string_or(a, &map->pairs[i].key, "-");
        words[i].number = number->type == VALUE_UINT ? (uint32_t)number->uint : 0;
    }
    return m;
}

static struct type_property read_property(struct arena *a, const struct value *v)
{
    struct type_property p = {.name = text_field_or(a, v, "name", "-"),
                              .required = value_is_true(v, "required"),
                              .secret = value_is_true(v, "secret"),
                              .assignments = value_is_true(v, "assignments"),
                              .max = UINT32_MAX,
                              .measure = parse_unit_and_keywords(a, v),
                              .default_text = text_field_or(a, v, "default", ""),
                              .description = text_field_or(a, v, "description", "")};

    for (enum type_property_kind kind = TYPE_SZ; kind <= TYPE_MULTI_SZ; kind++)
        if (value_is_str(value_get(v, "type"), type_property_kind_name(kind)))
            p.kind = kind;
    value_get_u32(v, "min", &p.min);
    value_get_u32(v, "max", &p.max);
    p.default_dword = (uint32_t)strtoul(p.default_text, NULL, 10);
    return p;
}

const struct type *parse_type_description(struct arena *a, const struct value *answer)
{
    const struct value *list = value_get_array(answer, "properties");
    const struct value *instruction = value_get_map(answer, "instruction");
    uint32_t count = list != NULL ? list->len : 0;
    struct type_property *properties = arena_alloc(a, (count + (size_t)1) * sizeof *properties);
    struct type *t = arena_alloc(a, sizeof *t);

    for (uint32_t i = 0; i < count; i++)
        properties[i] = read_property(a, &list->items[i]);
    *t = (struct type){.name = text_field_or(a, answer, "name", "-"),
                       .alias = text_field_or(a, answer, "alias", ""),
                       .description = text_field_or(a, answer, "description", "-"),
                       .looks_alive_ms = (uint32_t)value_number(answer, "looks_alive_ms"),
                       .is_alive_ms = (uint32_t)value_number(answer, "is_alive_ms"),
                       .properties = properties,
                       .property_count = count,
                       .instruction_max = (uint32_t)value_number(instruction, "max"),
                       .instruction_is_text = value_is_true(instruction, "text"),
                       .instruction = parse_unit_and_keywords(a, instruction),
                       .family = text_field_or(a, answer, "family", NULL),
                       .shorthand = text_field_or(a, answer, "shorthand", NULL),
                       .shorthand_property = text_field_or(a, answer, "shorthand_property", ""),
                       .ending_ms = (uint32_t)value_number(answer, "ending_ms")};
    return t;
}
