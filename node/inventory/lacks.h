/* A list of what nodes lack to start resources (node/inventory/standby.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_INVENTORY_LACKS_H
#define HOLDFAST_NODE_INVENTORY_LACKS_H

#include <stdint.h>

struct lack {
    uint32_t node;
    uint64_t resource;
    char *text; /* Owned: "interface eth1 has no carrier". */
};

/* A zeroed struct is an empty list. */
struct lacks {
    struct lack *items;
    unsigned count, room;
    uint64_t digest; /* Equal for lists that have the same pairs of node and resource. */
};

/* Add a copy of `text`. Call lacks_sort() after the last addition. */
void lacks_add(struct lacks *l, uint32_t node, uint64_t resource, const char *text);
void lacks_add_all(struct lacks *l, const struct lacks *from); /* `from` may be NULL. */
void lacks_sort(struct lacks *l);                              /* By node, then by resource. */
void lacks_drop_node(struct lacks *l, uint32_t node);
/* Get what `node` lacks for `resource`; NULL: nothing is known. */
const char *lacks_find(const struct lacks *l, uint32_t node, uint64_t resource);
void lacks_release(struct lacks *l);

struct cluster;
/* Make a sorted list of `checked`, which may be NULL, and of the refusals that `c` has recorded. */
struct lacks lacks_with_refusals(const struct lacks *checked, const struct cluster *c);

#endif
