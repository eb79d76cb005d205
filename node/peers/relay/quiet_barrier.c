/* A read barrier that appends nothing to an idle Raft log: the leader asks the voters for their
 * terms (Raft thesis, section 6.4). In any doubt it appends an entry after all.
 *
 * Invariant: the barrier passes only if no later leader was elected before it began. Such a leader
 * would have raised the term of a majority, and a majority has named this term since. A voter that
 * may have forgotten its term knows no leader, and does not count. Neither does a witness: the
 * former process of a disk witness may still answer, and only a write would expose it. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"
#include "node/peers/relay/private.h"

enum { ANSWER_MS = 500 };

struct term_poll {
    struct relay *relay;
    struct proposal *barrier; /* The waiting read barrier; NULL once it has passed. */
    uint64_t term;
    unsigned voters, agreed, pending;
};

static void count_term_confirmation(struct term_poll *poll, bool agrees)
{
    struct proposal *barrier = poll->barrier;
    struct relay *relay = poll->relay;

    poll->agreed += agrees;
    bool passes = poll->agreed > poll->voters / 2, is_last = --poll->pending == 0;
    if (passes)
        poll->barrier = NULL;
    if (is_last)
        free(poll);
    if (barrier == NULL || !(passes || is_last))
        return;
    if (relay->closing)
        barrier->done(barrier, ERROR_NOT_READY);
    else if (passes)
        barrier->done(barrier, 0);
    else
        consensus_barrier(relay->consensus, barrier);
}

static void on_term_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct term_poll *poll = data;

    count_term_confirmation(poll, code == 0 && value_number(result, "present_term") == poll->term &&
                                      value_number(result, "leader") == poll->relay->self);
}

static bool server_is_non_witness_voter(const struct relay *relay,
                                        const struct consensus_server *server)
{
    const struct node *n = cluster_node(replica_cluster(relay->replica), server->id);

    return server->role == CONSENSUS_VOTER && n != NULL && !n->witness;
}

void read_barrier_without_log_write(struct relay *relay, struct proposal *barrier)
{
    struct bytes params = BYTES_INIT;
    struct consensus_server server;
    struct consensus_end end;
    bool self_counts = false;

    consensus_log_end(relay->consensus, &end);
    if (!relay_rests(relay) || !consensus_is_settled(relay->consensus) ||
        end.index != end.committed) {
        consensus_barrier(relay->consensus, barrier);
        return;
    }
    struct term_poll *poll = xmalloc(sizeof *poll);
    *poll = (struct term_poll){relay, barrier, end.reached, .pending = 1};
    for (unsigned i = 0; consensus_server_at(relay->consensus, i, &server); i++) {
        poll->voters += server.role == CONSENSUS_VOTER;
        if (!server_is_non_witness_voter(relay, &server))
            continue;
        self_counts |= server.id == relay->self;
        struct rpc_conn *conn =
            server.id != relay->self ? peers_get(relay->peers, server.id) : NULL;
        if (conn == NULL)
            continue;
        poll->pending++;
        rpc_call(conn, "peer.log", &params, ANSWER_MS, on_term_answer, poll);
    }
    count_term_confirmation(poll, self_counts);
}
