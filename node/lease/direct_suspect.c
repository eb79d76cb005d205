/* The leader suspects a silent node, and collects the voters' reports: node/lease/direct.h. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/message.h"
#include "node/lease/pulse_private.h"
#include "node/peers/datagrams.h"

/* The reports of the voters of one configuration on one suspicion. */
struct grant_reports {
    uint64_t suspicion, configuration;
    uint64_t began_ms, next_ms; /* When the voters were first asked, and when to ask again. */
    struct tally reports; /* UINT64_MAX minus the time of the last grant: earlier is higher. */
};

struct suspicion_proposal {
    struct proposal proposal; /* Must be first: it is cast to this struct. */
    struct member *member;
};

static void on_suspicion_proposed(struct proposal *proposal, uint32_t code)
{
    (void)code;
    ((struct suspicion_proposal *)proposal)->member->suspect_proposed = false;
    free(proposal);
}

/* The command does not go through the relay. That would pass it on to the next leader, which may
 * have received the node's renewals all along. */
void pulse_suspect(struct pulse *p, const struct node *n)
{
    struct command cmd = {.kind = COMMAND_NODE_SUSPECT,
                          .node_suspect = {n->id, n->incarnation, n->renewed_seq}};
    struct member *m = pulse_member(p, n->id);
    struct message encoded;

    if (m == NULL || m->suspect_proposed || !direct_has_contact(p, clock_boot_ms()))
        return;
    struct suspicion_proposal *s = xmalloc(sizeof *s);

    *s = (struct suspicion_proposal){.proposal.done = on_suspicion_proposed, .member = m};
    m->suspect_proposed = true;
    log_info("pulse", "node %s is not renewing its lease: asking the voters to stop granting it",
             n->name);
    command_write(&cmd, message_begin(&encoded));
    const struct bytes *bytes = message_bytes(&encoded);
    consensus_propose_urgent(p->consensus, bytes->data, bytes->len, &s->proposal);
    message_release(&encoded);
}

/* Get the voters' reports about `n`; NULL while the configuration changes. */
static struct grant_reports *grant_reports_of(struct pulse *p, const struct node *n,
                                              const struct member *m)
{
    struct grant_reports **place = &p->grant_reports[m - p->members];

    if (!direct_update_voters(p))
        return NULL;
    if (*place == NULL)
        *place = xcalloc(1, sizeof **place);
    struct grant_reports *q = *place;
    uint64_t configuration = p->direct.voters.applied.id;

    if (q->suspicion != n->suspicion || q->configuration != configuration)
        *q = (struct grant_reports){n->suspicion, configuration, .began_ms = clock_boot_ms()};
    return q;
}

/* Record when `voter` last granted a lease. The report's delay, and the millisecond for rounding,
 * only make the grant seem later, which is safe. */
static void note_report(struct grant_reports *q, uint32_t voter, uint64_t silent_ms)
{
    uint64_t now = clock_boot_ms();

    tally_add(&q->reports, voter, 0, UINT64_MAX - (silent_ms < now ? now - silent_ms + 1 : 1));
}

void direct_on_report(const struct datagram *message, void *data)
{
    struct pulse *p = data;
    struct direct_report r;

    if (p->closing || !direct_decode(message->payload, message->len, &r, sizeof r))
        return;
    const struct node *n = cluster_node(pulse_state(p), (uint32_t)r.node);
    const struct member *m = n != NULL ? pulse_member(p, n->id) : NULL;
    struct grant_reports *q =
        m != NULL && n->suspicion == r.suspicion ? grant_reports_of(p, n, m) : NULL;

    if (q == NULL || !direct_is_voter(p, message->from))
        return;
    note_report(q, message->from, r.silent_ms);
    lead_check_leases_soon(p);
}

/* Ask the voters that have not reported. They usually apply the suspicion within milliseconds, so
 * the pauses begin short. */
static void request_reports(struct pulse *p, const struct node *n, struct grant_reports *q,
                            uint64_t now)
{
    struct direct_report r = {.node = n->id, .suspicion = n->suspicion};
    uint64_t pause_ms = 1 + (now - q->began_ms) / 4;
    uint64_t most_ms = p->config.config->timing.heartbeat_ms;
    uint8_t payload[sizeof r];
    struct consensus_server s;

    q->next_ms = now + (pause_ms < most_ms ? pause_ms : most_ms);
    direct_encode(&r, sizeof r, payload);
    for (unsigned i = 0; consensus_server_at(p->consensus, i, &s); i++) {
        if (s.role != CONSENSUS_VOTER || tally_of(&q->reports, s.id) != 0)
            continue;
        if (s.id != p->self)
            datagrams_send(peers_datagrams(p->peers), s.id, DATAGRAM_INQUIRY, payload, sizeof r);
        else if (direct_report(p, &r))
            note_report(q, s.id, r.silent_ms);
    }
}

bool direct_last_grant_time(struct pulse *p, const struct node *n, struct member *m,
                            uint64_t *ret_ms)
{
    struct grant_reports *q = grant_reports_of(p, n, m);
    const struct voter_history *voters = &p->direct.voters;
    uint64_t now = clock_boot_ms();

    INVARIANT(n->suspicion != 0);
    if (q == NULL)
        return false;
    if (now >= q->next_ms)
        request_reports(p, n, q, now);
    uint64_t last_ms = UINT64_MAX - tally_majority(&q->reports, 0, voters->applied.count);
    if (last_ms == UINT64_MAX)
        return false;
    *ret_ms = last_ms > voters->floor_ms ? last_ms : voters->floor_ms;
    return true;
}
