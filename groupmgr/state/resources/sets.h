/* Group sets: a group that runs as copies, on all or on N nodes.
 *
 * The *set* is a struct group with `copies`. It holds the definition, has no owner and never runs.
 * Its resources are *originals*. For each possible owner the state has a *member*, "web@n1": an
 * ordinary group that never moves. Its resources are *copies* of the originals, in the same order.
 *
 * A member may run only while it has a *slot*, and is a *spare* otherwise: see rules/sets/slots.h.
 *
 * Look-ups by name and id find sets, too. cluster_next_group() yields members, but no sets. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_SETS_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_SETS_H

#include "groupmgr/state/objects.h"

/* First id for set members and their resources. One command creates many of them, so their ids
 * cannot be log indexes. */
#define COPY_ID_MIN (UINT64_C(1) << TOKEN_INDEX_BITS)

/* Leaves space for the "@NODE" in the names of clone instances. */
enum { SET_NAME_BYTES_MAX = 128 };

static inline bool group_is_set(const struct group *g)
{
    return g->copies != 0;
}

/* Get the group that clients configure: the set if `g` is a set member, else `g`. */
static inline const struct group *group_definition(const struct group *g)
{
    return g->set != NULL ? g->set : g;
}

/* Get the resource that clients configure: its definition if `r` is a clone instance, else `r`. */
static inline const struct resource *resource_definition(const struct resource *r)
{
    return r->original != NULL ? r->original : r;
}

/* Return whether the desired state of `g` is Online, and `g` is not a spare member of a set. */
static inline bool group_should_run(const struct group *g)
{
    return g->persistent_online && g->spare == CAUSE_NONE;
}

/* Walk all sets in order of creation. Start with NULL; NULL is the end. */
const struct group *cluster_next_set(const struct cluster *c, const struct group *after);
/* Find a set's member, or a resource's clone instance, on a node; NULL: there is none. */
struct group *set_member_on_node(const struct group *set, uint32_t node);
struct resource *clone_instance_on_node(const struct resource *original, uint32_t node);
/* Get the clone instance of `original` in a member of its set. */
struct resource *clone_instance_in_member(const struct resource *original,
                                          const struct group *member);

#endif
