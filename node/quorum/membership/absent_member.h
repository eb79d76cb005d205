/* Finds nodes that were listed when the cluster was formed, but never came up. Such a node is in
 * raft's configuration, so it has a vote, and it may have a listed key. But the state has no node
 * for it, and so does not know its name: only `peers` in the other initial members' files does.
 * Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_ABSENT_MEMBER_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_ABSENT_MEMBER_H

#include <stdint.h>

struct cluster;
struct config;
struct consensus;

/* Return whether server `id` of raft's configuration has never been up, and was not evicted. */
bool initial_member_is_absent(const struct cluster *c, uint32_t id);
/* Return whether a new node has joined at an initial member's `address`, and is not in Raft's
 * configuration yet. */
bool initial_address_is_taken(const struct cluster *c, const struct consensus *raft,
                              const char *address);
/* Find an initial member that has never been up, by the name or address `text`. Returns its id, or
 * 0. */
uint32_t absent_member_find(const struct cluster *c, const struct consensus *raft,
                            const struct config *file, const char *text);
/* Get the id of an absent initial member that can never come up, because a member has taken its
 * name or its address, or because it has left raft's configuration and still has a key; 0: none. */
uint32_t absent_member_find_replaced(const struct cluster *c, const struct consensus *raft,
                                     const struct config *file);

#endif
