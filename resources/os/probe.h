/* Checks a service's health over TCP or HTTP. */
#ifndef HOLDFAST_RESOURCES_PROBE_H
#define HOLDFAST_RESOURCES_PROBE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/format/probe_parse.h"

/* The values equal the exit statuses of a check command with the same result. */
enum probe_result { PROBE_PASSED, PROBE_FAILED, PROBE_CANNOT_RUN = 127 };

/* Connect, and send the HTTP request, if any: the status must be 200 to 399. Otherwise the reason
 * is in `why`. A host name that does not resolve is not a failure of the service. Blocks for
 * `limit_ms`, plus the name look-up: never call it in the monitor process or a guardian. The limit
 * leaves out the time in which process `service` (0: none) and its descendants wait for a CPU. */
enum probe_result probe_run(const struct probe *p, uint32_t limit_ms, pid_t service, char *why,
                            size_t size);

#endif
