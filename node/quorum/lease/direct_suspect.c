/* The leader suspects a silent node, and collects the voters' reports:
 * node/quorum/lease/direct.h. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/third_vote.h"
#include "net/message.h"
#include "node/peers/datagrams.h"
#include "node/quorum/lease/pulse_private.h"

/* The voters' reports of when they last granted a lease to one suspected node. */
struct grant_reports {
    uint64_t suspicion, configuration;
    uint64_t began_ms, next_ms; /* When the voters were first asked, and when to ask again. */
    struct tally reports; /* UINT64_MAX minus each grant time, so the earliest ranks highest. */
};

struct suspicion_proposal {
    struct proposal proposal; /* Must be first: it is cast to this struct. */
    struct member *member;
};

static void on_node_suspect_proposal_done(struct proposal *proposal, uint32_t)
{
    ((struct suspicion_proposal *)proposal)->member->suspect_proposed = false;
    free(proposal);
}

/* Propose NODE_SUSPECT directly, not through the relay, which would forward it to the next leader.
 * That leader may have received the node's lease renewals all along. */
void propose_node_suspect(struct pulse *p, const struct node *n)
{
    struct command cmd = {.kind = COMMAND_NODE_SUSPECT,
                          .node_suspect = {n->id, n->incarnation, n->renewed_seq}};
    struct member *m = pulse_member(p, n->id);
    struct message encoded;

    if (m == NULL || m->suspect_proposed || !node_has_contact_with_quorum(p, clock_boot_ms()))
        return;
    struct suspicion_proposal *s = xmalloc(sizeof *s);

    *s = (struct suspicion_proposal){.proposal.done = on_node_suspect_proposal_done, .member = m};
    m->suspect_proposed = true;
    log_info("pulse", "node %s is not renewing its lease: asking the voters to stop granting it",
             n->name);
    command_write(&cmd, message_begin(&encoded));
    const struct bytes *bytes = message_bytes(&encoded);
    consensus_propose_urgent(p->consensus, bytes->data, bytes->len, &s->proposal);
    message_release(&encoded);
}

/* Get the voters' reports about the suspected node `n`; NULL during a membership change. */
static struct grant_reports *get_or_reset_grant_reports(struct pulse *p, const struct node *n,
                                                        const struct member *m)
{
    struct grant_reports **place = &p->grant_reports[m - p->members];

    if (!update_voter_history(p))
        return NULL;
    if (*place == NULL)
        *place = xcalloc(1, sizeof **place);
    struct grant_reports *q = *place;
    uint64_t configuration = p->direct.voters.applied.id;

    if (q->suspicion != n->suspicion || q->configuration != configuration)
        *q = (struct grant_reports){n->suspicion, configuration, .began_ms = clock_boot_ms()};
    return q;
}

/* Record that `voter` last granted the suspected node a lease `silent_ms` ago. Network delay and
 * rounding up make the grant seem later, which is safe: the leader only waits longer. */
static void record_last_grant_time(struct grant_reports *q, uint32_t voter, uint64_t silent_ms)
{
    uint64_t now = clock_boot_ms();

    tally_set_voter_timestamp(&q->reports, voter, 0,
                              UINT64_MAX - (silent_ms < now ? now - silent_ms + 1 : 1));
}

void on_last_grant_report(const struct datagram *message, void *data)
{
    struct pulse *p = data;
    struct direct_report r;

    if (p->closing || !lease_datagram_decode(message->payload, message->len, &r, sizeof r))
        return;
    const struct node *n = cluster_node(pulse_state(p), (uint32_t)r.node);
    const struct member *m = n != NULL ? pulse_member(p, n->id) : NULL;
    struct grant_reports *q =
        m != NULL && n->suspicion == r.suspicion ? get_or_reset_grant_reports(p, n, m) : NULL;

    if (q == NULL || !node_id_is_raft_voter(p, message->from))
        return;
    record_last_grant_time(q, message->from, r.silent_ms);
    lead_check_leases_soon(p);
}

/* Ask the voters that have not reported when they last granted the suspected node a lease. They
 * usually apply NODE_SUSPECT within milliseconds, so the retry interval begins short. */
static void request_last_grant_times(struct pulse *p, const struct node *n, struct grant_reports *q,
                                     uint64_t now)
{
    struct direct_report r = {.node = n->id, .suspicion = n->suspicion};
    uint64_t pause_ms = 1 + (now - q->began_ms) / 4;
    uint64_t most_ms = p->config.config->timing.heartbeat_ms;
    uint8_t payload[sizeof r];
    struct consensus_server s;

    q->next_ms = now + (pause_ms < most_ms ? pause_ms : most_ms);
    lease_datagram_encode(&r, sizeof r, payload);
    for (unsigned i = 0; consensus_server_at(p->consensus, i, &s); i++) {
        if (s.role != CONSENSUS_VOTER || tally_get_voter_timestamp(&q->reports, s.id) != 0)
            continue;
        if (s.id != p->self)
            datagrams_send(peers_get_datagrams(p->peers), s.id, DATAGRAM_INQUIRY, payload,
                           sizeof r);
        else if (direct_report(p, &r))
            record_last_grant_time(q, s.id, r.silent_ms);
    }
    if (!consensus_casts_third_vote(p->consensus))
        return;
    /* The third voter has granted this node a lease only when this node itself has. */
    if (n->id != p->self)
        record_last_grant_time(q, THIRD_VOTER, UINT64_MAX);
    else if (direct_report(p, &r))
        record_last_grant_time(q, THIRD_VOTER, r.silent_ms);
}

bool find_last_majority_grant_time(struct pulse *p, const struct node *n, struct member *m,
                                   uint64_t *ret_ms)
{
    struct grant_reports *q = get_or_reset_grant_reports(p, n, m);
    const struct voter_history *voters = &p->direct.voters;
    uint64_t now = clock_boot_ms();

    INVARIANT(n->suspicion != 0);
    if (q == NULL)
        return false;
    if (now >= q->next_ms)
        request_last_grant_times(p, n, q, now);
    uint64_t last_ms =
        UINT64_MAX - tally_get_majority_timestamp(&q->reports, 0, voters->applied.count);
    if (last_ms == UINT64_MAX)
        return false;
    *ret_ms = last_ms > voters->floor_ms ? last_ms : voters->floor_ms;
    return true;
}
