/* Checks the author of each command, and the keys that commands bring. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_ACCESS_H
#define HOLDFAST_GROUPMGR_COMMANDS_ACCESS_H

#include "groupmgr/state/record.h"

/* Check that the author of `cmd` has the permission for it: 0, or an error code. An enrolling
 * client may send the commands by which it joins; their handlers check its invitation. */
[[nodiscard]] uint32_t check_caller_permission(const struct cluster *c, const struct command *cmd,
                                               struct reply *reply);

/* Return whether only a grant for certain groups can permit `cmd`. */
bool command_is_by_limited_operator(const struct cluster *c, const struct command *cmd);

/* Check that `key` is set, that an enrolling client presents its own key, and that no node or user
 * has the key except `node` or `user` (0, NULL: no exception). Returns 0, or an error code. */
[[nodiscard]] uint32_t check_new_key(const struct cluster *c, const struct author *by,
                                     const struct key_id *key, uint32_t node,
                                     const struct access_entry *user, struct reply *reply);
[[nodiscard]] uint32_t check_access_list_not_full(const struct cluster *c, struct reply *reply);
/* Check the groups that a grant or invitation lists. Only one of the access to read may have any.
 */
[[nodiscard]] uint32_t check_groups_of_grant(const struct cluster *c, const struct name_list *names,
                                             bool grants_read, struct reply *reply);
/* Say what `e` grants: "may read", "may operate web, db". */
struct author_text entry_access_text(const struct cluster *c, const struct access_entry *e);
/* Check that the access entry `e` is not denied, and so may get a grant. */
[[nodiscard]] uint32_t entry_not_denied_check(const struct access_entry *e, struct reply *reply);
void node_keys_register(struct cluster *c, const struct node_keys *keys);

#endif
