/* Which resource types each node has, as it last reported (COMMAND_NODE_TYPES). Nodes with equal
 * types share one set, in memory, in snapshots and in the log: a cluster of 64 identical machines
 * keeps the names once. A set is known by the digest of its names.
 *
 * A node that has reported nothing counts as having every type. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_NODE_TYPES_H
#define HOLDFAST_GROUPMGR_STATE_NODE_TYPES_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Return whether `names` may be a set: valid names, ascending by strcmp(), at least one and at most
 * NODE_TYPES_MAX. */
bool type_set_is_valid(const struct name_list *names);
/* Get the set of some node that has this digest; NULL if there is none. */
const struct type_set *type_set_find(const struct cluster *c, uint64_t digest);
/* Get a new set with a copy of `names`, which must be valid. It has no user yet. */
const struct type_set *type_set_new(const struct name_list *names);
/* Add a user to a set, or take one away; the set is freed with its last. NULL is fine. */
const struct type_set *type_set_hold(const struct type_set *set);
void type_set_drop(const struct type_set *set);
/* Return whether `set` has the type; NULL has all. */
bool type_set_has(const struct type_set *set, const char *type);

/* Give `n` this set; NULL: the node has reported nothing. */
void node_types_set(struct cluster *c, struct node_record *n, const struct type_set *set);
/* Write and read the field "type_sets" of a snapshot. Reading needs the nodes, and takes from their
 * maps in `nodes` which set each has. */
void type_sets_write(const struct cluster *c, struct field_writer *w);
bool type_sets_read(struct cluster *c, struct field_reader *r, const struct value *nodes);
/* Get what is wrong with the sets of the nodes; NULL: nothing. */
const char *node_types_fault(const struct cluster *c);

#endif
