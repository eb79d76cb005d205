/* Companions: units of other resources of the group that start along with the driver's own unit,
 * because it pulls them in (pulled.h). nfs-server and nfs-mountd, for example, start only together.
 *
 * The driver holds a companion's cgroup and lends it its permits (gate.h), until the companion's
 * own driver has taken it over. So some guardian can kill the companion at every moment. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_COMPANIONS_H
#define HOLDFAST_RESOURCES_SYSTEMD_COMPANIONS_H

#include "resources/types/systemd/pulled.h"

/* The note of a HOLD_UNDO. */
enum { UNDO_OF_UNIT, UNDO_OF_COMPANIONS, UNDO_OF_PARTS };

/* The state of one start of the driver's unit. A zeroed struct is valid. */
struct companions {
    struct arena arena;
    struct pulled *pulled;
    struct bytes locks; /* Descriptors of gate_lock_start(). */
};

/* Wait until all that `s` requires may start, and no other driver is starting any of the units. */
enum driver_outcome companions_wait_until_startable(struct companions *c, struct driver *d,
                                                    struct manager *m, const struct service *s);
/* Give each resource that is pulled in a gate, and open it for those that may start. The gate of
 * the own unit must be open. */
enum driver_outcome companions_permit(struct companions *c, struct driver *d, struct manager *m);
void companions_release(struct companions *c);

/* Return whether systemd has a job for a companion. */
bool companions_are_busy(struct driver *d, struct manager *m);
/* Drop the holds of companions that their own drivers have taken over. Returns whether any is
 * left. */
bool companions_drop_taken_over(struct driver *d);
/* Stop the companions that are left, by the manager's deadline. */
void companions_stop(struct driver *d, struct manager *m);

#endif
