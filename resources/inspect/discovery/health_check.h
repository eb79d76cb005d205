/* Chooses a health check by trying those of known_programs.h on the service's own ports. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HEALTH_CHECK_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_HEALTH_CHECK_H

#include "resources/inspect/discovery/subject.h"

struct health_check {
    const char *kind; /* "Http", "Command" or "Tcp"; NULL: no check has passed. */
    const char *value, *asks;
    uint16_t port;
    const char *connects; /* A command that connects to the service's other ports, or NULL. */
};

/* Get the first check that passes, and note what it cannot see. No trial begins after `end_ms` of
 * clock_boot_ms(). */
struct health_check health_check_choose(struct subject *s, uint64_t end_ms);

#endif
