#include "node/peers/relay/relay.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/peers/relay/private.h"

static void on_retry(void *data)
{
    struct relay *relay = data;
    uint64_t now = clock_boot_ms();

    changes_expire(relay, now);
    reads_expire(relay, now);
    changes_send_waiting(relay);
    reads_start_barrier(relay);
    if (relay->changes == NULL && !reads_waiting(relay))
        loop_timer_stop(&relay->retry);
}

void relay_schedule_retry(struct relay *relay)
{
    if (!relay->closing && !loop_timer_is_pending(&relay->retry))
        loop_timer_start(&relay->retry, on_retry, RELAY_RETRY_MS, RELAY_RETRY_MS);
}

uint64_t relay_clock_ms(struct relay *relay)
{
    relay->missed_ms += vm_pause_poll(&relay->pause);
    return clock_boot_ms() + relay->missed_ms;
}

struct relay *relay_open(uv_loop_t *loop, uint32_t self)
{
    struct relay *relay = xcalloc(1, sizeof *relay);

    relay->loop = loop;
    relay->self = self;
    relay->waiting.tail = &relay->waiting.first;
    relay->in_flight.tail = &relay->in_flight.first;
    relay->catching.tail = &relay->catching.first;
    loop_timer_init(&relay->retry, loop, relay);
    return relay;
}

void relay_start(struct relay *relay, struct consensus *consensus, struct peers *peers)
{
    relay->consensus = consensus;
    relay->peers = peers;
}

void relay_set_disk_space_checker(struct relay *relay, struct space *space)
{
    relay->space = space;
}

void relay_set_replica(struct relay *relay, const struct replica *replica)
{
    relay->replica = replica;
}

uint64_t relay_get_known_cluster_time(const struct relay *relay)
{
    uint64_t now_ms = relay->replica != NULL ? cluster_call_ms(replica_cluster(relay->replica)) : 0;

    return now_ms > relay->told_now_ms ? now_ms : relay->told_now_ms;
}

/* While the Raft log is idle, the cluster's time is an estimate. An error is harmless: a command
 * with a wrong deadline (`until_ms`) is refused, but updates the time, and is retried. */
uint64_t relay_estimate_cluster_time(const struct relay *relay)
{
    enum { MARGIN_MS = 1000 }; /* Allows for clock skew between this node and the leader. */
    uint64_t reached_ms = relay_get_known_cluster_time(relay);

    if (!relay_rests(relay))
        return reached_ms;
    const struct cluster *c = replica_cluster(relay->replica);
    uint64_t now_ms = cluster_call_ms(c) + (replica_now_ms(relay->replica) - cluster_now_ms(c));

    return now_ms > reached_ms + MARGIN_MS ? now_ms - MARGIN_MS : reached_ms;
}

void relay_close(struct relay *relay)
{
    assert(!relay->closing);
    relay->closing = true;
    uv_close((uv_handle_t *)&relay->retry.handle, NULL);
    changes_abort(relay, ERROR_CLUSTER_NODE_SHUTTING_DOWN);
    reads_abort(relay, ERROR_CLUSTER_NODE_SHUTTING_DOWN);
}

void relay_free(struct relay *relay)
{
    free(relay);
}

void relay_on_leadership(struct relay *relay)
{
    if (relay->closing || relay->consensus == NULL)
        return;
    uint32_t leader =
        consensus_is_leader(relay->consensus) ? relay->self : consensus_leader(relay->consensus);
    if (leader != 0) {
        changes_recall(relay, leader);
        reads_recall(relay, leader);
    }
    changes_send_waiting(relay);
    reads_start_barrier(relay);
}

void relay_on_peer_connected(struct relay *relay)
{
    relay_on_leadership(relay);
}

void relay_on_applied(struct relay *relay)
{
    reads_caught_up(relay);
}
