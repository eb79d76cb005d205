/* Gets a container's state. The kernel reports whether it runs. The engine is asked only for
 * its health and for the reason for its exit, and may fail to answer. */
#ifndef HOLDFAST_RESOURCES_CONTAINER_STATE_H
#define HOLDFAST_RESOURCES_CONTAINER_STATE_H

#include "resources/driver/driver.h"

enum health {
    HEALTH_UNKNOWN,   /* The engine does not report the health. */
    HEALTH_UNCHECKED, /* The container has no health check. */
    HEALTH_STARTING,
    HEALTH_GOOD,
    HEALTH_BAD,      /* The health check fails, or the container is paused. */
    HEALTH_OUTDATED, /* The health check has failed, but perhaps only because of a suspension. */
};

/* Return whether the container's main process has exited, or exits within `wait_ms`. */
bool container_exits_within(const struct driver *d, uint32_t wait_ms);
/* Ask for the health of container `id`. For HEALTH_UNKNOWN and HEALTH_BAD, *ret_text says why; it
 * lives as long as the driver's call. */
enum health container_query_health(struct driver *d, const char *id, const char **ret_text);
/* Record that the container was frozen until now, while the engine kept running health checks. */
void container_record_thaw(void);
/* Get the signal with which container `id`, which has exited, crashed or was killed; 0 if it did
 * not, or the engine does not answer. Takes up to twice ENGINE_BRIEF_MS. */
int container_query_crash_signal(struct driver *d, const char *id);
enum driver_outcome fail_because_container_exited(struct driver *d, const char *id);

#endif
