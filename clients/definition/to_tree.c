/* Exports a cluster's objects as a definition. */
#include "clients/definition/entry.h"

static void put_unless_empty(struct arena *a, struct value *table, const char *key, struct value v)
{
    if (v.len > 0)
        tree_put(a, table, key, v);
}

static void put_properties(struct arena *a, struct value *table, const struct entry *e)
{
    struct value parameters = TREE_MAP;

    for (uint32_t i = 0; i < e->properties.len; i++) {
        const char *name = e->properties.pairs[i].key.str;

        if (e->kind == ENTRY_GROUP && strcmp(name, "Copies") == 0)
            name = "copies";
        tree_put(a, entry_key_is_reserved(e->kind, name) ? &parameters : table, name,
                 entry_format_property(a, e, name, e->properties.pairs[i].value));
    }
    if (e->has_budget)
        tree_put(a, table, BUDGET_PROPERTY,
                 entry_format_property(a, e, BUDGET_PROPERTY, tree_number(e->budget_ms)));
    put_unless_empty(a, table, "parameters", parameters);
}

static struct value export_resource_table(struct arena *a, const struct entry *group,
                                          const struct entry *r)
{
    struct value table = TREE_MAP;

    tree_put(a, &table, "type", tree_text(entry_type_alias(r)));
    if (r->state != group->state)
        tree_put(a, &table, "state", tree_text(desired_names[r->state]));
    put_unless_empty(a, &table, "needs", tree_text(r->needs));
    if (r->owners.type != VALUE_NIL)
        tree_put(a, &table, "possible", r->owners);
    put_properties(a, &table, r);
    put_unless_empty(a, &table, GUEST_KEY, tree_text(r->definition));
    return table;
}

static struct value export_object_table(struct arena *a, const struct entry *e)
{
    struct value table = TREE_MAP, resources = TREE_MAP;

    put_unless_empty(a, &table, "subnet", tree_text(e->subnet));
    put_unless_empty(a, &table, "state", tree_text(desired_names[e->state]));
    put_unless_empty(a, &table, "preferred", e->owners);
    put_group_dependencies(a, e, &table);
    put_properties(a, &table, e);
    put_unless_empty(a, &table, "fence", e->levels);
    for (unsigned i = 0; i < e->resources.count; i++) {
        const struct entry *r = &e->resources.items[i];

        tree_put(a, &resources, r->name, export_resource_table(a, e, r));
    }
    put_unless_empty(a, &table, "resource", resources);
    return table;
}

/* Networks are discovered from the nodes' interfaces, so an unmodified one is not exported. */
static bool network_has_only_defaults(const struct entry *e)
{
    return e->kind == ENTRY_NETWORK && e->properties.len == 0 && strcmp(e->name, e->subnet) == 0;
}

/* Export resources stopped by `cluster stop` as online, or a later apply would stop them again. */
static void treat_cluster_stopped_as_online(struct entry *group)
{
    unsigned awaiting = 0;

    for (unsigned i = 0; i < group->resources.count; i++) {
        struct entry *r = &group->resources.items[i];

        awaiting += r->awaits_cluster_start;
        r->state = r->awaits_cluster_start ? DESIRED_ONLINE : r->state;
    }
    if (awaiting > 0 && awaiting == group->resources.count)
        group->state = DESIRED_ONLINE;
}

struct value definition_export(struct arena *a, const struct cluster_answers *answers)
{
    struct definition d = definition_from_cluster(a, answers);
    struct value tree = TREE_MAP;

    for (unsigned i = 0; i < d.of[ENTRY_GROUP].count; i++)
        treat_cluster_stopped_as_online(&d.of[ENTRY_GROUP].items[i]);
    if (d.of[ENTRY_CLUSTER].count > 0)
        tree_put(a, &tree, "cluster", export_object_table(a, &d.of[ENTRY_CLUSTER].items[0]));
    for (enum entry_kind kind = ENTRY_FENCE; kind <= ENTRY_GROUP; kind++) {
        struct value tables = TREE_MAP;

        for (unsigned i = 0; i < d.of[kind].count; i++) {
            const struct entry *e = &d.of[kind].items[i];

            if (!network_has_only_defaults(e))
                tree_put(a, &tables, e->name, export_object_table(a, e));
        }
        put_unless_empty(a, &tree, entry_nouns[kind], tables);
    }
    return tree;
}
