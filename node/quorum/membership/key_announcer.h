/* Updates the replicated state from this node's keyring, the reverse of
 * keyring_update_from_state().
 *
 * - Adds this node's key to the state. After a change of key, the state lists the new key first and
 *   the old one second, so that the other nodes replace their connections; a lease later the old
 *   one goes.
 * - Adds the keys of the initial members that have authenticated to this node.
 * - Removes an evicted node from the keyring once raft's configuration has dropped it.
 * - A keyring that is ahead of a current state has its list from a log that was lost. It takes the
 *   list of the state; but if that would open the cluster, the cluster is secured again.
 *
 * Everything is read off the state and the keyring, so a restart in between does no harm.
 * Invariant: each command names the keys that it replaces, and is refused if the node has others.
 * So a late copy of a command never brings an old key back. Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_KEY_ANNOUNCER_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_KEY_ANNOUNCER_H

#include <stdint.h>
#include <uv.h>

struct consensus;
struct key_announcer;
struct keyring;
struct peers;
struct relay;
struct replica;

struct key_announcer *key_announcer_open(uv_loop_t *loop, struct keyring *keyring,
                                         struct replica *replica, struct relay *relay);
void key_announcer_start(struct key_announcer *a, struct consensus *consensus, struct peers *peers);
/* Propose the node keys that the cluster state lacks. Call this after each applied Raft entry. */
void key_announcer_on_applied(struct key_announcer *a);
void key_announcer_close(struct key_announcer *a);
void key_announcer_free(struct key_announcer *a); /* Call after the event loop has exited. */

#endif
