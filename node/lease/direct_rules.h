/* The messages and the arithmetic of direct renewals (node/lease/direct.h). Pure. Times are
 * clock_boot_ms() of the node that keeps the struct. */
#ifndef HOLDFAST_NODE_LEASE_DIRECT_RULES_H
#define HOLDFAST_NODE_LEASE_DIRECT_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "groupmgr/groupmgr.h"

/* ------------------------------------------------------------------- messages */

/* On the wire, a message is its members as little-endian numbers. A reader ignores what follows the
 * members that it knows, so add members only at the end. COMPAT(level 4): older nodes send nothing
 * from `owes` and from `joint_ms` on, which reads as 0. */
struct direct_request {
    uint64_t incarnation; /* 0: the node only tests whether it reaches the voters. */
    uint64_t sent_ms;
    uint64_t overdue_ms; /* For how long the node has asked without getting a lease. */
    uint64_t seq, flags; /* As in struct renewal. */
    uint64_t position;   /* Entries that the node has applied. */
    uint64_t generation; /* Of the sender's data directory. */
    uint64_t owes;       /* As in struct node_progress. */
};

/* A configuration and its direct successor, each as `id` and `count` of struct voter_set. */
struct direct_change {
    uint64_t from, from_voters; /* 0: there is no change. */
    uint64_t to, to_voters;
    uint64_t node; /* It votes in only one of the two; 0: the voters are the same. */
};

struct direct_answer {
    uint64_t incarnation, sent_ms;  /* Of the request. */
    uint64_t lease_ms;              /* 0: refused, or granted only for a joint lease. */
    uint64_t configuration, voters; /* The sender's newest struct voter_set: `id` and `count`. */
    uint64_t generation;
    uint64_t joint_ms;     /* Replaces `lease_ms` if the grant counts only for a joint lease, */
    uint64_t is_non_voter; /* because the sender has no vote in `configuration`, */
    struct direct_change change; /* or has applied only the configuration before it. */
};

/* The leader's question about a suspected node, and a voter's reply. */
struct direct_report {
    uint64_t node, suspicion;
    uint64_t silent_ms; /* In the reply: the voter has granted the node nothing for so long. */
};

/* Convert a datagram's struct of `size` bytes to or from its form on the wire. */
void direct_encode(const void *message, size_t size, uint8_t *ret);
bool direct_decode(const uint8_t *payload, size_t len, void *ret, size_t size);

/* ---------------------------------------------------------------------- tally */

/* The highest value, such as a time, that each voter has sent. A zeroed struct is empty. */
struct tally {
    unsigned count;
    struct tally_entry {
        uint32_t voter;
        uint64_t key, value;
    } entries[NODES_MAX];
};

/* Note a value, unless the voter has given a higher one. A full tally forgets its lowest. */
void tally_add(struct tally *t, uint32_t voter, uint64_t key, uint64_t value);
uint64_t tally_of(const struct tally *t, uint32_t voter); /* 0: none. */
/* Get the highest value that more than half of `voters` have reached with `key`; 0: none. */
uint64_t tally_majority(const struct tally *t, uint64_t key, uint64_t voters);

/* --------------------------------------------------------------------- grants */

/* The grants that a node has got: sending times, by configuration. A zeroed struct is empty. */
struct grants {
    struct tally plain;              /* Of voters that had applied that configuration. */
    struct tally voters, non_voters; /* All grants, by the sender's role in it. */
    struct direct_change change;     /* The last one that an answer has named. */
};

/* Note the grant `a` of node `from`. Returns the time from which a plain or a joint lease counts;
 * 0: the grants make no lease. */
uint64_t grants_add(struct grants *g, uint32_t from, const struct direct_answer *a);

/* --------------------------------------------------------------------- pacing */

/* Which retries of a round go to which voter. A retry helps against loss, but only adds to the work
 * of a voter that answers late. So each late answer makes that voter's retries rarer, down to one a
 * round, and one prompt answer restores them all. A zeroed struct skips none. */
struct pacing {
    struct tally answers; /* Value: the sending time. Key: retries skipped before each one sent. */
};

enum { RETRIES_PER_PULSE = 8 };

/* Note that a request of `sent_ms` was answered after the time of so many `retries`. */
void pacing_on_answer(struct pacing *p, uint32_t voter, uint64_t sent_ms, uint64_t retries);
/* Return whether `voter` gets retry `number` of a round. All get the first request, number 0. */
bool pacing_allows(const struct pacing *p, uint32_t voter, unsigned number);

/* --------------------------------------------------------------------- voters */

/* A Raft configuration, as one node sees it at one moment. */
struct voter_set {
    uint64_t id;     /* Identifies the configuration in the whole cluster. */
    uint64_t digest; /* Of its voters. */
    unsigned count;
    uint64_t led_term;    /* The term that this node leads; 0: it does not. */
    uint64_t own_changes; /* consensus_changes_begun(). */
};

/* Invariant: a lease that was requested after `floor_ms` comes from the voters of `applied`, from
 * voters that differ from them by one, or from a later configuration. */
struct voter_history {
    struct voter_set applied;
    uint64_t since_ms; /* The voters have been the same since then. */
    uint64_t floor_ms;
};

/* Note the newest configuration, which is committed and applied. */
void voter_history_update(struct voter_history *h, const struct voter_set *set, uint64_t now_ms);

/* -------------------------------------------------------------------- contact */

/* Since when this voter has had uninterrupted contact with a majority. Other nodes may have been
 * unable to ask during a gap, and need time to be heard after it. */
struct contact {
    uint64_t last_ms; /* Sending time of the last request to which a majority replied. */
    uint64_t since_ms;
    uint64_t healed_ms; /* Until then, paths to other nodes may still be coming back. */
};

void contact_on_majority_reply(struct contact *c, uint64_t sent_ms, uint64_t now_ms,
                               uint64_t gap_ms);

#endif
