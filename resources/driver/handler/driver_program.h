/* Finds the drivers' programs: in drivers/ beside the running program, as in the build tree, or
 * else in ../lib/holdfast/drivers/, as installed. Any thread. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVER_PROGRAM_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVER_PROGRAM_H

#include "base/value.h"

/* Get the path of the driver program `name`, allocated in the arena; NULL if not installed. */
const char *driver_program(const char *name, struct arena *a);

#endif
