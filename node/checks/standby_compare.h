/* The last step of a deep standby check: finds out what works on a resource's owner, and not on
 * this node. A read-only directory or a filtered port is a fault only if the owner differs.
 *
 *   peer.compare  {resource, files, ports}  ->  {seen, has_probed, filtered_port}
 *
 * With `files`, the owner answers with its observations (resources/driver/standby_service.h). With
 * `ports`, it probes the resource's ports on the caller, since a node cannot test its own firewall.
 * An owner that lacks the call reveals no fault. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_COMPARE_H
#define HOLDFAST_NODE_CHECKS_STANDBY_COMPARE_H

#include "node/checks/standby.h"

/* Caches the results of a resource's comparisons, so that its owner is asked less often. A zeroed
 * struct is empty.
 */
struct comparison_memory {
    uint32_t owner; /* A change of owner, settings or start time empties the cache. */
    uint64_t settings, since_ms;
    uint64_t harmless_digest, harmless_until_ms; /* Observations that have revealed no fault. */
    uint64_t ports_paused_until_ms;              /* The owner does not serve the port either. */
    uint16_t blocked_port;                       /* The owner was seen to serve it; 0: none. */
    uint64_t blocked_until_ms; /* When to ask again whether the owner serves it. */
};

/* `lack` is "" if the nodes do not differ, and NULL if the owner has not answered in time. */
typedef void (*standby_compared)(const char *lack, void *data);
/* Compare `r`, which is Online elsewhere. `seen` are this node's observations. `done` is called
 * once, perhaps from inside; `memory` is borrowed until then. */
void standby_compare_with_owner(struct standby *s, const struct resource *r, const char *seen,
                                struct comparison_memory *memory, standby_compared done,
                                void *data);
void standby_kill_checks_for_comparisons(struct standby *s);

#endif
