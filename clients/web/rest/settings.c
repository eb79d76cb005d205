/* The settings of groups and resources, as the body of a PUT and as an answer. The body has the
 * names of docs/api/calls.md. It becomes a table of a definition, so that the planner finds what
 * differs. */
#include "base/error.h"
#include "base/text.h"
#include "clients/definition/entry.h"
#include "clients/web/rest/request.h"

static const char *const group_fields[] = {"name",       "persistent", "preferred",
                                           "properties", "resources",  NULL};
static const char *const resource_fields[] = {"name",     "group",      "type",       "persistent",
                                              "possible", "expression", "properties", NULL};

/* A client may PUT a GET response back, with its read-only fields; such a body has `id`. */
static bool is_get_response(const struct value *body)
{
    return value_get(body, "id") != NULL;
}

static bool reject_unknown_fields(struct rest *r, const struct value *body,
                                  const char *const fields[])
{
    const char *all = "";

    if (body->type != VALUE_MAP)
        return REST_REFUSE(r, "each of `resources` must be an object");
    for (const char *const *f = fields; *f != NULL; f++)
        all = arena_printf(r->arena, "%s %s", all, *f);
    for (uint32_t i = 0; !is_get_response(body) && i < body->len; i++) {
        const char *const *f = fields;

        while (*f != NULL && !value_is_str(&body->pairs[i].key, *f))
            f++;
        if (*f == NULL)
            return REST_REFUSE(r, "`%.80s` is not a setting; the settings are:%s",
                               body->pairs[i].key.str, all);
    }
    return true;
}

/* Check that the body's `field`, if present, equals `name`. */
static bool check_name(struct rest *r, const struct value *body, const char *field,
                       const char *name)
{
    if (!param_is_given(body, field) || name_equal(value_text(body, field), name))
        return true;
    return REST_REFUSE(r, "`%s` in the body must be %s: a PUT cannot rename or move", field, name);
}

static void copy_field(struct rest *r, const struct value *body, const char *field,
                       struct value *table, const char *key)
{
    if (param_is_given(body, field))
        tree_put(r->arena, table, key, *value_get(body, field));
}

static bool copy_properties(struct rest *r, const struct value *body, enum entry_kind kind,
                            struct value *table)
{
    const struct value *map = value_get_map(body, "properties");

    if (map == NULL && param_is_given(body, "properties"))
        return REST_REFUSE(r, "`properties` must be an object");
    for (uint32_t i = 0; map != NULL && i < map->len; i++) {
        const struct value_pair *p = &map->pairs[i];

        if (kind == ENTRY_GROUP && (entry_key_is_reserved(kind, p->key.str) ||
                                    (p->value.len > 0 && parse_link_kind(p) != LINK_KINDS)))
            return REST_REFUSE(r, "a group has no property `%s`", p->key.str);
        if (p->value.type == VALUE_REAL)
            return REST_REFUSE(r,
                               "%.80s must be a string, or a number without a point or an exponent",
                               p->key.str);
        /* The cluster itself changes DefaultOwner. */
        if (p->value.type != VALUE_NIL && !(kind == ENTRY_GROUP && is_get_response(body) &&
                                            name_equal(p->key.str, "DefaultOwner")))
            tree_put(r->arena, table, p->key.str, p->value);
    }
    return true;
}

/* Copy the desired state from the request (`persistent`) to the definition `table` (`state`).
 * `inherited` is what to store for "inherited": "" for nothing; NULL to refuse it, for a group. */
static bool copy_desired_state(struct rest *r, const struct value *body, const char *inherited,
                               struct value *table)
{
    const char *word = value_text(body, "persistent");

    if (inherited != NULL && name_equal(word, "inherited"))
        word = inherited;
    else if (param_is_given(body, "persistent") && !name_equal(word, "Online") &&
             !name_equal(word, "Offline"))
        return REST_REFUSE(r, "`persistent` must be \"Online\" or \"Offline\"%s",
                           inherited != NULL ? ", or \"inherited\"" : "");
    if (word[0] != '\0')
        tree_put(r->arena, table, "state", tree_text(word));
    return true;
}

/* Return whether `body` is a GET response whose desired state still equals that of `have`. Sending
 * it back must start nothing, not even a resource that should be online but was never started. */
static bool body_keeps_desired_state(const struct value *body, const struct value *have)
{
    return is_get_response(body) && have != NULL &&
           name_equal(value_text(body, "persistent"), value_text(have, "persistent"));
}

static bool build_resource_table(struct rest *r, const struct value *body, const char *group,
                                 const struct value *have, struct value *ret)
{
    struct value parameters = TREE_MAP;

    *ret = TREE_MAP;
    if (!reject_unknown_fields(r, body, resource_fields) || !check_name(r, body, "group", group) ||
        !copy_properties(r, body, ENTRY_RESOURCE, &parameters))
        return false;
    if (!param_is_given(body, "type") && have == NULL)
        return REST_REFUSE(r, "a new resource needs `type`, such as \"process\"");
    copy_field(r, param_is_given(body, "type") ? body : have, "type", ret, "type");
    copy_field(r, body, "expression", ret, "needs");
    copy_field(r, body, "possible", ret, "possible");
    tree_put(r->arena, ret, "parameters", parameters);
    return true;
}

bool resource_table_from_request(struct rest *r, const char *name, const struct value *group,
                                 const struct value *have, struct value *ret)
{
    return check_name(r, r->body, "name", name) &&
           build_resource_table(r, r->body, value_text(group, "name"), have, ret) &&
           (body_keeps_desired_state(r->body, have) ||
            copy_desired_state(r, r->body, value_text(group, "persistent"), ret));
}

static const struct value *find_resource_in_group(const struct value *group, const char *name)
{
    return tree_find_named(value_get(group, "resources"), name);
}

static bool body_keeps_all_desired_states(const struct value *body, const struct value *have)
{
    struct value resources = tree_array_at(body, "resources");
    bool keeps = body_keeps_desired_state(body, have);

    for (uint32_t i = 0; keeps && i < resources.len; i++)
        keeps = body_keeps_desired_state(
            &resources.items[i],
            find_resource_in_group(have, value_text(&resources.items[i], "name")));
    return keeps;
}

bool group_table_from_request(struct rest *r, const char *name, const struct value *have,
                              struct value *ret)
{
    const struct value *body = r->body;
    struct value resources = tree_array_at(body, "resources"), tables = TREE_MAP;
    const char *inherited =
        value_text(param_is_given(body, "persistent") ? NULL : have, "persistent");
    bool keeps = body_keeps_all_desired_states(body, have);

    *ret = TREE_MAP;
    if (!reject_unknown_fields(r, body, group_fields) || !check_name(r, body, "name", name) ||
        !copy_properties(r, body, ENTRY_GROUP, ret) ||
        (!keeps && !copy_desired_state(r, body, NULL, ret)))
        return false;
    if (param_is_given(body, "resources") && value_get_array(body, "resources") == NULL)
        return REST_REFUSE(r, "`resources` must be a list");
    copy_field(r, body, "preferred", ret, "preferred");
    /* Keep the group's current dependencies: only their own REST endpoints change them. */
    put_group_dependencies(r->arena,
                           &(struct entry){.links = parse_group_dependencies(r->arena, have)}, ret);
    VALUE_EACH (item, &resources) {
        const char *resource = value_text(item, "name");
        struct value table;

        if (resource[0] == '\0')
            return REST_REFUSE(r, "each of `resources` must be an object with `name`");
        if (!build_resource_table(r, item, name, find_resource_in_group(have, resource), &table) ||
            (!keeps && !copy_desired_state(r, item, inherited, &table)))
            return false;
        tree_put(r->arena, &tables, resource, table);
    }
    tree_put(r->arena, ret, "resource", tables);
    return true;
}

/* ------------------------------------------------------- settings in responses */

/* Extract the settings from the daemon's reply `object`, keeping only those properties that the
 * object's exported definition `table` has. */
static struct value get_non_default_settings(struct arena *a, const struct value *object,
                                             const char *const fields[], const struct value *table)
{
    const struct value *all = value_get_map(object, "properties");
    const struct value *parameters = value_get_map(table, "parameters");
    enum entry_kind kind = fields == group_fields ? ENTRY_GROUP : ENTRY_RESOURCE;
    struct value settings = TREE_MAP, properties = TREE_MAP;

    for (const char *const *f = fields; *f != NULL; f++)
        if (strcmp(*f, "properties") != 0 && strcmp(*f, "resources") != 0)
            tree_put(a, &settings, *f, tree_find(object, *f));
    for (uint32_t i = 0; i < all->len; i++) {
        const char *name = all->pairs[i].key.str;
        const struct value *place = entry_key_is_reserved(kind, name) ? parameters : table;

        if (place != NULL && tree_find(place, name).type != VALUE_NIL)
            tree_put(a, &properties, name, all->pairs[i].value);
    }
    tree_put(a, &settings, "properties", properties);
    return settings;
}

static struct value get_resource_settings(struct arena *a, const struct value *resource,
                                          const struct value *group_table)
{
    struct value tables = tree_find(group_table, "resource");
    struct value table = tree_find(&tables, value_text(resource, "name"));

    return get_non_default_settings(a, resource, resource_fields, &table);
}

void rest_read_settings(struct rest *r)
{
    struct remote remote = rest_make_planner_client(r);
    const struct value *object =
        rest_add_index_header(r) ? rest_call(r, r->method->name, &r->params) : NULL;
    bool is_group = strcmp(r->method->name, "group.get") == 0;
    const char *group = value_text(object, is_group ? "name" : "group");
    struct value tree, settings, list = TREE_ARRAY;

    if (object == NULL || !remote_export_definition(&remote, &group, 1, &tree, NULL))
        return;
    struct value table = tree_find(value_get(&tree, "group"), group);
    if (is_group) {
        settings = get_non_default_settings(r->arena, object, group_fields, &table);
        VALUE_EACH (resource, value_get(object, "resources"))
            tree_append(r->arena, &list, get_resource_settings(r->arena, resource, &table));
        tree_put(r->arena, &settings, "resources", list);
    } else {
        settings = get_resource_settings(r->arena, object, &table);
    }
    rest_add_object_etag(r, object);
    http_answer_json(r->x, 200, &settings);
}
