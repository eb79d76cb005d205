#include "clients/definition/entry.h"

#include <stdlib.h>

#include "base/text.h"
#include "resources/schema/types.h"

const char *const entry_nouns[] = {[ENTRY_CLUSTER] = "cluster", [ENTRY_FENCE] = "fence",
                                   [ENTRY_NODE] = "node",       [ENTRY_NETWORK] = "network",
                                   [ENTRY_GROUP] = "group",     [ENTRY_RESOURCE] = "resource"};

const char *const desired_names[] = {
    [DESIRED_OFFLINE] = "offline", [DESIRED_ONLINE] = "online", [DESIRED_ABSENT] = "absent"};

const struct link_words link_words[] = {[LINK_ANY_NODE] = {"needs", "any-node"},
                                        [LINK_SAME_NODE] = {"needs-here", "same-node"},
                                        [LINK_START_ONLY] = {"starts-after", "start-only"}};

struct entry *entries_add(struct arena *a, struct entries *list, enum entry_kind kind,
                          const char *name)
{
    list->items = tree_grow_array(a, list->items, list->count, sizeof *list->items);
    list->items[list->count] = (struct entry){.kind = kind,
                                              .name = name,
                                              .properties = TREE_MAP,
                                              .defaults = TREE_MAP,
                                              .levels = TREE_MAP,
                                              .links = TREE_MAP,
                                              .needs = ""};
    return &list->items[list->count++];
}

static int entry_compare(const void *a, const void *b)
{
    return name_compare(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

void entries_sort(struct entries *list)
{
    if (list->count > 1)
        qsort(list->items, list->count, sizeof *list->items, entry_compare);
}

struct entry *entries_find(const struct entries *list, const char *name)
{
    if (list->count == 0)
        return NULL;
    return bsearch(&(struct entry){.name = name}, list->items, list->count, sizeof *list->items,
                   entry_compare);
}

bool entry_key_is_reserved(enum entry_kind kind, const char *key)
{
    static const char *const keys[ENTRY_RESOURCE + 1][6] = {
        [ENTRY_FENCE] = {"state", "parameters"},
        [ENTRY_NODE] = {"fence"},
        [ENTRY_NETWORK] = {"subnet"},
        [ENTRY_GROUP] = {"state", "preferred", "resource"},
        [ENTRY_RESOURCE] = {"type", "state", "needs", "possible", "parameters"},
    };

    for (const char *const *reserved = keys[kind]; *reserved != NULL; reserved++)
        if (strcmp(*reserved, key) == 0)
            return true;
    return false;
}

bool type_is_guest(const struct type *type)
{
    return type == type_find("vm");
}

/* The key `needs` lists groups, but may also be the capacity property Needs: "memory=4096". */
static bool value_is_capacity_list(const struct value *v)
{
    for (uint32_t i = 0; v->type == VALUE_ARRAY && i < v->len; i++)
        if (!value_is_capacity_list(&v->items[i]))
            return false;
    if (v->type != VALUE_STR)
        return v->type == VALUE_ARRAY && v->len > 0;
    const char *equals = strrchr(v->str, '=');
    return v->len == 0 || (equals != NULL && equals[strspn(equals, "= 0123456789,")] == '\0');
}

enum group_link parse_link_kind(const struct value_pair *p)
{
    enum group_link kind = 0;

    while (kind < LINK_KINDS && !value_is_str(&p->key, link_words[kind].key))
        kind++;
    return kind == LINK_ANY_NODE && value_is_capacity_list(&p->value) ? LINK_KINDS : kind;
}

struct value list_providers(struct arena *a, const struct entry *group, enum group_link kind)
{
    struct value names = TREE_ARRAY;

    for (uint32_t i = 0; i < group->links.len; i++)
        if (group->links.pairs[i].value.uint == kind)
            tree_append(a, &names, group->links.pairs[i].key);
    tree_sort(&names);
    return names.len > 0 ? names : TREE_NIL;
}

struct value parse_group_dependencies(struct arena *a, const struct value *group)
{
    struct value providers = tree_array_at(group, "providers"), links = TREE_MAP;

    for (uint32_t i = 0; i < providers.len; i++)
        for (enum group_link kind = 0; kind < LINK_KINDS; kind++)
            if (value_is_str(value_get(&providers.items[i], "declared"), link_words[kind].kind))
                tree_put(a, &links, value_text(&providers.items[i], "name"), tree_number(kind));
    return links;
}

void put_group_dependencies(struct arena *a, const struct entry *group, struct value *table)
{
    for (enum group_link kind = 0; kind < LINK_KINDS; kind++) {
        struct value names = list_providers(a, group, kind);

        if (names.len > 0)
            tree_put(a, table, link_words[kind].key, names);
    }
}

const struct type *entry_type_find(struct arena *a, const struct cluster_answers *answers,
                                   const char *name)
{
    const struct type *family = type_find(name);

    if (!type_is_member(name))
        return family;
    for (uint32_t i = 0; i < answers->types.len; i++) {
        const struct value_pair *answer = &answers->types.pairs[i];

        if (!name_equal(answer->key.str, name))
            continue;
        if (!name_equal(value_text(&answer->value, "name"), name))
            return family;
        struct type *member = (struct type *)parse_type_description(a, &answer->value);
        member->ending_ms_for = family->ending_ms_for;
        return member;
    }
    return NULL;
}

const char *entry_type_alias(const struct entry *r)
{
    return r->type != NULL && !type_is_member(r->type_name) ? r->type->alias : r->type_name;
}

static void add_agent_type_name(struct arena *a, struct value *names, const struct value *resource)
{
    const char *type = value_text(resource, "type");

    if (type_is_member(type) && !value_has_str(names, type))
        tree_append(a, names, tree_text(type));
}

struct value definition_list_agent_types(struct arena *a, const struct value *tree,
                                         const struct cluster_answers *answers)
{
    const struct value *groups = value_get_map(tree, "group");
    struct value names = TREE_ARRAY;

    for (uint32_t i = 0; groups != NULL && i < groups->len; i++) {
        const struct value *resources = value_get_map(&groups->pairs[i].value, "resource");

        for (uint32_t k = 0; resources != NULL && k < resources->len; k++)
            add_agent_type_name(a, &names, &resources->pairs[k].value);
    }
    VALUE_EACH (group, &answers->groups)
        VALUE_EACH (resource, value_get(group, "resources"))
            add_agent_type_name(a, &names, resource);
    return names;
}

bool reject_definition(struct definition_fault *fault, const char *key, const char *cause,
                       const char *remedy)
{
    *fault = (struct definition_fault){.key = key, .cause = cause, .remedy = remedy};
    return false;
}
