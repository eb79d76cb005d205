/* Compares the memory of a running or saved guest with what this node has free. */
#ifndef HOLDFAST_RESOURCES_VM_CHECKS_FREE_MEMORY_H
#define HOLDFAST_RESOURCES_VM_CHECKS_FREE_MEMORY_H

#include "base/format/xml.h"

/* Describe the memory or huge pages that this node is short of, in the arena of `domain`; NULL if
 * the guest fits, or if that is unknown. `domain` must be libvirt's output, which counts in KiB. */
const char *free_memory_find_shortage(const struct xml *domain);

#endif
