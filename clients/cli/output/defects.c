#include "clients/cli/output/defects.h"

#include <inttypes.h>

const struct value *defect_next_beyond_text(const struct value *item, const struct value *after)
{
    const struct value *defect = after;

    do
        defect = value_next_item(value_get(item, "defects"), defect);
    while (defect != NULL && value_is_true(defect, "in_text"));
    return defect;
}

static bool has_same_text(const struct value *one, const struct value *other, const char *key)
{
    return strcmp(value_text(one, key), value_text(other, key)) == 0;
}

bool defects_are_equal(const struct value *item, const struct value *other)
{
    const struct value *first = value_array_or_empty(item, "defects"),
                       *second = value_array_or_empty(other, "defects");
    bool are_equal =
        first->len > 0 && first->len == second->len &&
        value_number(item, "defects_omitted") == value_number(other, "defects_omitted") &&
        has_same_text(item, other, "kind");

    for (uint32_t i = 0; are_equal && i < first->len; i++)
        are_equal = has_same_text(&first->items[i], &second->items[i], "resource") &&
                    has_same_text(&first->items[i], &second->items[i], "text") &&
                    has_same_text(&first->items[i], &second->items[i], "remedy");
    return are_equal;
}

/* A warning is meant to be fixed, so only a notice without a remedy offers to accept the defect. */
const char *defect_format(const struct value *item, const struct value *defect,
                          const char *more_nodes, struct arena *a)
{
    const char *accept = value_text(defect, "accept"), *remedy = value_text(defect, "remedy");

    if (remedy[0] == '\0' && accept[0] != '\0' &&
        value_is_str(value_get(item, "severity"), "notice"))
        remedy = arena_printf(a, "`%s`", accept);
    return arena_printf(a, "%s/%s on %s%s: %s%s%s", value_text(defect, "group"),
                        value_text(defect, "resource"), value_text(defect, "node"), more_nodes,
                        value_text(defect, "text"), remedy[0] != '\0' ? ": " : "", remedy);
}

const char *defects_format_omitted(const struct value *item, struct arena *a)
{
    return arena_printf(a, "and %" PRIu64 " more, which `holdfast cluster validate` lists",
                        value_number(item, "defects_omitted"));
}
