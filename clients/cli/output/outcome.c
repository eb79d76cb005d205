/* Finds resources that stayed online, stopped on their own or cannot be stopped, and puts that into
 * words, so that all commands print it alike. */
#include "base/format/shell_quote.h"
#include "clients/cli/output/output.h"

static bool is_for(const struct value *object, const char *state, const char *cause)
{
    return value_is_str(value_get(object, "state"), state) &&
           value_is_str(value_get(object, "cause"), cause);
}

const struct value *outcome_stayed(const struct value *object)
{
    const struct value *resources = value_get_array(object, "resources"), *found = NULL;

    if (resources == NULL)
        return is_for(object, "Online", "stayed-online") ? object : NULL;
    if (!value_is_str(value_get(object, "cause"), "stayed-online"))
        return NULL;
    for (uint32_t i = 0; i < resources->len; i++) {
        const struct value *r = &resources->items[i];

        if (is_for(r, "Online", "stayed-online") &&
            (found == NULL || value_number(r, "operation") > value_number(found, "operation")))
            found = r;
    }
    return found;
}

const char *text_stayed(struct arena *a, const struct value *resource)
{
    const char *text = text_field(a, resource, "text");

    return arena_printf(a, "resource %s could not be stopped, and is still running%s%s",
                        text_field(a, resource, "name"), text_is_known(text) ? ": " : "",
                        text_is_known(text) ? text : "");
}

bool outcome_has_ended(const struct value *resource)
{
    return is_for(resource, "Offline", "ended-itself");
}

const char *text_obstacle_remedy(struct arena *a, const char *resource, const char *node)
{
    return arena_printf(a,
                        "read `holdfast resource logs %s` and fix the cause on %s, which keeps "
                        "retrying the stop; as a last resort, reboot %s",
                        shell_operand(resource).text, node, node);
}

const char *text_notice(struct arena *a, const struct value *resource)
{
    const struct value *notice = value_get_map(resource, "notice");

    if (notice == NULL)
        return "";
    return arena_printf(a, "%s%s", value_is_true(notice, "warning") ? "warning: " : "",
                        text_field(a, notice, "text"));
}
