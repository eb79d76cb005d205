/* How long groups did not run, by the time stamps of the cluster's events. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_DOWNTIME_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_DOWNTIME_H

#include "clients/cli/routines/routine.h"

/* Read the changes of groups' states from command `index` on, as an array, newest first. Returns
 * nil if the node no longer has all of them, or does not answer. */
struct value downtime_read_events(struct routine *r, uint64_t index);
/* Sum up the milliseconds from the beginning of each stop of the group `id` until it ran again, for
 * the stops that commands from `first` to before `end` began. Returns nil if `events` is nil, or if
 * the group does not run yet after such a stop. */
struct value downtime_of(const struct value *events, uint64_t id, uint64_t first, uint64_t end);

#endif
