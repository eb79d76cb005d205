/* Describes resources that stopped on their own or cannot be stopped, alike for all commands. */
#include "base/format/shell_quote.h"
#include "clients/cli/output/output.h"

bool resource_stopped_itself(const struct value *resource)
{
    return value_is_str(value_get(resource, "state"), "Offline") &&
           value_is_str(value_get(resource, "cause"), "ended-itself");
}

const char *format_failed_stop_remedy(struct arena *a, const char *resource, const char *node)
{
    return arena_printf(a,
                        "read `holdfast resource logs %s` and fix the cause on %s, which keeps "
                        "retrying the stop; as a last resort, reboot %s",
                        shell_operand(resource).text, node, node);
}

const char *format_resource_notice(struct arena *a, const struct value *resource)
{
    const struct value *notice = value_get_map(resource, "notice");

    if (notice == NULL)
        return "";
    return arena_printf(a, "%s%s", value_is_true(notice, "warning") ? "warning: " : "",
                        text_field(a, notice, "text"));
}
