/* Which resource types each node has, as it last reported (COMMAND_NODE_TYPES). Nodes with equal
 * types share one set, in memory, in snapshots and in the log: a cluster of 64 identical machines
 * keeps the names once. A set is known by the digest of its names.
 *
 * A node that has reported nothing counts as having every type. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_NODE_TYPES_H
#define HOLDFAST_GROUPMGR_STATE_NODE_TYPES_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Return whether `names` is a valid set of resource types: 1 to NODE_TYPES_MAX valid names,
 * ascending by strcmp(). */
bool type_set_is_valid(const struct name_list *names);
/* Find the set of resource types with this digest among the nodes; NULL if there is none. */
const struct type_set *type_set_find(const struct cluster *c, uint64_t digest);
/* Create a set of resource types from a copy of the valid `names`. Its reference count is 0. */
const struct type_set *type_set_new(const struct name_list *names);
/* Take or drop a reference to a type set (may be NULL). The last drop frees the set. */
const struct type_set *type_set_ref(const struct type_set *set);
void type_set_unref(const struct type_set *set);
/* Return whether `set` contains the resource type; a NULL set contains all types. */
bool type_set_has(const struct type_set *set, const char *type);

/* Set the resource types of node `n`; NULL: the node has reported nothing. */
void node_types_set(struct cluster *c, struct node_record *n, const struct type_set *set);
/* Write and read the snapshot field "type_sets". Read it after the nodes: each node's map in
 * `nodes` says which set of resource types the node has. */
void type_sets_write(const struct cluster *c, struct field_writer *w);
bool type_sets_read(struct cluster *c, struct field_reader *r, const struct value *nodes);
const char *node_types_check_invariants(const struct cluster *c);

#endif
