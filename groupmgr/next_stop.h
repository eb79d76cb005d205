/* Says which call a resource's next stop is for, so that its owner can follow the call's
 * instructions also if it has to stop the resource before the cluster orders that. Pure. */
#ifndef HOLDFAST_GROUPMGR_NEXT_STOP_H
#define HOLDFAST_GROUPMGR_NEXT_STOP_H

#include "groupmgr/groupmgr.h"

/* The instructions of a call, borrowed until the next command. All 0: there are none. */
struct stop_instructions {
    uint64_t call; /* Index of the call's command. */
    const uint8_t *data;
    size_t len;
};

/* Get the instructions for the planned or pending stop of `r`: those of the group's running
 * operation, or of the call that stops a provider of the group. Those of a call for one resource do
 * not apply to others that a failure stops meanwhile. */
struct stop_instructions resource_stop_instructions(const struct resource *r);
/* Like resource_stop_instructions(), but a queued offline or move counts, too. */
struct stop_instructions resource_next_instructions(const struct resource *r);
/* Return whether the group's running operation stops `r`, now or later. */
bool resource_stops_for_operation(const struct resource *r);
/* Return whether the owner must refuse the stop of `r` if it finds `r` locked. It then reports
 * REPORT_STAYS_ONLINE with ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, and the reason as the text. */
bool resource_stop_heeds_locks(const struct resource *r);
/* Return whether the owner may abort the work that locks `r`, in order to stop it. Below level 5,
 * neither this nor the above holds for the dependent of a provider: the call's flag is unknown. */
bool resource_stop_ignores_locks(const struct resource *r);
/* Return whether the group's running operation is a forced offline, and terminates `r`. False if
 * `r` is terminated in the course of another call, which has asked for something else. */
bool resource_is_forced_offline(const struct resource *r);

#endif
