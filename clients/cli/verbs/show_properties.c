/* Prints the properties of an object, each with its value, its origin and its description. */
#include <string.h>

#include "base/text.h"
#include "clients/cli/call/properties.h"
#include "clients/cli/output/output.h"
#include "resources/schema/types.h"

enum { VALUE_WIDTH = 28 }; /* Wide enough for all values except command lines. */

static struct property_shown *find_property(struct property_shown *list, unsigned count,
                                            const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (name_equal(list[i].pair->key.str, name))
            return &list[i];
    return NULL;
}

/* Format a list value with commas between the items, as the `set` commands take it. */
static const char *format_list_value(struct arena *a, const struct value *v)
{
    const char *text = "-";

    for (uint32_t i = 0; i < v->len; i++)
        text = i == 0 ? text_value(a, &v->items[i])
                      : arena_printf(a, "%s,%s", text, text_value(a, &v->items[i]));
    return text;
}

static bool is_default_value(const struct property_info *info, const struct value *v)
{
    if (info->kind == SETTING_DWORD)
        return v->type == VALUE_UINT && v->uint == info->preset;
    return (v->type == VALUE_STR || v->type == VALUE_ARRAY) && v->len == 0;
}

static void describe_property(struct arena *a, const struct property_info *info,
                              struct property_shown *p)
{
    const struct value *v = &p->pair->value;

    p->description = info->description;
    p->origin = p->missing || (!info->own && is_default_value(info, v)) ? "default" : "set";
    if (p->missing && info->required)
        p->origin = "needed";
    if (info->kind == SETTING_DWORD && v->type == VALUE_UINT && v->uint <= UINT32_MAX)
        p->value = measure_format_value(a, &info->measure, (int64_t)v->uint);
    else if (info->kind == SETTING_DWORD && v->type == VALUE_INT && v->integer >= INT32_MIN)
        p->value = measure_format_value(a, &info->measure, v->integer);
    else if (info->kind == SETTING_MULTI_SZ && v->type == VALUE_ARRAY && !info->assignments)
        p->value = format_list_value(a, v);
}

static const struct value_pair *make_default_property_pair(struct arena *a,
                                                           const struct property_info *info)
{
    struct value_pair *pair = arena_alloc(a, sizeof *pair);

    pair->key = tree_text(info->name);
    if (info->kind == SETTING_DWORD)
        pair->value = tree_uint(info->preset);
    else if (info->kind == SETTING_MULTI_SZ)
        pair->value = TREE_ARRAY;
    else
        pair->value = tree_text(info->preset_text);
    return pair;
}

static void add_property(struct arena *a, struct property_shown *list, unsigned *count,
                         const struct value_pair *pair)
{
    list[(*count)++] = (struct property_shown){
        .pair = pair, .value = text_value(a, &pair->value), .origin = "", .description = ""};
}

static void add_fields_as_properties(struct arena *a, const struct value *object,
                                     const struct property_field *fields,
                                     struct property_shown *list, unsigned *count)
{
    for (; fields != NULL && fields->name != NULL; fields++) {
        for (uint32_t i = 0; object->type == VALUE_MAP && i < object->len; i++) {
            if (!value_is_str(&object->pairs[i].key, fields->name) ||
                find_property(list, *count, fields->name) != NULL)
                continue;
            add_property(a, list, count, &object->pairs[i]);
            list[*count - 1].description = fields->description;
        }
    }
}

/* Add the properties of the object's type that were never set. */
static void add_unset_properties(struct arena *a, const char *noun, const struct type *type,
                                 const struct value *own_defaults, struct property_shown *list,
                                 unsigned *count)
{
    struct property_info info;

    for (unsigned i = 0; get_property_by_index(noun, type, i, &info) && info.own; i++) {
        if (find_property(list, *count, info.name) != NULL)
            continue;
        value_get_u32(own_defaults, info.name, &info.preset);
        add_property(a, list, count, make_default_property_pair(a, &info));
        list[*count - 1].missing = true;
        describe_property(a, &info, &list[*count - 1]);
    }
}

static bool property_change_is_pending(const struct value *object, const char *name)
{
    const struct value *pending = value_get_map(object, "pending_properties");

    for (uint32_t i = 0; pending != NULL && i < pending->len; i++)
        if (pending->pairs[i].key.type == VALUE_STR && name_equal(pending->pairs[i].key.str, name))
            return true;
    return false;
}

unsigned properties_collect(struct cli *cli, const char *noun, const struct value *object,
                            const struct property_field *fields, struct property_shown **ret)
{
    const struct value *properties = value_get_map(object, "properties");
    const struct type *type = type_of_resource(cli, object);
    struct arena *a = &cli->arena;
    struct property_info info;
    unsigned count = 0, most = properties != NULL ? properties->len : 0;

    for (unsigned i = 0; fields != NULL && fields[i].name != NULL; i++)
        most++;
    for (unsigned i = 0; get_property_by_index(noun, type, i, &info) && info.own; i++)
        most++;
    *ret = arena_alloc(a, (most + 1) * sizeof **ret);
    for (uint32_t i = 0; properties != NULL && i < properties->len; i++) {
        const struct value *key = &properties->pairs[i].key;

        if (key->type != VALUE_STR)
            continue;
        add_property(a, *ret, &count, &properties->pairs[i]);
        if (property_find(noun, type, key->str, &info))
            describe_property(a, &info, &(*ret)[count - 1]);
    }
    add_fields_as_properties(a, object, fields, *ret, &count);
    add_unset_properties(a, noun, type, value_get_map(object, "default_properties"), *ret, &count);
    for (unsigned i = 0; i < count; i++)
        if (property_change_is_pending(object, (*ret)[i].pair->key.str))
            (*ret)[i].origin = "pending";
    return count;
}

/* Get a property's value if it has several lines, like a script in CommandLine; else NULL. */
static const char *get_multiline_value(const struct property_shown *p)
{
    const struct value *v = &p->pair->value;
    const char *end = v->type == VALUE_STR ? strchr(v->str, '\n') : NULL;

    return end != NULL && end[1] != '\0' ? v->str : NULL;
}

static void print_multiline_property(const struct cli *cli, struct arena *a, const char *indent,
                                     const struct property_shown *p)
{
    const char *text = get_multiline_value(p);

    text += strspn(text, "\n");
    fprintf(cli->io->out, "%s%s:\n", indent, text_value(a, &p->pair->key));
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        fprintf(cli->io->out, "%s  | %s\n", indent, sanitize_for_terminal(a, text, len));
    }
}

bool properties_print_pending(struct cli *cli, struct arena *a, const char *indent,
                              const struct value *resource)
{
    const struct value *pending = value_get_map(resource, "pending_properties");
    const struct type *type;

    if (pending == NULL || pending->len == 0)
        return false;
    type = type_of_resource(cli, resource);
    fprintf(cli->io->out,
            "%schanges are pending until the next start; the resource now runs with:\n", indent);
    for (uint32_t i = 0; i < pending->len; i++) {
        struct property_shown p = {.pair = &pending->pairs[i]};
        struct property_info info;
        const char *name = text_value(a, &p.pair->key);

        p.value = text_value(a, &p.pair->value);
        if (p.pair->value.type == VALUE_NIL)
            p.value = "(not set)";
        else if (property_find("resource", type, name, &info))
            describe_property(a, &info, &p);
        if (get_multiline_value(&p) != NULL)
            print_multiline_property(cli, a, arena_printf(a, "%s  ", indent), &p);
        else
            fprintf(cli->io->out, "%s  %s  %s\n", indent, name, p.value);
    }
    return true;
}

void properties_print(const struct cli *cli, struct arena *a, const char *indent,
                      const struct property_shown *list, unsigned count)
{
    static const struct column columns[] = {
        {.title = NULL}, {.most = VALUE_WIDTH}, {.optional = true}, {.optional = true}};
    struct table t;

    table_init(&t, a, columns, 4);
    t.indent = indent;
    for (unsigned i = 0; i < count; i++) {
        table_add(&t, text_value(a, &list[i].pair->key));
        table_add(&t, get_multiline_value(&list[i]) != NULL ? "(below)" : list[i].value);
        table_add(&t, list[i].origin);
        table_add(&t, list[i].description);
    }
    table_print(&t, cli);
    for (unsigned i = 0; i < count; i++)
        if (get_multiline_value(&list[i]) != NULL)
            print_multiline_property(cli, a, indent, &list[i]);
}
