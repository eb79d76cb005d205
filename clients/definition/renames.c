/* Recognises what was probably renamed in a definition. A plan never renames automatically: a wrong
 * guess would give one service the identity of another. */
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/definition/planner.h"
#include "clients/definition/toml.h"

/* Get a string that is equal for similar resources: their type, and the properties that say what
 * they run. Those are the required properties, or all if `exact` or if none is required. */
static const char *build_resource_signature(struct arena *a, const struct entry *r, bool exact)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    const char *copy;
    bool has_any = false;

    bytes_printf(&text, "%s", r->type_name);
    for (uint32_t i = 0; i < r->properties.len; i++) {
        const struct value_pair *pair = &r->properties.pairs[i];
        struct property_info info;

        entry_property_info(r, pair->key.str, &info);
        if (info.secret || (!exact && !info.required))
            continue;
        has_any = true;
        bytes_printf(&text, " %s=", pair->key.str);
        toml_write_value(&pair->value, &text);
    }
    copy = arena_strndup(a, (const char *)text.data, text.len);
    return has_any || exact ? copy : build_resource_signature(a, r, true);
}

/* Get a sorted map from signature to index, for the resources of `group` that the group `other`
 * lacks and that are not yet `paired`. */
static struct value list_rename_candidates(struct arena *a, const struct entry *group,
                                           const struct entry *other, const bool paired[],
                                           bool exact)
{
    struct value map = TREE_MAP;

    for (unsigned i = 0; i < group->resources.count; i++) {
        const struct entry *r = &group->resources.items[i];

        if (!paired[i] && entries_find(&other->resources, r->name) == NULL)
            tree_put(a, &map, build_resource_signature(a, r, exact), tree_number(i));
    }
    tree_sort(&map);
    return map;
}

static const char *format_rename_command(struct arena *a, const char *noun, const char *from,
                                         const char *to)
{
    return arena_printf(a, "holdfast %s rename %s", noun, shell_operands(from, to).text);
}

static void warn_of_rename(struct planner *p, const struct entry *from, const struct entry *to)
{
    struct arena *a = p->arena;
    const char *text = arena_printf(a,
                                    "resource %s: it looks like %s under a new name, but apply %s. "
                                    "To rename it, first run `%s`",
                                    to->name, from->name,
                                    p->deletes ? "deletes one resource and creates another"
                                               : "keeps both, so the service could run twice",
                                    format_rename_command(a, "resource", from->name, to->name));

    tree_append(a, &p->plan.warnings, tree_text(text));
}

void warn_of_probable_renames(struct planner *p, const struct entry *want, const struct entry *have)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool *is_source = arena_alloc(&a, have->resources.count + 1);
    bool *is_target = arena_alloc(&a, want->resources.count + 1);

    for (int pass = 0; pass < 2; pass++) {
        struct value gone = list_rename_candidates(&a, have, want, is_source, pass == 0);
        struct value added = list_rename_candidates(&a, want, have, is_target, pass == 0);

        for (uint32_t i = 0, k = 0; i < gone.len && k < added.len;) {
            int order = name_compare(gone.pairs[i].key.str, added.pairs[k].key.str);
            uint64_t from = gone.pairs[i].value.uint, to = added.pairs[k].value.uint;

            if (order == 0) {
                is_source[from] = is_target[to] = true;
                warn_of_rename(p, &have->resources.items[from], &want->resources.items[to]);
            }
            i += order <= 0;
            k += order >= 0;
        }
    }
}

/* Return whether the new group `want` looks like a rename of `group`: the definition drops `group`,
 * and gives `want` at least half of its resources. */
static bool is_group_rename(const struct planner *p, const struct entry *want, const char *group)
{
    const struct entry *kept = entries_find(p->groups, group);
    unsigned count = 0, taken = 0;

    for (uint32_t i = 0; i < p->groups_of_resources.len; i++) {
        const struct value_pair *r = &p->groups_of_resources.pairs[i];

        if (!name_equal(r->value.str, group))
            continue;
        count++;
        taken += entries_find(&want->resources, r->key.str) != NULL;
    }
    return (kept == NULL || kept->state == DESIRED_ABSENT) && 2 * taken >= count;
}

const char *advise_on_moved_resource(const struct planner *p, const struct entry *want,
                                     const char *resource, const char *group)
{
    struct arena *a = p->arena;
    const char *move = arena_printf(a, "holdfast resource move %s",
                                    shell_operand_with(resource, "--to", want->name).text);

    if (entries_find(&p->present.of[ENTRY_GROUP], want->name) != NULL)
        return arena_printf(a, "give the resource another name, or first run `%s`", move);
    if (is_group_rename(p, want, group))
        return arena_printf(a,
                            "if you have renamed the group in the file, first run `%s`; otherwise "
                            "give the resource another name",
                            format_rename_command(a, "group", group, want->name));
    return arena_printf(
        a, "give the resource another name, or first run `holdfast group create %s` and `%s`",
        shell_operand(want->name).text, move);
}
