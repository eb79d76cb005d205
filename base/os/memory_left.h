/* Reports how much memory the machine has for guests. */
#ifndef HOLDFAST_BASE_OS_MEMORY_LEFT_H
#define HOLDFAST_BASE_OS_MEMORY_LEFT_H

#include <stdint.h>

/* Get the memory that all guests of this machine may use together, in bytes; UINT64_MAX: it is not
 * known. That is the physical memory, or the limit of the container that this machine is, less a
 * tenth, but at most 4 GiB, for the host. A limit on the cgroup of libvirt's guests counts in
 * full. Limits on this process do not bind guests. `root` is "", or in tests the directory that
 * contains `proc` and `sys`. The function reads files, so do not call it on the loop. */
uint64_t memory_for_guests(const char *root);

#endif
