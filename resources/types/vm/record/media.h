/* The image files in a guest's CD drives. An installation image is often deleted, or kept on one
 * node, while a guest still has it in its drive. So a missing image stops no start and no move: the
 * drive is empty on that node, and the guest's definition keeps the image. */
#ifndef HOLDFAST_RESOURCES_VM_MEDIA_H
#define HOLDFAST_RESOURCES_VM_MEDIA_H

#include "base/format/xml.h"

/* Get the image file of `device`; "" if that is NULL, no CD drive, or has no such file. */
const char *media_path(const struct xml *device);
/* Return whether `device` is a CD drive whose image file this node lacks. May block. */
bool media_is_missing(const struct xml *device);
/* Make the XML of a CD drive describe an empty one. */
void media_eject(struct xml *drive);

#endif
