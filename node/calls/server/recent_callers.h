/* Records the callers that this node has served, for access.list and cluster.secure. Calls of one
 * identity from one host share a record ("sighting"). Refused callers are not recorded, so
 * unauthenticated clients cannot push users out. Kept in memory only. Pure. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_RECENT_CALLERS_H
#define HOLDFAST_NODE_CALLS_SERVER_RECENT_CALLERS_H

#include <stdint.h>

#include "groupmgr/state/access/access.h"

enum { SIGHTINGS_MAX = 1024 }; /* When full, the caller idle longest is replaced. */

struct sighting {
    struct author who; /* The caller, with owned pointers. `address` has no port. */
    uint64_t calls;
    uint64_t last_ms;
    uint64_t serial; /* Generation number: changes when another caller gets this slot. */
};

/* The table of recent callers. A zeroed struct is empty; its creator sets `complete_ms`. */
struct recent_callers {
    struct sighting *all[SIGHTINGS_MAX];
    unsigned count;
    uint64_t serial;
    uint64_t complete_ms; /* The table has every caller since this time. */
};

/* Caches the table index of a connection's caller, to save the search. All zero: not known yet. */
struct recent_callers_hint {
    unsigned slot;
    uint64_t serial;
};

/* Count an API call by the caller `who`. A `hint` must always be used with the same caller. */
void recent_callers_record(struct recent_callers *s, const struct author *who,
                           struct recent_callers_hint *hint, uint64_t now_ms);
void recent_callers_release(struct recent_callers *s);

#endif
