/* Mirrors in the replicated state. Pure.
 *
 * A mirror's primary completes no write that its successor could lack
 * (resources/types/mirror/rules.h). So the mirror is the guard of the file system on its device. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_MIRROR_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_MIRROR_H

#include "groupmgr/state/objects.h"

/* Return whether `r`, which may be null, is a mirror or one of its copies. */
bool resource_is_mirror(const struct resource *r);
bool resource_promotes_mirror(const struct resource *r);
/* Return whether the Device of `r` is that of a mirror on whose promotion `r` depends. */
bool resource_is_on_mirror(const struct resource *r);
/* Get a number from the properties of the mirror `r`; `otherwise` if it is not set. */
uint32_t mirror_number(const struct resource *r, const char *name, uint32_t otherwise);

#endif
