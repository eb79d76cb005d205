/* Chooses a health check by trying those of known_programs.h on the service's own ports. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HEALTH_CHECK_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HEALTH_CHECK_H

#include "resources/inspect/discovery/subject.h"

/* Write the first check that passes as `check` of protocol.h, and note what it cannot see. No trial
 * begins after `end_ms` of clock_boot_ms(). */
void health_check_write(struct subject *s, uint64_t end_ms, struct sink *out);

#endif
