/* Finds out why this node's lease lapsed, that is, ended without a renewal.
 *
 * Each moment since the last accepted renewal is booked to the cause that prevented the next
 * renewal at that moment. The cause with the most time is the verdict. This node tells it to the
 * cluster when it joins again (COMMAND_NODE_UP), since no other node can tell a cut network from a
 * frozen machine. No decision depends on it. Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_LEASE_LAPSE_H
#define HOLDFAST_NODE_QUORUM_LEASE_LAPSE_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"

enum { LAPSE_CAUSES = CAUSE_LAPSE_DAEMON_DEAD - CAUSE_LAPSE_NO_CONNECTION + 1 };

struct lapse_meter {
    uint64_t at_ms;  /* Time of the last tick; 0: none yet. */
    uint64_t cpu_ms; /* Processor time that this process had used by then. */
    uint64_t spent_ms[LAPSE_CAUSES];
};

/* Book the time since the last tick to `situation`, the cause that stands in the way now. Call it
 * at least every `period_ms`, and before the verdict. If a tick comes late and this process used
 * the processor for at least half of the delay, the delay is booked as CAUSE_LAPSE_BUSY. Any other
 * late tick is booked as CAUSE_LAPSE_FROZEN. */
void lapse_tick(struct lapse_meter *m, uint64_t now_ms, uint64_t cpu_ms, unsigned period_ms,
                enum cause situation);
/* Begin anew, because a renewal was accepted. */
void lapse_reset(struct lapse_meter *m);
/* Get the cause and how long it lasted; CAUSE_NONE if nothing was booked. */
enum cause lapse_verdict(const struct lapse_meter *m, uint64_t *ret_ms);

#endif
