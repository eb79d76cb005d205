/* A list of "lacks": prerequisites that a node is missing to start a resource
 * (node/inventory/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_INVENTORY_LACKS_H
#define HOLDFAST_NODE_INVENTORY_LACKS_H

#include <stdint.h>

#include "base/disk_guard.h"

/* The disk guard that a start would get. A list of predictions has the driver's reason as `text`
 * or, with DISK_GUARD_UNKNOWN, what the node lacks. */
struct guard_prediction {
    enum disk_fencing setting; /* The prediction holds only for this DiskFencing. */
    enum disk_guard guard;
    uint32_t flags;
};

struct lack {
    uint32_t node;
    uint64_t resource;
    char *text; /* Owned: "interface eth1 has no carrier". */
    struct guard_prediction prediction;
};

/* A zeroed struct is an empty list. */
struct lacks {
    struct lack *items;
    unsigned count, capacity;
    uint64_t digest; /* Equal for lists that have the same pairs of node and resource. */
};

/* Add a copy of `text`. Call lacks_sort() after the last addition. */
struct lack *lacks_add(struct lacks *l, uint32_t node, uint64_t resource, const char *text);
void lacks_add_all(struct lacks *l, const struct lacks *from); /* `from` may be NULL. */
void lacks_sort(struct lacks *l);                              /* By node, then by resource. */
void lacks_drop_node(struct lacks *l, uint32_t node);
/* Get what `node` lacks for `resource`; NULL: nothing is known. */
const char *lacks_find(const struct lacks *l, uint32_t node, uint64_t resource);
/* Like lacks_find(), for the whole item. `l` may be NULL. */
const struct lack *lacks_get(const struct lacks *l, uint32_t node, uint64_t resource);
void lacks_release(struct lacks *l);

struct cluster;
/* Make a sorted list of `checked`, which may be NULL, and of the refusals that `c` has recorded. */
struct lacks lacks_with_refusals(const struct lacks *checked, const struct cluster *c);

#endif
