/* Lists the resources that a plan starts and stops, from the events of its dry run. */
#include <string.h>

#include "base/array.h"
#include "clients/definition/calls.h"

/* Get "start" or "stop"; NULL if the event begins neither. */
static const char *classify_start_or_stop(const struct value *event)
{
    const char *from = value_text(event, "from"), *to = value_text(event, "to");

    if (!value_is_str(value_get(event, "object"), "resource") || strcmp(from, to) == 0)
        return NULL;
    if (strcmp(to, "OnlinePending") == 0)
        return "start";
    return strcmp(from, "Online") == 0 || strcmp(to, "OfflinePending") == 0 ? "stop" : NULL;
}

/* Get a sorted map of the groups whose predicted change would happen even without the plan. */
static struct value find_groups_changing_without_plan(struct arena *a, const struct value *answer)
{
    struct value groups = tree_array_at(answer, "groups"), map = TREE_MAP;

    for (uint32_t i = 0; i < groups.len; i++)
        if (value_is_true(&groups.items[i], "anyway"))
            tree_put(a, &map, value_text(&groups.items[i], "name"), tree_bool(true));
    tree_sort(&map);
    return map;
}

void record_predicted_transitions(struct arena *a, struct planned *p, const struct value *answer)
{
    static const char *const fields[] = {"name", "group"};
    struct value anyway = find_groups_changing_without_plan(a, answer);

    p->lacks_transitions |= value_number(answer, "dropped") > 0;
    VALUE_EACH (e, value_get(answer, "changes")) {
        const char *action = classify_start_or_stop(e);

        if (action == NULL || tree_find_sorted(&anyway, value_text(e, "group")).type != VALUE_NIL)
            continue;
        struct value item = tree_map_of(a, "action", tree_text(action));
        struct value effect = tree_find_sorted(&p->effects, value_text(e, "group"));
        bool is_guess = strcmp(action, "start") == 0 && value_get(&effect, "scores_of") != NULL;

        for (size_t k = 0; k < COUNT(fields); k++)
            tree_put(a, &item, fields[k], tree_text(arena_strdup(a, value_text(e, fields[k]))));
        tree_put(a, &item, "node",
                 tree_text(is_guess ? "" : arena_strdup(a, value_text(e, "node"))));
        tree_append(a, &p->transitions, item);
    }
}

static const char *transition_key(struct arena *a, const struct value *item)
{
    return arena_printf(a, "%s\n%s\n%s", value_text(item, "action"), value_text(item, "name"),
                        value_text(item, "node"));
}

/* Duplicates arise because a failed start is retried, and because each part of a split dry run
 * repeats the steps that concern no group. */
void deduplicate_transitions(struct arena *a, struct planned *p)
{
    struct value all = p->transitions, positions = TREE_MAP;
    [[gnu::cleanup(arena_release)]] struct arena scratch = {0};
    bool *is_listed = arena_alloc(&scratch, all.len + (size_t)1);

    for (uint32_t i = 0; i < all.len; i++)
        tree_put(&scratch, &positions, transition_key(&scratch, &all.items[i]), tree_number(i));
    tree_sort(&positions);
    p->transitions = TREE_ARRAY;
    for (uint32_t i = 0; i < all.len; i++) {
        /* All duplicates of a transition map to the same position. */
        uint64_t position =
            tree_find_sorted(&positions, transition_key(&scratch, &all.items[i])).uint;

        if (!is_listed[position])
            tree_append(a, &p->transitions, all.items[i]);
        is_listed[position] = true;
    }
    if (p->lacks_transitions)
        tree_append(a, &p->warnings,
                    tree_text("the plan's list is incomplete: more resources start or stop than a "
                              "dry run can list"));
}
