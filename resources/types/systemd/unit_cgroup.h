/* The cgroup of a unit, by which the guardian ends the unit without systemd. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_UNIT_CGROUP_H
#define HOLDFAST_RESOURCES_SYSTEMD_UNIT_CGROUP_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Hold the cgroup that the unit has, or will get when it starts. Returns false with errno; ENOTSUP
 * if the machine has no cgroups of version 2 with cgroup.kill. */
bool unit_cgroup_hold(struct driver *d, const struct service *s);
/* Return whether the held cgroup is without processes. */
bool unit_cgroup_is_empty(struct driver *d);

#endif
