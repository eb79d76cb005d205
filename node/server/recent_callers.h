/* The callers that this node has served, for access.list and cluster.secure. Calls of one identity
 * from one host are one sighting. Refused callers are not noted, so unauthenticated clients cannot
 * push users out. Kept in memory only. Pure. */
#ifndef HOLDFAST_NODE_SERVER_RECENT_CALLERS_H
#define HOLDFAST_NODE_SERVER_RECENT_CALLERS_H

#include <stdint.h>

#include "groupmgr/access.h"

enum { SIGHTINGS_MAX = 1024 }; /* When full, the least recently seen is replaced. */

struct sighting {
    struct author who; /* The pointers are owned. `address` has no port. */
    uint64_t calls;
    uint64_t last_ms;
    uint64_t serial; /* Differs for each caller that has had this slot. */
};

/* A zeroed struct is empty. The owner sets `complete_ms`. */
struct recent_callers {
    struct sighting *all[SIGHTINGS_MAX];
    unsigned count;
    uint64_t serial;
    uint64_t complete_ms; /* Each caller since this time has a sighting. */
};

/* Caches the slot of a connection's sighting, to save the search. All zero: not known yet. */
struct recent_callers_hint {
    unsigned slot;
    uint64_t serial;
};

/* Count a call. `hint` must always be used with the same `who`. */
void recent_callers_record(struct recent_callers *s, const struct author *who,
                           struct recent_callers_hint *hint, uint64_t now_ms);
void recent_callers_release(struct recent_callers *s);

#endif
