/* Decides how much of a property's value a report shows. Any program has its own way to take a
 * password, so only what is known to be harmless is shown. Pure. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_PROPERTIES_H
#define HOLDFAST_NODE_CALLS_REPORT_PROPERTIES_H

#include <stddef.h>

/* Get how many leading bytes of a property's `value` a bug report may show: all of a harmless
 * property, the program of a command, the name of a variable, and nothing of any other. `name` may
 * also be a key of a definition file. */
size_t get_safe_property_prefix_length(const char *name, const char *value);

#endif
