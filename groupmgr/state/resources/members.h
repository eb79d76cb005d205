/* Creates, names and removes the members of group sets (groupmgr/sets.h). Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_MEMBERS_H
#define HOLDFAST_GROUPMGR_STATE_MEMBERS_H

#include "groupmgr/sets.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Walk all sets, and then all other groups. Start with NULL; NULL is the end. */
struct group_record *next_set_or_group(const struct cluster *c, const struct group_record *after);
/* Turn a group that has just been inserted without an owner, and has Copies, into a set. */
void group_convert_to_set(struct cluster *c, struct group_record *set);
/* Return whether `n` should have a member of the set. */
bool set_needs_member_on(const struct group *set, const struct node_record *n);
/* Create the member on `n` with its copies, as a spare. Returns false if the cluster has reached
 * GROUPS_MAX or RESOURCES_MAX. */
bool member_insert(struct cluster *c, struct group_record *set, struct node_record *n);
/* Create the copy of the set's newest resource. */
void copy_insert(struct cluster *c, struct group_record *member, struct resource *original);
/* Remove a member that does not run, with its copies. */
void member_remove(struct cluster *c, struct group_record *member);
/* Rename the member and its copies, if the set, an original or the node has another name. */
void member_update_names(struct cluster *c, struct group_record *member);
/* Refuse to configure `g` if it is a member; else return 0. */
uint32_t refuse_if_member(const struct group_record *g, struct reply *reply);

/* For snapshots: link a group or resource that has just been inserted to its set or original. */
void set_member_read(struct cluster *c, struct group_record *g, struct field_reader *r);
bool copy_read(struct resource_record *r);
/* Check a set's members against its definition: returns what is wrong, or NULL. */
const char *members_fault(const struct cluster *c, const struct group_record *set);

#endif
