/* Checks the author of each command, and the keys that commands bring. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_ACCESS_H
#define HOLDFAST_GROUPMGR_COMMANDS_ACCESS_H

#include "groupmgr/state/record.h"

/* Check that the author of `cmd` may give it now: 0, or refuses. An enrolling client may give the
 * commands by which it joins; their handlers check its invitation. */
uint32_t author_check(const struct cluster *c, const struct command *cmd, struct reply *reply);

/* Check that `key` is a key, that an enrolling client brings its own, and that nobody has it but
 * the node `node` or the user `user` (0, NULL: nobody at all). Returns 0, or refuses. */
uint32_t key_check(const struct cluster *c, const struct author *by, const struct key_id *key,
                   uint32_t node, const struct access_entry *user, struct reply *reply);
/* Check that there is space for one more access entry: 0, or refuses. */
uint32_t entry_limit_check(const struct cluster *c, struct reply *reply);
/* Check that `e` may be granted access. */
uint32_t entry_grant_check(const struct access_entry *e, struct reply *reply);
/* Give a node these keys, and record an event. */
void node_keys_register(struct cluster *c, const struct node_keys *keys);

#endif
