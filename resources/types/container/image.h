/* Makes the container engine pull a resource's image, as the property Pull says. Blocks. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_IMAGE_H
#define HOLDFAST_RESOURCES_CONTAINER_IMAGE_H

#include "resources/driver/driver.h"

/* Returns DRIVER_DONE once the engine has the image. If the registry fails, a local copy of the
 * image is good enough: a failover must not depend on a registry. */
enum driver_outcome image_ensure_present(struct driver *d);
/* Refuse an image that the engine lacks and may not pull. Pulls nothing. */
enum driver_outcome image_check_available(struct driver *d);

#endif
