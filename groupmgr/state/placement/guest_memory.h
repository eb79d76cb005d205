/* The memory of guests, as a quantity of capacity.h that nobody has to type in. A group needs what
 * its guests have, unless its Needs name the quantity. A node offers what it has measured
 * (node/network/host_report.h), unless its Capacities name the quantity.
 *
 * Invariant: a measured offer stops nothing, and keeps nothing from starting. It is no struct
 * offer, so exclusion, the queue and preemption do not see it. It only ranks nodes, and delays
 * moves that are mere preferences. So a cluster that overcommits its memory still fails over. */
#ifndef HOLDFAST_GROUPMGR_STATE_GUEST_MEMORY_H
#define HOLDFAST_GROUPMGR_STATE_GUEST_MEMORY_H

#include "groupmgr/state/objects.h"

/* This is not "memory", for which administrators choose units of their own. */
#define GUEST_MEMORY_QUANTITY "guest-memory-mib"
/* The permanent attribute in which a node stores its measured offer. */
#define GUEST_MEMORY_ATTRIBUTE "holdfast-guest-memory-mib"

/* Get the memory of the guests of `g`, whatever its Needs say. */
uint64_t group_guests_mib(const struct group *g);
/* Get how much of the quantity `g` needs. */
uint64_t group_guest_memory_need_mib(const struct group *g);
/* Return whether some group or node names the quantity, so that nodes should measure it. */
bool cluster_counts_guest_memory(const struct cluster *c);
/* Get by how much the guests on `n` would exceed its offer if `g` ran there. The result is 0 if
 * they fit, if `g` needs none, or if the administrator's own amounts of "memory" decide. */
uint32_t guest_memory_shortage_mib(const struct group *g, const struct node *n);
/* Get the shortage that `g` would have if further guests with `more_mib` ran on `n`. */
uint32_t guest_memory_shortage_beside_mib(const struct group *g, const struct node *n,
                                          uint64_t more_mib);
/* Return whether the shortage would be greater on `n` than it is on the owner of `g`. */
bool guest_memory_would_be_shorter(const struct group *g, const struct node *n);
/* Compare the needs and the nodes' sums with a recount; NULL: they agree. */
const char *verify_guest_memory(const struct cluster *c);

#endif
