/* A node asks the voters for its lease, and counts their answers: node/lease/direct.h.
 *
 * A node repeats each request up to eight times per pulse, until a majority grants it. An
 * incarnation opts in through the log, so raising the level needs no common moment. */
#include <stddef.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "groupmgr/state/level.h"
#include "node/lease/pulse_private.h"
#include "node/peers/datagrams.h"

enum {
    RETRY_MS_MIN = 10,
    HURRY_MS = 60000, /* A node that is cut off for longer asks only once a pulse. */
};

static unsigned retry_ms(const struct pulse *p)
{
    unsigned ms = lease_length_pulse_ms(p) / RETRIES_PER_PULSE;

    return ms < RETRY_MS_MIN ? RETRY_MS_MIN : ms;
}

/* Get after how long without replies the contact with the voters counts as lost. That is longer
 * than any round trip with which Raft works, unless leases would expire meanwhile. */
static uint64_t contact_timeout_ms(const struct pulse *p)
{
    uint64_t period_ms = lease_length_pulse_ms(p), half_ms = pulse_lease_ms(p) / 2;
    uint64_t election_ms = p->config.config->timing.election_ms;

    return period_ms + (election_ms < half_ms ? election_ms : half_ms);
}

bool direct_has_contact(const struct pulse *p, uint64_t now)
{
    return p->direct.contact.last_ms != 0 &&
           now - p->direct.contact.last_ms <= contact_timeout_ms(p);
}

static uint64_t elapsed_ms(uint64_t since_ms, uint64_t now)
{
    return since_ms != 0 && since_ms < now ? now - since_ms : 0;
}

/* COMPAT(level 4): an older leader does not know `owes`. It suspects a node that calls its renewals
 * overdue, unless they reach it through the log. */
static uint64_t overdue_ms(const struct pulse *p, uint64_t now)
{
    uint64_t lease_ms = elapsed_ms(p->direct.unleased_ms, now);

    if (p->owing_ms == 0 || p->phase != PULSE_MEMBER ||
        cluster_level(pulse_state(p)) > DIRECT_LEASE_LEVEL)
        return lease_ms;
    uint64_t report_ms = elapsed_ms(p->owing_ms + lag_limit_ms(pulse_lease_ms(p)), now);

    return lease_ms > report_ms ? lease_ms : report_ms;
}

bool direct_needs_log(const struct pulse *p, uint64_t now)
{
    uint64_t late_ms = lease_length_pulse_ms(p) * 3 / 4;

    return p->phase != PULSE_MEMBER || elapsed_ms(p->owing_ms, now) > late_ms ||
           !node_may_renew_directly(pulse_state(p), p->self, p->incarnation) ||
           (p->direct.ungranted_ms != 0 && now - p->direct.ungranted_ms >= late_ms);
}

/* Return whether this round needs no more answers. The leader must receive the request even if the
 * other voters are a majority, or it would suspect the node. */
static bool round_is_done(const struct pulse *p)
{
    const struct direct *d = &p->direct;
    uint32_t leader = consensus_leader(p->consensus);

    return d->unleased_ms == 0 && d->contact.last_ms >= d->round_ms &&
           (!direct_is_voter(p, leader) || tally_of(&d->replies, leader) >= d->round_ms);
}

static void count_grant(struct pulse *p, uint32_t voter, const struct direct_answer *a)
{
    uint64_t lease_ms = a->lease_ms != 0 ? a->lease_ms : a->joint_ms;
    struct direct *d = &p->direct;

    if (lease_ms == 0 || lease_ms > TIMING_MS_MAX || a->incarnation == 0 ||
        a->incarnation != d->incarnation || a->incarnation != pulse_own_incarnation(p))
        return;
    if (a->change.from != 0)
        d->change_ms = clock_boot_ms();
    d->saw_other |= a->configuration != direct_newest_voters(p).id;
    uint64_t sent_ms = grants_add(&d->grants, voter, a);
    if (sent_ms == 0)
        return;
    INVARIANT(sent_ms >= p->started_ms); /* Only requests of this process count. */
    if (sent_ms >= d->ungranted_ms)
        d->ungranted_ms = 0;
    pulse_extend_lease(p, sent_ms, (uint32_t)lease_ms);
}

static void handle_answer(struct pulse *p, uint32_t voter, const struct direct_answer *a)
{
    struct direct *d = &p->direct;
    uint64_t now = clock_boot_ms();

    if (a->sent_ms < p->started_ms || a->sent_ms > now)
        return; /* Not a request of this process. */
    if (a->generation >= pulse_generation(p, voter))
        count_grant(p, voter, a);
    if (direct_is_voter(p, voter))
        tally_add(&d->replies, voter, 0, a->sent_ms);
    pacing_on_answer(&d->pacing, voter, a->sent_ms, (now - a->sent_ms) / retry_ms(p));
    contact_on_majority_reply(&d->contact,
                              tally_majority(&d->replies, 0, direct_newest_voters(p).count), now,
                              contact_timeout_ms(p));
    if (round_is_done(p))
        uv_timer_stop(&d->retry);
}

static void on_answer(const struct datagram *message, void *data)
{
    struct pulse *p = data;
    struct direct_answer a = {0};
    size_t size = message->len < sizeof a ? offsetof(struct direct_answer, joint_ms) : sizeof a;

    if (!p->closing && direct_decode(message->payload, message->len, &a, size))
        handle_answer(p, message->from, &a);
}

static void send_request_to(struct pulse *p, uint32_t id, const struct direct_request *r)
{
    const struct direct *d = &p->direct;
    uint8_t payload[sizeof *r];

    if (id == p->self || !pacing_allows(&d->pacing, id, d->retries) ||
        (r->sent_ms != d->round_ms && tally_of(&d->replies, id) >= d->round_ms))
        return;
    direct_encode(r, sizeof *r, payload);
    datagrams_send(peers_datagrams(p->peers), id, DATAGRAM_RENEWAL, payload, sizeof payload);
}

/* Send a request to each voter that has not replied in this round. A joint lease may also need the
 * node that gains or loses its vote, which this node's configuration may lack. */
static void send_requests(struct pulse *p, uint64_t now)
{
    const struct direct *d = &p->direct;
    struct direct_request r = {.incarnation = d->incarnation,
                               .sent_ms = now,
                               .overdue_ms = overdue_ms(p, now),
                               .seq = clock_slewed_ms(),
                               .flags = renewal_flags_now(p, now),
                               .position = consensus_position(p->consensus),
                               .generation = pulse_generation(p, p->self),
                               .owes = p->owing_ms != 0};
    uint32_t changing =
        now - d->change_ms < pulse_lease_ms(p) ? (uint32_t)d->grants.change.node : 0;
    struct consensus_server s;

    if (consensus_is_low(p->consensus))
        r.flags |= RENEWAL_LOW;
    for (unsigned i = 0; consensus_server_at(p->consensus, i, &s); i++)
        if (s.id != changing && (s.role == CONSENSUS_VOTER || (d->asks_all && d->retries == 0)))
            send_request_to(p, s.id, &r);
    if (changing != 0)
        send_request_to(p, changing, &r);
    if (!direct_is_voter(p, p->self) && changing != p->self)
        return;
    struct direct_answer own = direct_grant(p, p->self, &r);
    handle_answer(p, p->self, &own);
}

static void on_retry(uv_timer_t *timer)
{
    struct pulse *p = timer->data;

    p->direct.retries++;
    if (round_is_done(p) || p->direct.incarnation != pulse_incarnation_to_renew(p))
        uv_timer_stop(timer);
    else
        send_requests(p, clock_boot_ms());
}

/* Return whether the voters may know direct renewals. A restarted daemon does not know the level
 * yet, and cannot wait for it: its lease is running out. */
static bool may_request_directly(const struct pulse *p)
{
    return cluster_level(pulse_state(p)) >= DIRECT_LEASE_LEVEL ||
           (p->phase == PULSE_RESUMING && p->config.config->functional_level >= DIRECT_LEASE_LEVEL);
}

void direct_request_renewal(struct pulse *p, uint64_t incarnation, uint64_t now)
{
    struct direct *d = &p->direct;

    if (p->closing)
        return;
    uv_timer_stop(&d->retry);
    direct_update_voters(p);
    if (incarnation != d->incarnation) {
        d->incarnation = incarnation;
        d->ungranted_ms = d->unleased_ms = 0;
        d->grants = (struct grants){0};
    }
    if (!direct_is_voter(p, p->self))
        d->contact.since_ms = now; /* No node sends its requests here. */
    if (!may_request_directly(p) || (incarnation == 0 && !direct_is_voter(p, p->self)))
        return;
    d->round_ms = now;
    d->retries = 0;
    d->asks_all = d->saw_other && (d->asks_all || d->ungranted_ms != 0);
    d->saw_other = false;
    if (incarnation != 0 && d->ungranted_ms == 0)
        d->ungranted_ms = now;
    if (incarnation != 0 && d->unleased_ms == 0)
        d->unleased_ms = now;
    if (now - (d->contact.last_ms != 0 ? d->contact.last_ms : p->started_ms) < HURRY_MS)
        uv_timer_start(&d->retry, on_retry, retry_ms(p), retry_ms(p));
    send_requests(p, now);
}

void direct_start(struct pulse *p)
{
    if (p->peers == NULL)
        return;
    struct datagrams *datagrams = peers_datagrams(p->peers);

    datagrams_handle(datagrams, DATAGRAM_RENEWAL, direct_on_request, p);
    datagrams_handle(datagrams, DATAGRAM_RENEWED, on_answer, p);
    datagrams_handle(datagrams, DATAGRAM_INQUIRY, direct_on_inquiry, p);
    datagrams_handle(datagrams, DATAGRAM_REPORT, direct_on_report, p);
}
