/* Runs the programs that know about units, containers, guests and disks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HELPER_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HELPER_H

#include "base/value.h"

/* Run a program, and get its output in the arena. `ret_status` gets its exit status as a shell
 * reports it. */
const char *helper_run(const char *const *argv, struct arena *a, int *ret_status);
/* Get the value of the first line KEY=VALUE in `output`; "" if there is none. */
const char *helper_field(const char *output, const char *key, struct arena *a);
/* Let the driver of `type` describe the object `name`: STANDBY_TASK_DESCRIBE. `property` is the one
 * that takes the name, or NULL. Returns NULL if the driver is missing, or gives no answer. */
const struct value *helper_ask_driver(const char *type, const char *property, const char *name,
                                      struct arena *a);

#endif
