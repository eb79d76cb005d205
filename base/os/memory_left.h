/* Reports how much more memory this process may use. */
#ifndef HOLDFAST_BASE_OS_MEMORY_LEFT_H
#define HOLDFAST_BASE_OS_MEMORY_LEFT_H

#include <stdint.h>

/* Get the smaller of two amounts, in bytes: the machine's available memory, and the memory that the
 * cgroups of this process may still take. A limit that cannot be read is ignored. `root` is "", or
 * in tests the directory that contains `proc` and `sys`. The function reads files, so do not call
 * it on the loop. */
uint64_t memory_left(const char *root);

#endif
