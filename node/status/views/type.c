/* Resource types, and which nodes have them, as the API shows them. */
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "node/services/type_names.h"
#include "node/status/views/parts.h"
#include "resources/schema/types.h"

/* Write the unit of a numeric property, and the keywords that stand for some of its values. */
static void write_property_unit(const struct measure *m, struct sink *s)
{
    sink_kv_str(s, "unit", m->unit != UNIT_NONE ? measure_unit_name(m->unit) : NULL);
    sink_kv_map_begin(s, "words");
    for (const struct measure_word *w = m->words; w != NULL && w->word != NULL; w++)
        sink_kv_uint(s, w->word, w->number);
    sink_end(s);
}

static void write_common_property_metadata(const struct common_property *p, struct sink *s)
{
    static const char *const kinds[] = {
        [PROPERTY_SZ] = "SZ", [PROPERTY_DWORD] = "DWORD", [PROPERTY_MULTI_SZ] = "MULTI_SZ"};
    const struct common_meaning *m = common_meaning(OBJECT_RESOURCE, p->name);
    char preset[16] = "";

    if (p->type == PROPERTY_DWORD)
        snprintf(preset, sizeof preset, "%u", p->preset);
    sink_map_begin(s);
    sink_kv_str(s, "name", p->name);
    sink_kv_str(s, "type", kinds[p->type]);
    sink_kv_str(s, "default", preset);
    sink_kv_bool(s, "required", false);
    sink_kv_str(s, "description", m->text);
    write_property_unit(&m->measure, s);
    sink_end(s);
}

static void write_type_property_metadata(const struct type_property *p, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "name", p->name);
    sink_kv_str(s, "type", type_property_kind_name(p->kind));
    sink_kv_str(s, "default", p->default_text);
    sink_kv_bool(s, "required", p->required);
    sink_kv_str(s, "description", p->description);
    write_property_unit(&p->measure, s);
    sink_kv_bool(s, "secret", p->secret);
    sink_kv_bool(s, "assignments", p->assignments);
    sink_kv_uint(s, "min", p->min);
    sink_kv_uint(s, "max", p->max);
    sink_end(s);
}

/* Write the nodes that have reported having the resource type or, if `has` is false, lacking it. */
static void write_nodes_with_or_without_type(const struct view *v, const char *key,
                                             const char *type, bool has, struct sink *s)
{
    uint32_t ids[NODES_MAX];
    unsigned count = 0;
    const struct type_set *last = NULL;
    bool last_has = false;

    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;) {
        if (n->types == NULL || n->witness)
            continue;
        if (n->types != last)
            last_has = node_has_type(n, type);
        last = n->types;
        if (last_has == has)
            ids[count++] = n->id;
    }
    view_node_names(v, key, ids, count, s);
}

void view_nodes_without_type(const struct view *v, const char *key, const char *type,
                             struct sink *s)
{
    write_nodes_with_or_without_type(v, key, type, false, s);
}

static void write_basic_type_fields(const struct view *v, const char *name, const char *alias,
                                    const char *description, struct sink *s)
{
    sink_kv_str(s, "name", name);
    sink_kv_str(s, "alias", alias);
    sink_kv_str(s, "description", description);
    sink_kv_str(s, "member_of", type_is_member(name) ? type_find(name)->name : NULL);
    write_nodes_with_or_without_type(v, "nodes", name, true, s);
    write_nodes_with_or_without_type(v, "missing_on", name, false, s);
}

static void write_stop_instruction_metadata(const struct type *t, struct sink *s)
{
    if (!type_takes_instruction(t)) {
        sink_kv_str(s, "instruction", NULL);
        return;
    }
    sink_kv_map_begin(s, "instruction");
    sink_kv_uint(s, "max", t->instruction_max);
    sink_kv_bool(s, "text", t->instruction_is_text);
    write_property_unit(&t->instruction, s);
    sink_end(s);
}

void view_type(const struct view *v, const struct type *t, struct sink *s)
{
    const struct common_property *common;

    sink_map_begin(s);
    write_basic_type_fields(v, t->name, t->alias, t->description, s);
    sink_kv_array_begin(s, "common");
    for (unsigned i = 0; (common = common_property(OBJECT_RESOURCE, i)) != NULL; i++)
        sink_str(s, common->name);
    sink_end(s);
    sink_kv_array_begin(s, "common_properties");
    for (unsigned i = 0; (common = common_property(OBJECT_RESOURCE, i)) != NULL; i++)
        write_common_property_metadata(common, s);
    sink_end(s);
    sink_kv_array(s, "properties", t->property_count);
    for (unsigned i = 0; i < t->property_count; i++)
        write_type_property_metadata(&t->properties[i], s);
    sink_kv_str(s, "family", t->family);
    sink_kv_str(s, "shorthand", t->shorthand);
    sink_kv_str(s, "shorthand_property", t->shorthand_property);
    sink_kv_uint(s, "looks_alive_ms", t->looks_alive_ms);
    sink_kv_uint(s, "is_alive_ms", t->is_alive_ms);
    sink_kv_uint(s, "ending_ms", type_ending_ms(t, NULL));
    write_stop_instruction_metadata(t, s);
    sink_end(s);
}

/* List the resource types that any node has or that have stored metadata: sorted, each once. Leave
 * out the types of the node `without`, which may be NULL. */
static struct name_list list_all_type_names(const struct cluster *c, const struct node *without,
                                            struct arena *a)
{
    const struct type_set *sets[NODES_MAX], *own = without != NULL ? without->types : NULL;
    unsigned set_count = cluster_type_sets(c, sets), count = 0, kept = 0;
    size_t most = TYPE_DESCRIPTIONS_MAX;
    const char **names;

    for (unsigned i = 0; i < set_count; i++)
        most += sets[i]->count;
    names = arena_alloc(a, most * sizeof *names);
    for (unsigned i = 0; i < set_count; i++)
        for (unsigned k = 0; sets[i] != own && k < sets[i]->count; k++)
            if (without == NULL || !node_has_type(without, sets[i]->names[k]))
                names[count++] = sets[i]->names[k];
    for (const char *t = NULL; (t = cluster_next_described_type(c, t)) != NULL;)
        if (without == NULL || !node_has_type(without, t))
            names[count++] = t;
    qsort(names, count, sizeof *names, compare_strings);
    for (unsigned i = 0; i < count; i++)
        if (kept == 0 || strcmp(names[kept - 1], names[i]) != 0)
            names[kept++] = names[i];
    return (struct name_list){names, kept};
}

/* A listed agent (ocf:...) gets empty property lists: clients expect them of every type. */
static void write_agent_type_summary(const struct view *v, const char *name, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct type *t = load_agent_type_from_state(v->cluster, name, &a);

    sink_map_begin(s);
    write_basic_type_fields(v, name, name, t != NULL ? t->description : "", s);
    sink_kv_bool(s, "in_use", t != NULL);
    sink_kv_array(s, "common", 0);
    sink_kv_array(s, "common_properties", 0);
    sink_kv_array(s, "properties", 0);
    sink_end(s);
}

void view_types(const struct view *v, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct name_list names = list_all_type_names(v->cluster, NULL, &a);

    sink_array_begin(s);
    for (unsigned i = 0; i < type_count(); i++)
        view_type(v, type_at(i), s);
    for (unsigned i = 0; i < names.count; i++)
        if (type_is_member(names.items[i]))
            write_agent_type_summary(v, names.items[i], s);
    sink_end(s);
}

void view_node_types(const struct view *v, const struct node *n, struct sink *s)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct name_list missing = {0};

    sink_str(s, "types");
    if (n->types == NULL) {
        sink_nil(s);
    } else {
        sink_uint(s, n->types->count);
        missing = list_all_type_names(v->cluster, n, &a);
    }
    sink_kv_array(s, "types_missing", missing.count);
    for (unsigned i = 0; i < missing.count; i++)
        sink_str(s, missing.items[i]);
}
