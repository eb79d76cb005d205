#include "resources/types/ocf/controls.h"

#include "resources/types/ocf/given.h"

const char *controls_fault(struct driver *d)
{
    return type_values_fault(d->type, d->properties, &d->call);
}

const char *controls_action(struct driver *d, uint32_t function)
{
    for (const char **item = driver_strings(d, "ControlActions"); *item != NULL; item++) {
        uint32_t found;
        const char *action = given_control_action(*item, &found);

        if (action != NULL && found == function)
            return action;
    }
    return NULL;
}
