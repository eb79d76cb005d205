/* A voter grants leases, and reports when it last did: node/lease/direct.h. */
#include "base/clock.h"
#include "base/digest.h"
#include "node/lease/pulse_private.h"
#include "node/peers/datagrams.h"

bool direct_is_voter(const struct pulse *p, uint32_t id)
{
    enum consensus_role role;

    return consensus_role_of(p->consensus, id, &role) && role == CONSENSUS_VOTER;
}

struct voter_set direct_newest_voters(const struct pulse *p)
{
    struct voter_set set = {.own_changes = consensus_changes_begun(p->consensus)};
    struct consensus_server s;

    for (unsigned i = 0; consensus_server_at(p->consensus, i, &s); i++) {
        uint64_t id = s.id;
        uint8_t bytes[sizeof id];

        if (s.role != CONSENSUS_VOTER)
            continue;
        direct_encode(&id, sizeof id, bytes);
        set.digest += digest_bytes(bytes, sizeof bytes);
        set.count++;
    }
    set.id = set.digest + consensus_configuration(p->consensus);
    set.led_term = consensus_is_leader(p->consensus) ? consensus_term(p->consensus) : 0;
    return set;
}

bool direct_follow_voters(struct pulse *p)
{
    struct voter_set set = direct_newest_voters(p);

    if (set.id != p->direct.voters.applied.id &&
        (consensus_applied_index(p->consensus) < consensus_configuration(p->consensus) ||
         consensus_is_catching_up(p->consensus)))
        return false;
    voter_history_note(&p->direct.voters, &set, clock_boot_ms());
    return true;
}

/* The disk witness never grants: its process on a former host may still run, and only a write to
 * the disk would show that. */
static bool is_disk_witness(const struct pulse *p)
{
    return p->config.config->witness_host != 0;
}

static bool may_grant(struct pulse *p)
{
    return direct_follow_voters(p) && direct_is_voter(p, p->self) && !is_disk_witness(p) &&
           relay_has_caught_up(p->config.relay);
}

struct direct_answer direct_grant(struct pulse *p, uint32_t from, const struct direct_request *r)
{
    struct direct_answer a = {.incarnation = r->incarnation,
                              .sent_ms = r->sent_ms,
                              .generation = pulse_generation(p, p->self)};
    const struct node *n = cluster_node(pulse_state(p), from);
    struct member *m = n != NULL && n->incarnation == r->incarnation ? pulse_member(p, from) : NULL;
    uint64_t now = clock_boot_ms();

    if (m == NULL || r->generation < pulse_generation(p, from))
        return a;
    m->asked_ms = now;
    lead_hear(p, &(struct renewal){from, r->incarnation, r->seq, (uint32_t)r->flags}, r->position);
    if (!node_may_renew_directly(pulse_state(p), from, r->incarnation))
        return a;
    if (r->overdue_ms < now - m->leased_ms)
        m->leased_ms = now - r->overdue_ms;
    if (!may_grant(p))
        return a;
    m->granted_ms = now;
    a.lease_ms = n->life.lease_ms;
    a.configuration = p->direct.voters.applied.id;
    a.voters = p->direct.voters.applied.count;
    return a;
}

void direct_on_request(const struct datagram *message, void *data)
{
    struct pulse *p = data;
    struct direct_request r;

    if (p->closing || !direct_decode(message->payload, message->len, &r, sizeof r))
        return;
    struct direct_answer a = direct_grant(p, message->from, &r);
    uint8_t payload[sizeof a];

    direct_encode(&a, sizeof a, payload);
    datagram_answer(message, DATAGRAM_RENEWED, payload, sizeof a);
}

bool direct_report(struct pulse *p, struct direct_report *r)
{
    const struct node *n = cluster_node(pulse_state(p), (uint32_t)r->node);
    const struct member *m = n != NULL ? pulse_member(p, n->id) : NULL;

    if (m == NULL || n->suspicion == 0 || n->suspicion != r->suspicion)
        return false;
    /* A former daemon may have granted a lease just before this one started. */
    uint64_t last_ms = m->granted_ms > p->started_ms ? m->granted_ms : p->started_ms;

    r->silent_ms = is_disk_witness(p) ? UINT64_MAX : clock_boot_ms() - last_ms;
    return true;
}

void direct_on_inquiry(const struct datagram *message, void *data)
{
    struct pulse *p = data;
    struct direct_report r;
    uint8_t payload[sizeof r];

    if (p->closing || !direct_decode(message->payload, message->len, &r, sizeof r) ||
        !direct_report(p, &r))
        return;
    direct_encode(&r, sizeof r, payload);
    datagram_answer(message, DATAGRAM_REPORT, payload, sizeof r);
}
