/* A list of missing prerequisites ("lacks"): what keeps which node from starting which resource
 * (node/inventory/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_INVENTORY_LACKS_H
#define HOLDFAST_NODE_INVENTORY_LACKS_H

#include <stdint.h>

#include "base/disk_guard.h"

/* The disk protection that a start would get. In a list of predictions, `text` is the driver's
 * reason or, with DISK_GUARD_UNKNOWN, the prerequisite that the node is missing. */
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

/* Add an entry with a copy of `text`. Call lacks_sort() after the last addition. */
struct lack *lacks_add(struct lacks *l, uint32_t node, uint64_t resource, const char *text);
void lacks_add_all(struct lacks *l, const struct lacks *from); /* `from` may be NULL. */
void lacks_sort(struct lacks *l);                              /* By node, then by resource. */
void lacks_drop_node(struct lacks *l, uint32_t node);
/* Get the prerequisite of `resource` that `node` is missing; NULL: none is known. */
const char *lacks_find(const struct lacks *l, uint32_t node, uint64_t resource);
/* Like lacks_find(), for the whole item. `l` may be NULL. */
const struct lack *lacks_get(const struct lacks *l, uint32_t node, uint64_t resource);
void lacks_release(struct lacks *l);

struct cluster;
/* Merge the check results `checked` (or NULL) and all refused starts into a sorted list. */
struct lacks lacks_merge_refused_starts(const struct lacks *checked, const struct cluster *c);

#endif
