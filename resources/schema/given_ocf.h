/* The values of the properties ControlActions and Role. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_GIVEN_OCF_H
#define HOLDFAST_RESOURCES_SCHEMA_GIVEN_OCF_H

#include "base/value.h"

/* Split FUNCTION:ACTION. Returns the action, or NULL if `item` has another form. */
const char *given_parse_control_action(const char *item, uint32_t *ret_function);
const char *given_check_control_action(const char *item, struct arena *a);

/* The values of the property Role of OCF agents. They are stored: never renumber them. */
enum role { ROLE_NONE, ROLE_PROMOTED, ROLE_UNPROMOTED };

#endif
