/* Finds out what this process is permitted to do, without trying it. */
#ifndef HOLDFAST_RESOURCES_OS_PRIVILEGES_H
#define HOLDFAST_RESOURCES_OS_PRIVILEGES_H

#include <linux/capability.h>

#include "base/value.h"

/* Return whether a capability, such as CAP_NET_ADMIN, is in the effective set. */
bool privileges_include(unsigned capability);

/* Return NULL if this process has the capability. Otherwise return a sentence, in the arena, that
 * names it and the remedy. `task` completes "holdfastd may not ...". */
#define privileges_describe_missing(capability, task, a) \
    privileges_describe_missing_by_name(capability, #capability, task, a)
const char *privileges_describe_missing_by_name(unsigned capability, const char *name,
                                                const char *task, struct arena *a);

#endif
