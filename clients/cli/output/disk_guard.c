#include "clients/cli/output/disk_guard.h"

#include "clients/cli/output/output.h"

void disk_guard_print(struct arena *a, const struct value *guard, FILE *out)
{
    VALUE_EACH (entry, value_get(guard, "cases"))
        fprintf(out, "%s %s\n", field_equals(entry, "mark", "warning") ? "!" : " ",
                text_field(a, entry, "text"));
    VALUE_EACH (note, value_get(guard, "notes"))
        fprintf(out, "  %s\n", text_value(a, note));
}

void disk_guards_print(struct arena *a, const struct value *object, const char *heading, FILE *out)
{
    const struct value *resources = value_get_array(object, "resources");

    VALUE_EACH (guard, value_get(object, "disk_guards")) {
        fputs(heading, out);
        heading = "";
        disk_guard_print(a, guard, out);
    }
    for (uint32_t i = 0; i < (resources != NULL ? resources->len : 1); i++) {
        const struct value *guard =
            value_get_map(resources != NULL ? &resources->items[i] : object, "disk_guard");

        if (tree_array_at(guard, "cases").len == 0)
            continue;
        fputs(heading, out);
        heading = "";
        disk_guard_print(a, guard, out);
    }
}
