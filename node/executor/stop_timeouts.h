/* How long the resources on a node may take to stop, by their own settings. */
#ifndef HOLDFAST_NODE_EXECUTOR_STOP_TIMEOUTS_H
#define HOLDFAST_NODE_EXECUTOR_STOP_TIMEOUTS_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"
#include "resources/schema/types.h"

struct stop_times {
    unsigned resources;  /* Number of resources that run or are pending. */
    uint64_t longest_ms; /* The longest time that one of them may take to stop. */
    uint64_t sum_ms;     /* The sum of all. UINT64_MAX in either: no limit. */
};

/* Get how long the resources of node `id` may take to stop. If `others` is set, get this for the
 * resources of all other nodes that are up instead. */
struct stop_times stop_times_of(const struct cluster *c, uint32_t id, bool others);

/* Get the private properties of `r` as the map that a type's functions read, as they will be after
 * `changes`. Either may be NULL. The map is in `a`, and borrows from both. */
struct value properties_map(const struct property_list *changes, const struct resource *r,
                            struct arena *a);

/* Get the property `name` of `r`, or its default in `t`; 0 if that type has no such property. */
uint32_t timeout_of(const struct type *t, const struct resource *r, const char *name);

#endif
