#include "resources/types/ocf/controls.h"

#include <stdlib.h>

#include "resources/control.h"
#include "resources/types/describe.h"

/* Split FUNCTION:ACTION. Returns the action, or NULL if `item` has another form. */
static const char *split(const char *item, uint32_t *ret_function)
{
    size_t digits = strspn(item, "0123456789");
    unsigned long function = strtoul(item, NULL, 10);

    if (digits == 0 || item[digits] != ':' || item[digits + 1] == '\0' ||
        function > control_function(UINT32_MAX))
        return NULL;
    *ret_function = (uint32_t)function;
    return item + digits + 1;
}

/* Return whether the action changes where or in which role the service runs. A control may be
 * killed at any instant, and the cluster would not know of such a change. */
static bool is_reserved(const char *action)
{
    static const char *const reserved[] = {"start",  "stop",       "promote",
                                           "demote", "migrate_to", "migrate_from"};

    for (unsigned i = 0; i < COUNT(reserved); i++)
        if (strcmp(action, reserved[i]) == 0)
            return true;
    return false;
}

const char *controls_fault(struct driver *d)
{
    for (const char **item = driver_strings(d, "ControlActions"); *item != NULL; item++) {
        uint32_t function;
        const char *action = split(*item, &function);

        if (action == NULL || is_reserved(action))
            return arena_printf(&d->call, "property ControlActions: \"%.100s\": %s", *item,
                                action == NULL ? "give FUNCTION:ACTION, as in 1:reload"
                                               : "only the cluster may run this action");
    }
    return NULL;
}

const char *controls_action(struct driver *d, uint32_t function)
{
    for (const char **item = driver_strings(d, "ControlActions"); *item != NULL; item++) {
        uint32_t found;
        const char *action = split(*item, &found);

        if (action != NULL && found == function)
            return action;
    }
    return NULL;
}
