/* Changes and reads the cluster's state from any node, by way of the leader.
 *
 * A change goes to the leader, here or on another node, and is tried again across changes of the
 * leader until its deadline. A command with a (client, sequence) is applied once, however often it
 * is sent (node/peers/relay/relay_changes.c); a command without one does no harm if it is applied
 * twice. A read waits until this copy holds everything that was committed when the read began. All
 * reads that wait share one barrier.
 *
 * Invariant of reads: a barrier that answers for a read was begun after that read. So a read joins
 * the next barrier, never the one under way. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_RELAY_RELAY_H
#define HOLDFAST_NODE_PEERS_RELAY_RELAY_H

#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "consensus/consensus.h"
#include "groupmgr/groupmgr.h"

struct relay;
struct peers;
struct replica;
struct space;
struct rpc_request;
struct value;

/* `consensus` may be NULL until relay_start(). */
struct relay *relay_open(uv_loop_t *loop, uint32_t self);
void relay_start(struct relay *relay, struct consensus *consensus, struct peers *peers);
/* Everything that waits ends with ERROR_CLUSTER_NODE_SHUTTING_DOWN. */
void relay_close(struct relay *relay);
void relay_free(struct relay *relay); /* Once the loop has run. */

/* Have this node, as leader, refuse the commands for which there is no space (space_refuses()),
 * before they are proposed. `space` is borrowed. */
void relay_set_disk_space_checker(struct relay *relay, struct space *space);

/* Take the cluster's time from `replica` (borrowed), to inform clients until when their calls may
 * be applied. */
void relay_set_replica(struct relay *relay, const struct replica *replica);
/* Get the highest value of cluster_call_ms() that this node knows the cluster has reached, or
 * will have reached with the next entry if the log rests. */
uint64_t relay_estimate_cluster_time(const struct relay *relay);

/* Have `cmd` (copied) applied within `timeout_ms`. Returns false if `cmd` is too large; `done` is
 * then not called. Otherwise `done` is called exactly once, later. If `code` is 0, `done` gets the
 * reply. Otherwise `code` says why there is no reply: ERROR_CLUSTER_NO_QUORUM (no leader in all
 * that time; a client's call was not done), ERROR_TIMEOUT (`reply` has only a detail, which says
 * whether a client's call may have been done), ERROR_DISK_FULL. If a client's call may already be
 * in a log, it expires CALL_MS_MAX after it was sent, whatever `timeout_ms` is: see
 * node/peers/relay/relay_changes.c. `done` may be NULL. */
typedef void (*change_done)(uint32_t code, const struct reply *reply, void *data);
bool relay_change(struct relay *relay, const struct command *cmd, unsigned timeout_ms,
                  change_done done, void *data);

/* Call `done` when this copy is as new as the cluster was at this call. If this copy cannot catch
 * up because this node's log waits for its disk, `done` gets ERROR_DISK_FULL. */
typedef void (*read_done)(uint32_t code, void *data);
void relay_read(struct relay *relay, unsigned timeout_ms, read_done done, void *data);
/* Like relay_read(), but take the leader's word for how far the log is applied. This adds no entry
 * to the log, so unauthenticated clients may cause it. It is not linearizable: the leader may have
 * been deposed without knowing it. `done` may be called from inside. */
void relay_glance(struct relay *relay, unsigned timeout_ms, read_done done, void *data);
/* Like relay_read(), but a log that rests (node/quorum/lease/idle_log.h) is not woken. So the
 * state's time and the numbers of renewals may be old. `done` may be called from inside. */
void relay_read_quietly(struct relay *relay, unsigned timeout_ms, read_done done, void *data);
/* Ask the leader to wake the log. The request may be lost. */
void relay_wake(struct relay *relay);
/* Return whether any relay_read() of this process has succeeded. Until then this copy may lack all
 * that was committed while the daemon was down. */
bool relay_has_caught_up(const struct relay *relay);

/* Serve another node that forwards a change or asks for a barrier. */
void relay_serve_propose(struct relay *relay, struct rpc_request *request,
                         const struct value *params);
void relay_serve_barrier(struct relay *relay, struct rpc_request *request,
                         const struct value *params);

/* Events that may let waiting calls go on. */
void relay_on_leadership(struct relay *relay);
void relay_on_peer_connected(struct relay *relay);
void relay_on_applied(struct relay *relay);

#endif
