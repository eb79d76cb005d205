/* The cgroup of a unit, by which the guardian kills the unit without systemd. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_UNIT_CGROUP_H
#define HOLDFAST_RESOURCES_SYSTEMD_UNIT_CGROUP_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Why a cgroup is held: the note of its hold. */
enum cgroup_role { CGROUP_OF_UNIT, CGROUP_OF_STRAYS, CGROUP_OF_COMPANION };

/* Get where cgroups of version 2 are mounted; NULL if they are not, or lack cgroup.kill. */
const char *unit_cgroup_root(struct arena *a);
/* Hold the cgroup that the unit has, or will get when it starts. Returns false with errno; ENOTSUP
 * if the machine has no cgroups of version 2 with cgroup.kill. */
bool unit_cgroup_hold(struct driver *d, const struct service *s, enum cgroup_role role);
bool unit_cgroup_hold_path(struct driver *d, const char *path, enum cgroup_role role);
/* As holds_next(), for the cgroups of one role. */
bool unit_cgroup_next(struct driver *d, enum cgroup_role role, unsigned *cursor, struct hold *ret);
/* Get the name of the unit that a held cgroup belongs to; borrowed from `hold`. */
const char *unit_cgroup_unit_name(const struct hold *hold);
/* Return whether `path` is a held cgroup, or lies below one. */
bool unit_cgroup_covers(struct driver *d, const char *path);
/* Return whether the cgroups of the unit and its strays are without processes. */
bool unit_cgroup_is_empty(struct driver *d);

#endif
