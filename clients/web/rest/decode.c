/* Converts a JSON body into the parameters of an API call: hexadecimal strings and instructions for
 * resource types become bytes, and named flags a number. The daemon checks all other values. */
#include <ctype.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/format/units.h"
#include "base/proplist.h"
#include "clients/web/rest/flags.h"
#include "clients/web/rest/request.h"
#include "resources/schema/types.h"

static struct value wrap_bytes(const void *data, size_t len)
{
    return (struct value){.type = VALUE_BIN, .len = (uint32_t)len, .bin = data};
}

static bool decode_hex(struct rest *r, const char *name, struct value *v)
{
    uint8_t *data = arena_alloc(r->arena, v->len / 2 + 1);

    for (uint32_t i = 0; i < v->len; i += 2) {
        const char digits[] = {v->str[i], v->str[i + 1], '\0'};

        if (!isxdigit((unsigned char)digits[0]) || !isxdigit((unsigned char)digits[1]))
            return REST_REFUSE(r, "`%s` must be bytes: two hexadecimal digits for each", name);
        data[i / 2] = (uint8_t)strtoul(digits, NULL, 16);
    }
    *v = wrap_bytes(data, v->len / 2);
    return true;
}

/* Add the instruction for resources of the type `name`. Returns NULL, or the expected format. */
static const char *add_instruction(struct arena *a, struct proplist_builder *list, const char *name,
                                   struct value v)
{
    const struct type *type = type_find(name);
    int64_t number;

    if (v.type == VALUE_STR && type != NULL && type->instruction.words != NULL) {
        if (!measure_parse_value(&type->instruction, v.str, &number))
            return measure_describe_syntax(a, &type->instruction);
        v = tree_number(number);
    }
    if (v.type == VALUE_UINT && v.uint <= UINT32_MAX &&
        proplist_add_dword(list, name, (uint32_t)v.uint) == 0)
        return NULL;
    if (v.type == VALUE_STR && proplist_add_sz(list, name, v.str) == 0)
        return NULL;
    return "a string or a 32-bit number, keyed by the name of a resource type";
}

static bool encode_instruction_list(struct rest *r, struct value *v)
{
    struct proplist_builder list;
    const char *wanted = NULL, *name = NULL;

    proplist_builder_init(&list, PROPLIST_UTF16);
    for (uint32_t i = 0; wanted == NULL && i < v->len; i++) {
        name = v->pairs[i].key.str;
        wanted = add_instruction(r->arena, &list, name, v->pairs[i].value);
    }
    *v = wrap_bytes(memcpy(arena_alloc(r->arena, list.bytes.len), list.bytes.data, list.bytes.len),
                    list.bytes.len);
    proplist_builder_release(&list);
    return wanted == NULL || REST_REFUSE(r, "the instruction `%.80s` must be %s", name, wanted);
}

static bool decode_map(struct rest *r, const struct param *params, struct value *map);

/* A list item is either an API call that whatif.run simulates, or a registry operation. */
static bool decode_steps(struct rest *r, struct value *list)
{
    static const struct param of_registry[] = {{"data", PARAM_BYTES, OPTIONAL}, {0}};
    struct value decoded = TREE_ARRAY;

    for (uint32_t i = 0; i < list->len; i++) {
        struct value step = list->items[i];
        const struct method *m = method_find(value_text(&step, "method"), false);

        if (step.type == VALUE_MAP &&
            !(m != NULL ? rest_decode_params(r, m, &step) : decode_map(r, of_registry, &step)))
            return false;
        tree_append(r->arena, &decoded, step);
    }
    *list = decoded;
    return true;
}

static bool decode_value(struct rest *r, const struct param *p, struct value *v)
{
    if (p->type == PARAM_LIST && v->type == VALUE_ARRAY)
        return decode_steps(r, v);
    if (p->type == PARAM_BYTES && v->type == VALUE_STR)
        return decode_hex(r, p->name, v);
    if (p->type == PARAM_BYTES && v->type == VALUE_MAP && strcmp(p->name, "instructions") == 0)
        return encode_instruction_list(r, v);
    return true;
}

static bool decode_map(struct rest *r, const struct param *params, struct value *map)
{
    struct value decoded = TREE_MAP;

    for (uint32_t i = 0; i < map->len; i++) {
        struct value_pair pair = map->pairs[i];

        for (const struct param *p = params; p->type != PARAM_END; p++)
            if (value_is_str(&pair.key, p->name) && !decode_value(r, p, &pair.value))
                return false;
        tree_put(r->arena, &decoded, pair.key.str, pair.value);
    }
    *map = decoded;
    return true;
}

/* Convert the REST-only notations in an API call's parameters: named flags, property keywords. */
static bool decode_keywords(struct rest *r, const struct method *m, struct value *params)
{
    struct value decoded = TREE_MAP, flags = tree_number(0);
    const char *conflict = describe_flag_conflict(r->arena, m->name, params);

    if (conflict != NULL)
        return REST_REFUSE(r, "%s", conflict);
    for (uint32_t i = 0; i < params->len; i++) {
        struct value_pair p = params->pairs[i];
        const struct named_flag *f = flag_find(m->name, p.key.str);

        if (value_is_str(&p.key, "properties") && p.value.type == VALUE_MAP &&
            !rest_decode_properties(r, m, params, &p.value))
            return false;
        if (f == NULL)
            tree_put(r->arena, &decoded, p.key.str, p.value);
        else if (value_get(params, "flags") != NULL)
            return REST_REFUSE(r, "give `%s` or `flags`, not both", f->name);
        else if (!parse_named_flag(f, &p.value, &flags.uint))
            return REST_REFUSE(r, "`%s` must be %s", f->name,
                               f->words != NULL ? join_keywords(r->arena, f, " or ")
                                                : "true or false");
    }
    if (flags.uint != 0)
        tree_put(r->arena, &decoded, "flags", flags);
    *params = decoded;
    return true;
}

bool rest_decode_params(struct rest *r, const struct method *m, struct value *params)
{
    return decode_keywords(r, m, params) && decode_map(r, m->params, params);
}
