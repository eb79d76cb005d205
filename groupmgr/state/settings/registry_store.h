/* The registry as a part of the state: its number, the changes of the present command, the keys
 * that belong to objects, and its place in snapshots and digests.
 *
 * Invariants:
 * - the number rises by one with each command that changes the registry, and with no other. While
 *   it is 0 the registry is empty, and leaves no trace in snapshots and digests;
 * - each subkey of Groups, Resources, Nodes, Networks and NetworkInterfaces is named after an
 *   object that exists. */
#ifndef HOLDFAST_GROUPMGR_STATE_REGISTRY_STORE_H
#define HOLDFAST_GROUPMGR_STATE_REGISTRY_STORE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/settings/registry_tree.h"

void registry_init(struct cluster *c);
void registry_release(struct cluster *c);

/* Find the key of a valid path; NULL if there is none. */
struct key_record *registry_find(const struct cluster *c, const char *path);
/* Return whether `parent` may have a subkey `name`: false if that names a missing object. */
bool registry_allows_subkey(const struct cluster *c, const struct key_record *parent,
                            const char *name);

/* Note a change of `k`, which is in the tree, or of its value `v` (NULL: of the key itself). */
void registry_record_change(struct cluster *c, enum registry_verb verb, const struct key_record *k,
                            const struct registry_value *v);
/* Take back all noted changes but the first `count`. */
void registry_discard_changes(struct cluster *c, unsigned count);
/* cluster_apply() calls these before and after each command. */
void registry_begin_command(struct cluster *c);
void registry_end_command(struct cluster *c);

/* Delete the key of an object that is being removed. */
void registry_forget(struct cluster *c, enum object_kind object, uint64_t id);
/* Keep the key of a node that is replaced, under the node's next id. */
void registry_renumber_node(struct cluster *c, uint32_t old, uint32_t next);

uint64_t registry_digest(const struct cluster *c); /* 0 while the number is 0. */
/* Digest one of `parts` parts of the registry again: see cluster_reread(). */
void registry_reread(struct cluster *c, unsigned part, unsigned parts);
const char *registry_fault(const struct cluster *c);

/* registry_snapshot.c */
void registry_write(const struct cluster *c, struct field_writer *w);
bool registry_read(struct cluster *c, struct field_reader *r);
/* Write and read the steps of a command. */
void registry_step_fields(const void *object, struct field_writer *w);
bool registry_steps_read(struct field_reader *r, const char *key, struct arena *a,
                         struct registry_steps *ret);

#endif
