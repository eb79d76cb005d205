/* The daemon's part in running a disk witness: it starts this node's arbiter (arbiter.h), and
 * decides when the witness is to move to the other node. Nothing here touches the shared disk.
 *
 *   witness.poll {uuid, trouble, challenges, challenged, may_yield}    four times a second
 *     -> {node, version, quorum, stopping, setting, missing, no_member, spare, hand_over, rank}
 *
 * `setting` is nil until this node's replica is current, and "" if the cluster has no witness disk.
 * `missing`: the witness does not work. `spare`: quorum does not depend on the witness. `rank` is
 * neighbour_watch_rate_reachability() while either node challenges the other. The arbiter also
 * polls the witness's own daemon, for its `quorum`.
 *
 * The loss of the witness's host costs the other node its lease. So the witness leaves a node that
 * stops or is paused, and one that runs nothing while the other does. The host also wins a
 * partition, so the witness leaves a node with outdated data. Loop thread. */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_DISK_HOST_H
#define HOLDFAST_NODE_QUORUM_WITNESS_DISK_HOST_H

#include <uv.h>

#include "base/value.h"

struct rpc_request;
struct witness_host;

struct witness_host_config { /* All pointers are borrowed. */
    uv_loop_t *loop;
    const struct config *config;
    struct replica *replica;
    struct self_report *reports;
    struct pulse *pulse;
    uint32_t self;
    struct neighbour_watch *neighbours;
};
struct consensus;

struct witness_host *witness_host_open(const struct witness_host_config *config);
void witness_host_start(struct witness_host *h, struct consensus *consensus);
void witness_host_close(struct witness_host *h);
void witness_host_free(struct witness_host *h); /* Call after the event loop has exited. */

/* Announce that this node is stopping. Returns false while the stop must wait, for a limited time,
 * until the witness daemon has moved to the other node. */
bool witness_host_prepare_shutdown(struct witness_host *h);

/* Return whether this node is trying to take the witness disk from the other node. That lasts for
 * more than a few seconds only if the other node is alive, and defends the disk. */
bool witness_host_competes_for_disk(const struct witness_host *h);

/* Return whether this node may be about to lose the witness disk to the other node. A leader
 * declares no node down meanwhile: the winner would read that from the witness's log, kill its
 * suspended services, and come up as after a cold start. A later declaration is always safe. */
bool witness_host_may_yield_disk(const struct witness_host *h);

/* Answer witness.poll. */
void witness_host_serve_poll(struct witness_host *h, struct rpc_request *r,
                             const struct value *params, bool quorum);
/* Answer witness.step for this node: steps.h. */
void witness_host_serve_setup_step(struct witness_host *h, struct rpc_request *r,
                                   const struct value *params);

#endif
