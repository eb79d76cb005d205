/* Keeps a container from starting on empty storage, and from losing the data in its volumes.
 *
 * The engines create any directory or volume that they do not find. For an unmapped volume, such as
 * an image's VOLUME, each container would get a new one. So its data lives in a directory beside
 * the engine's volumes, which a named volume only binds. No `volume prune` reaches that directory.
 *
 * Invariant: unless ScratchVolumes is set, no volume of a container that has run is deleted.
 *
 * `spec` is from spec_build_create_request(), so the mounts of Options count, too. `container` is
 * the engine's description of a container, to which the caller holds a reference. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_VOLUMES_H
#define HOLDFAST_RESOURCES_CONTAINER_VOLUMES_H

#include <jansson.h>

#include "resources/driver/driver.h"

/* Refuse a path or a named volume that this node lacks, unless another resource may provide it. */
enum driver_outcome volumes_check_present(struct driver *d, const json_t *spec);
/* Add a lasting volume to `spec` for each unmapped volume of `container`, which has never run. */
enum driver_outcome volumes_map_unmapped(struct driver *d, const json_t *container, json_t *spec);
/* Before `container` is removed, move the data of its unmapped volumes to those lasting ones.
 * Returns null, or why that has failed. The container must then stay, and no other may start. */
const char *volumes_rescue_unmapped(struct driver *d, const json_t *container);

#endif
