#include "clients/web/rest/schema.h"

#include <assert.h>

#include "clients/common/tree.h"

static struct value split_words(struct arena *a, const char *text, const char *separator)
{
    struct value words = TREE_ARRAY;
    char *rest = arena_printf(a, "%s", text);

    for (const char *word; (word = strsep(&rest, separator)) != NULL;)
        tree_append(a, &words, tree_text(word));
    return words;
}

static struct value schema_new(struct arena *a, const char *type, bool nullable)
{
    return tree_map_of(a, "type",
                       nullable ? split_words(a, arena_printf(a, "%s null", type), " ")
                                : tree_text(type));
}

static const struct schema *schema_find(const char *name)
{
    const struct schema *s = schemas;

    while (s->name != NULL && strcmp(s->name, name) != 0)
        s++;
    assert(s->name != NULL);
    return s;
}

static struct value build_reference_schema(struct arena *a, const char *name, bool nullable)
{
    struct value schema = TREE_MAP, either = TREE_ARRAY;

    tree_put(a, &schema, "$ref",
             tree_text(arena_printf(a, "#/components/schemas/%s", schema_find(name)->name)));
    if (!nullable)
        return schema;
    tree_append(a, &either, schema);
    tree_append(a, &either, schema_new(a, "null", false));
    return tree_map_of(a, "anyOf", either);
}

static struct value build_container_schema(struct arena *a, const char *type, bool nullable)
{
    bool is_list = type[0] == '[';
    struct value schema = schema_new(a, is_list ? "array" : "object", nullable);

    tree_put(a, &schema, is_list ? "items" : "additionalProperties",
             schema_of_type(a, arena_strndup(a, type + 1, strlen(type) - 2)));
    return schema;
}

static struct value build_enum_schema(struct arena *a, const char *type, bool nullable)
{
    struct value schema = schema_new(a, "string", nullable), words = split_words(a, type, "|");

    if (nullable)
        tree_append(a, &words, TREE_NIL);
    tree_put(a, &schema, "enum", words);
    return schema;
}

struct value schema_of_type(struct arena *a, const char *type)
{
    static const struct {
        const char *name, *type, *key, *value;
    } plain[] = {{"int", "integer", "format", "int64"},
                 {"text", "string", NULL, NULL},
                 {"bool", "boolean", NULL, NULL},
                 {"bytes", "string", "contentEncoding", "base16"},
                 {"map", "object", NULL, NULL}};
    size_t len = strlen(type);
    bool nullable = type[len - 1] == '?';

    type = arena_strndup(a, type, len - nullable);
    if (strcmp(type, "any") == 0)
        return TREE_MAP;
    if (type[0] == '[' || type[0] == '{')
        return build_container_schema(a, type, nullable);
    if (strchr(type, '|') != NULL)
        return build_enum_schema(a, type, nullable);
    for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++) {
        if (strcmp(type, plain[i].name) != 0)
            continue;
        struct value schema = schema_new(a, plain[i].type, nullable);
        if (plain[i].key != NULL)
            tree_put(a, &schema, plain[i].key, tree_text(plain[i].value));
        /* Without additionalProperties, client generators assume that the object has no fields. */
        if (strcmp(type, "map") == 0)
            tree_put(a, &schema, "additionalProperties", tree_bool(true));
        return schema;
    }
    return build_reference_schema(a, type, nullable);
}

struct value schema_of_object(struct arena *a, const struct schema *s)
{
    struct value schema = schema_new(a, "object", false), properties = TREE_MAP,
                 required = TREE_ARRAY;

    for (const struct schema_field *f = s->fields; f->name != NULL; f++) {
        struct value property = schema_of_type(a, f->type);

        tree_put(a, &property, "description", tree_text(f->description));
        tree_put(a, &properties, f->name, property);
        if (!f->optional)
            tree_append(a, &required, tree_text(f->name));
    }
    tree_put(a, &schema, "description", tree_text(s->description));
    if (s->is_open)
        tree_put(a, &schema, "additionalProperties", tree_bool(true));
    tree_put(a, &schema, "properties", properties);
    if (required.len > 0)
        tree_put(a, &schema, "required", required);
    return schema;
}
