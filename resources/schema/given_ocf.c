#include "resources/schema/given_ocf.h"

#include <stdlib.h>

#include "resources/schema/control.h"
#include "resources/schema/describe.h"

const char *given_parse_control_action(const char *item, uint32_t *ret_function)
{
    size_t digits = strspn(item, "0123456789");
    unsigned long function = strtoul(item, NULL, 10);

    if (digits == 0 || item[digits] != ':' || item[digits + 1] == '\0' ||
        function > control_code_function_number(UINT32_MAX))
        return NULL;
    *ret_function = (uint32_t)function;
    return item + digits + 1;
}

/* Return whether the action changes where or in which role the service runs. An action run by a
 * control code may be killed at any time, and the cluster would not know of such a change. */
static bool is_reserved_action(const char *action)
{
    static const char *const reserved[] = {"start",  "stop",       "promote",
                                           "demote", "migrate_to", "migrate_from"};

    for (unsigned i = 0; i < COUNT(reserved); i++)
        if (strcmp(action, reserved[i]) == 0)
            return true;
    return false;
}

const char *given_check_control_action(const char *item, struct arena *)
{
    uint32_t function;
    const char *action = given_parse_control_action(item, &function);

    if (action == NULL)
        return "expected FUNCTION:ACTION, as in 1:reload";
    return is_reserved_action(action) ? "only the cluster may run this action" : NULL;
}
