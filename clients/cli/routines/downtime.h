/* Measures the downtime of groups by the time stamps of the cluster's events. */
#ifndef HOLDFAST_CLIENTS_CLI_ROUTINES_DOWNTIME_H
#define HOLDFAST_CLIENTS_CLI_ROUTINES_DOWNTIME_H

#include "clients/cli/routines/routine.h"

/* Read the changes of groups' states from command `index` on, as an array, newest first. Returns
 * nil if the node no longer has all of them, or does not answer. */
struct value downtime_read_events(struct routine *r, uint64_t index);
/* Get the downtime of group `id` in milliseconds: from the beginning of each stop until it ran
 * again. Only stops with a command index from `first` to before `end` count. Returns nil if
 * `events` is nil, or if the group does not run yet after such a stop. */
struct value downtime_of(const struct value *events, uint64_t id, uint64_t first, uint64_t end);

#endif
