/* Prints how shared disks are protected from a former owner: DiskGuard in docs/api/calls.md. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_DISK_GUARD_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_DISK_GUARD_H

#include <stdio.h>

#include "base/value.h"

void disk_guard_print(struct arena *a, const struct value *guard, FILE *out);
/* Print the disk protection (`disk_guard` or `disk_guards`) of `object` or of its `resources`.
 * `heading` is printed first, unless there is nothing to print. */
void disk_guards_print(struct arena *a, const struct value *object, const char *heading, FILE *out);

#endif
