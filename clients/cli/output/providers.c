/* The providers of a group, in words. */
#include "clients/cli/output/output.h"
#include "clients/common/tree.h"

const char *text_providers(struct arena *a, const struct value *group)
{
    struct value providers = tree_array_at(group, "providers");
    const char *text = "";

    for (uint32_t i = 0; i < providers.len; i++) {
        const struct value *p = &providers.items[i];

        text = arena_printf(a, "%s%s%s (%s%s%s)", text, i > 0 ? ", " : "", text_field(a, p, "name"),
                            text_field(a, p, "kind"),
                            value_is_true(p, "implied") ? ", by a promotion" : "",
                            value_is_true(p, "met") ? "" : ", not online");
    }
    return text;
}
