/* Asks a service over TCP or HTTP whether it works. */
#ifndef HOLDFAST_RESOURCES_PROBE_H
#define HOLDFAST_RESOURCES_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "resources/schema/probe_read.h"

/* Connect, and send the request: its answer must have a status from 200 to 399. Returns false with
 * the reason in `why`. Blocks for `limit_ms`, and for as long as the look-up of the name takes:
 * never call it in the monitor or in a guardian. */
bool probe_run(const struct probe *p, uint32_t limit_ms, char *why, size_t size);

#endif
