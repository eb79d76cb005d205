/* Compares this node's wall clock with that of the first node that is up: one call a minute. */
#include <stdlib.h>

#include "base/clock.h"
#include "net/rpc/rpc.h"
#include "node/checks/drift.h"
#include "node/checks/standby_private.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum { ROUTINE_MS = 60000, DIFFERING_MS = 2000, ANSWER_MS = 2000 };

static void set_clock_result(struct standby *s, struct standby_clock clock)
{
    s->changed |= clock.against != s->clock.against;
    s->clock = clock;
}

static void on_peer_clock_reply(uint32_t code, const char *, const struct value *result, void *data)
{
    struct standby *s = data;

    if (code == 0) {
        struct clock_offset offset = clock_offset_read(result, s->clock_asked_ms);
        bool differs = clock_offsets_differ(offset, (struct clock_offset){0});

        set_clock_result(s, (struct standby_clock){differs ? s->clock_asked : 0,
                                                   (uint64_t)llabs(offset.ahead_ms)});
    }
    s->clock_asked = 0;
}

void standby_compare_clock(struct standby *s)
{
    const struct cluster *c = replica_cluster(s->config.replica);
    const struct node *first = cluster_next_node(c, NULL);
    uint64_t now_ms = clock_boot_ms(), pause_ms = s->clock.against != 0 ? DIFFERING_MS : ROUTINE_MS;

    if (s->clock_asked != 0 || (s->clock_asked_ms != 0 && now_ms < s->clock_asked_ms + pause_ms))
        return;
    while (first != NULL && first->state == NODE_DOWN)
        first = cluster_next_node(c, first);
    if (first == NULL || first->id == s->config.self) {
        set_clock_result(s, (struct standby_clock){0});
        return;
    }
    struct rpc_conn *conn = peers_get(s->config.peers, first->id);
    if (conn == NULL)
        return;
    s->clock_asked = first->id;
    s->clock_asked_ms = now_ms;
    rpc_call(conn, "peer.clock", NULL, ANSWER_MS, on_peer_clock_reply, s);
}

void standby_compare_clock_soon(struct standby *s)
{
    if (s->clock_asked == 0)
        s->clock_asked_ms = 0;
}
