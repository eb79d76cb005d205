/* Direct renewals: leases that need no disk and no leader. Shared only by the files of
 * node/quorum/lease/.
 *
 * A node sends each request to all voters as a datagram, and they grant it from memory. Once a
 * majority of one configuration has granted requests sent at s or later, the node may run until
 * s + L, where L is direct_lease_ms. Without such a majority it also renews through the Raft log
 * (pulse.h). So a voter that is in doubt simply refuses.
 *
 * Invariant: NODE_DOWN for silence is accepted only after all leases of that incarnation have
 * expired, and no majority grants one afterwards.
 *
 * 1. The leader first commits NODE_SUSPECT. A voter that has applied it grants nothing more, and
 *    only then reports when it last granted. A restarted voter reports its start, and grants
 *    nothing before a read barrier has brought the suspicion back.
 * 2. The leader waits 1.01 L from the reports of a majority. That majority shares a voter with each
 *    majority of its own configuration, and of the previous one.
 * 3. A grant names the newest configuration of the granting node's log. A *plain* lease needs a
 *    majority of voters that have applied that configuration. So the leases of a configuration end
 *    before its successor is committed, and the leader can wait out the older ones (struct
 *    voter_history). Voters of later ones have applied the suspicion.
 * 4. A change of members must not wait for disks, so a node also grants while it has applied only
 *    the configuration before its newest, or has no vote. Such grants make a *joint* lease: a
 *    majority of a configuration and a majority of its direct successor, of nodes that name one of
 *    the two. The majority of the successor ends such leases before a further change is committed.
 *    If the successor is never committed, the majority of the former ends them before another is.
 *    So the waits of 2 and 3 cover them, also those of a leader that knows no joint leases.
 * 5. Only a renewal through the log clears a suspicion, and the NODE_DOWN that names it is then
 *    refused.
 *
 * Like Raft, this needs one process for each voter. So messages from an older generation of a data
 * directory do not count: its copy may have reported in its place.
 *
 * The third voter of a pair (consensus/third_vote.h) has no memory, so the node that casts its vote
 * reports for it that it has never granted. With a share or a bucket that is true, and a node that
 * is alone renews through the log. Fencing takes longer than a lease, so there a node that is armed
 * or has won also grants its own lease in the third voter's name. The other node casts that vote
 * only once this node has been off, or has conceded with nothing running, and neither leaves it
 * armed (node/quorum/witness/pair/round.h). A node that is alone may have to declare its own former
 * incarnation down. The third voter then repeats that node's own report.
 *
 * No step requires that the proposer still leads. tests/model/direct.pml checks the argument. */
#ifndef HOLDFAST_NODE_QUORUM_LEASE_DIRECT_H
#define HOLDFAST_NODE_QUORUM_LEASE_DIRECT_H

#include <uv.h>

#include "node/quorum/lease/direct_rules.h"

struct datagram;
struct member;
struct pulse;

struct direct {
    uv_timer_t retry;
    uint64_t incarnation;  /* The node incarnation whose lease is requested; 0: none. */
    uint64_t round_ms;     /* When the last lease request was sent, not counting retries. */
    uint64_t ungranted_ms; /* Send time of the oldest renewal without a majority; 0: none. */
    uint64_t unleased_ms;  /* Like `ungranted_ms`, but a renewal via Raft also clears it. */
    uint64_t change_ms;    /* When a voter last reported a pending membership change. */
    struct grants grants;
    struct tally replies; /* Send time of the last request that each voter has answered. */
    unsigned retries;     /* Retries of the current lease request. */
    bool saw_other;       /* A reply to the current request named another Raft configuration. */
    bool asks_all;        /* Ask non-voters, too: this node's list of voters may be stale. */
    struct pacing pacing;
    struct contact contact;
    struct voter_history voters;
};

/* ---------------------------------------------------------------- direct_ask.c */

void register_lease_datagram_handlers(struct pulse *p);
/* Ask the voters to renew this node's lease for `incarnation`. With 0, only test connectivity. */
void request_lease_from_voters(struct pulse *p, uint64_t incarnation, uint64_t now);
bool lease_needs_raft_renewal(const struct pulse *p, uint64_t now);
bool node_has_contact_with_quorum(const struct pulse *p, uint64_t now);

/* -------------------------------------------------------------- direct_grant.c */

bool node_id_is_raft_voter(const struct pulse *p, uint32_t id);
struct voter_set get_newest_voter_set(const struct pulse *p);
/* Update the history of voters. Returns false if the newest Raft configuration is not applied. */
bool update_voter_history(struct pulse *p);
struct direct_answer grant_or_refuse_lease(struct pulse *p, uint32_t from,
                                           const struct direct_request *r);
void on_lease_request_datagram(const struct datagram *message, void *data);
/* Set r->silent_ms to the time since this voter last granted the suspected node a lease. Returns
 * false if the local replica lacks the NODE_SUSPECT that `r` refers to. */
bool direct_report(struct pulse *p, struct direct_report *r);
void on_last_grant_query(const struct datagram *message, void *data);

/* ------------------------------------------------------------ direct_suspect.c */

/* Get a time after which no majority has granted a lease renewal of the suspected node `n`. If too
 * few voters have reported, query them and return false. */
bool find_last_majority_grant_time(struct pulse *p, const struct node *n, struct member *m,
                                   uint64_t *ret_ms);
void on_last_grant_report(const struct datagram *message, void *data);

#endif
