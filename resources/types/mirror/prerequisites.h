/* Checks what a copy of a mirror needs on its node. Blocks. */
#ifndef HOLDFAST_RESOURCES_MIRROR_PREREQUISITES_H
#define HOLDFAST_RESOURCES_MIRROR_PREREQUISITES_H

#include "resources/types/mirror/instance.h"

/* Get what the node lacks, with its remedy; null if the copy can run. This does not look at the
 * disk. It changes nothing, except that it loads the kernel's modules. */
const char *prerequisites_find_lack(struct mirror *m);

#endif
