/* Prints what the node says about the guards of disks. */
#include "clients/cli/output/disk_guard.h"

#include "clients/cli/output/output.h"
#include "clients/common/tree.h"

void disk_guard_print(struct arena *a, const struct value *guard, FILE *out)
{
    const struct value cases = tree_array_at(guard, "cases"), notes = tree_array_at(guard, "notes");

    for (uint32_t i = 0; i < cases.len; i++)
        fprintf(out, "%s %s\n",
                value_is_str(value_get(&cases.items[i], "mark"), "warning") ? "!" : " ",
                text_field(a, &cases.items[i], "text"));
    for (uint32_t i = 0; i < notes.len; i++)
        fprintf(out, "  %s\n", text_value(a, &notes.items[i]));
}

void disk_guards_print(struct arena *a, const struct value *object, const char *heading, FILE *out)
{
    const struct value *resources = value_get_array(object, "resources");
    const struct value guards = tree_array_at(object, "disk_guards");

    for (uint32_t i = 0; i < guards.len; i++, heading = "") {
        fputs(heading, out);
        disk_guard_print(a, &guards.items[i], out);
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
