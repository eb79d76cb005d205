/* The property ControlActions: which action of the agent a control code runs. */
#ifndef HOLDFAST_RESOURCES_OCF_CONTROLS_H
#define HOLDFAST_RESOURCES_OCF_CONTROLS_H

#include "resources/driver/driver.h"

/* Get what is wrong with the property; NULL: nothing. The text lives as long as the call. */
const char *controls_fault(struct driver *d);
/* Get the action for a function number; NULL if it has none. Valid during the call. */
const char *controls_action(struct driver *d, uint32_t function);

#endif
