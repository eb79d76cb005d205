/* Describes the groups that a group depends on. */
#include "clients/cli/output/output.h"

const char *format_group_dependencies(struct arena *a, const struct value *group)
{
    const char *text = "";

    VALUE_EACH (p, value_get(group, "providers"))
        text = arena_printf(a, "%s%s%s (%s%s%s)", text, text[0] != '\0' ? ", " : "",
                            text_field(a, p, "name"), text_field(a, p, "kind"),
                            value_is_true(p, "implied") ? ", implied by a promotion" : "",
                            value_is_true(p, "met") ? "" : ", not online");
    return text;
}
