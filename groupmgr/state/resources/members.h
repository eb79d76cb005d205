/* Creates, names and removes the members of group sets (groupmgr/state/resources/sets.h). Private
 * to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_MEMBERS_H
#define HOLDFAST_GROUPMGR_STATE_MEMBERS_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/sets.h"

/* Walk all sets, and then all other groups. Start with NULL; NULL is the end. */
struct group_record *next_set_or_group(const struct cluster *c, const struct group_record *after);
/* Turn a group that has just been inserted without an owner, and has Copies, into a set. */
void group_convert_to_set(struct cluster *c, struct group_record *set);
bool set_needs_member_on(const struct group *set, const struct node_record *n);
/* Create the set's member on node `n`, with its resources, as a spare member. Returns false if the
 * cluster has reached GROUPS_MAX or RESOURCES_MAX. */
bool create_set_member(struct cluster *c, struct group_record *set, struct node_record *n);
/* Create the clone instance in `member` for the resource last added to its group set. */
void create_clone_instance(struct cluster *c, struct group_record *member,
                           struct resource *original);
void member_remove(struct cluster *c, struct group_record *member); /* It must be stopped. */
/* Rename a set member and its resources after the set, a set resource or the node was renamed. */
void member_update_names(struct cluster *c, struct group_record *member);
[[nodiscard]] uint32_t refuse_if_member(const struct group_record *g, struct reply *reply);

/* While reading a snapshot: link a member to its group set, or a clone instance to its original. */
void read_set_membership(struct cluster *c, struct group_record *g, struct field_reader *r);
bool link_copy_to_original(struct resource_record *r);
const char *verify_set_members(const struct cluster *c, const struct group_record *set,
                               enum check_scope scope);

#endif
