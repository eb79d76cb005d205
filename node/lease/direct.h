/* Direct renewals: leases that need no disk and no leader. Shared only by the files of node/lease/.
 *
 * A node sends each request to all voters as a datagram, and they grant it from memory. Once a
 * majority of one configuration has granted requests sent at s or later, the node may run until
 * s + L. Without such a majority it also renews through the log (pulse.h). So a voter that is in
 * doubt simply refuses.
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
 * No step requires that the proposer still leads. tests/model/direct.pml checks the argument. */
#ifndef HOLDFAST_NODE_LEASE_DIRECT_H
#define HOLDFAST_NODE_LEASE_DIRECT_H

#include <uv.h>

#include "node/lease/direct_rules.h"

struct datagram;
struct member;
struct pulse;

struct direct {
    uv_timer_t retry;
    uint64_t incarnation;  /* Whose lease is requested; 0: none. */
    uint64_t round_ms;     /* When the last regular request was sent. */
    uint64_t ungranted_ms; /* The oldest request that no majority has granted; 0: none. */
    uint64_t unleased_ms;  /* Like `ungranted_ms`, but the log has not renewed it either. */
    uint64_t change_ms;    /* When an answer last named a change of members. */
    struct grants grants;
    struct tally replies; /* Sending times, whether granted or refused. */
    unsigned retries;     /* In this round. */
    bool saw_other;       /* A grant of this round has named another configuration than its own. */
    bool asks_all;        /* The voters that this node knows may not be the present ones. */
    struct pacing pacing;
    struct contact contact;
    struct voter_history voters;
};

/* ---------------------------------------------------------------- direct_ask.c */

void direct_start(struct pulse *p);
/* Ask the voters to renew the lease of `incarnation`. With 0, only test the contact with them. */
void direct_request_renewal(struct pulse *p, uint64_t incarnation, uint64_t now);
/* Return whether this node must renew its lease through the log. */
bool direct_needs_log(const struct pulse *p, uint64_t now);
/* Return whether a majority of the voters has lately replied to this node. */
bool direct_has_contact(const struct pulse *p, uint64_t now);

/* -------------------------------------------------------------- direct_grant.c */

bool direct_is_voter(const struct pulse *p, uint32_t id);
struct voter_set direct_newest_voters(const struct pulse *p);
/* Update `voters`, and return whether it has the newest configuration of this node's log. */
bool direct_update_voters(struct pulse *p);
struct direct_answer direct_grant(struct pulse *p, uint32_t from, const struct direct_request *r);
void direct_on_request(const struct datagram *message, void *data);
/* Fill in `r->silent_ms`. Returns false unless that suspicion is in force in this replica. */
bool direct_report(struct pulse *p, struct direct_report *r);
void direct_on_inquiry(const struct datagram *message, void *data);

/* ------------------------------------------------------------ direct_suspect.c */

/* Get a time after which the suspected node `n` has sent no request that a majority grants. Returns
 * false if too few voters have reported, and asks them. */
bool direct_last_grant_time(struct pulse *p, const struct node *n, struct member *m,
                            uint64_t *ret_ms);
void direct_on_report(const struct datagram *message, void *data);

#endif
