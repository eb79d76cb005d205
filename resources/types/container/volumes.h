/* Keeps a container from starting on empty storage unnoticed. The engines create any directory or
 * volume that they do not find. `spec` is from spec_build_create_request(), so the mounts of
 * Options count, too. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_VOLUMES_H
#define HOLDFAST_RESOURCES_CONTAINER_VOLUMES_H

#include <jansson.h>

#include "resources/driver/driver.h"

/* Refuse a path or a named volume that this node lacks, unless another resource may provide it. */
enum driver_outcome volumes_check_present(struct driver *d, const json_t *spec);
/* Warn if the container writes to node-local volumes, or to volumes deleted when it stops. */
void volumes_warn_if_not_shared(struct driver *d, const json_t *spec);

#endif
