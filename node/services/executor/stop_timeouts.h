/* How long the resources on a node may take to stop, by their own settings. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_STOP_TIMEOUTS_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_STOP_TIMEOUTS_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"
#include "resources/schema/types.h"

struct stop_times {
    unsigned resources;  /* Number of resources that run or are pending. */
    uint64_t longest_ms; /* The longest stop time of a single resource. */
    uint64_t sum_ms;     /* Their sum. In both times, UINT64_MAX means no limit. */
};

/* Get how long the resources of node `id` may take to stop. If `others` is set, get this for the
 * resources of all other nodes that are up instead. */
struct stop_times sum_stop_timeouts(const struct cluster *c, uint32_t id, bool others);

/* Get the private properties of `r` with `changes` applied, as a map for a type's functions. Either
 * may be NULL. The map is allocated in the arena, and borrows from `r` and `changes`. */
struct value make_property_map(const struct property_list *changes, const struct resource *r,
                               struct arena *a);

/* Get the property `name` of `r`, or its default in `t`; 0 if that type has no such property. */
uint32_t resource_timeout_property_ms(const struct type *t, const struct resource *r,
                                      const char *name);

#endif
