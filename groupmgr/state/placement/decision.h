/* Decisions of placement: what is asked, how the nodes are rated, and what a group keeps of the
 * answer.
 *
 * placement_choose() writes the decision into memory of its caller. A caller that acts on it
 * hands it to placement_plan() or placement_nowhere(), which store a copy with the group; a
 * decision that nobody acts on leaves nothing behind. */
#ifndef HOLDFAST_GROUPMGR_DECISION_H
#define HOLDFAST_GROUPMGR_DECISION_H

#include "groupmgr/state/record.h"

/* Groups that a forecast has sent to each node, by its slot. */
struct arrivals {
    unsigned groups[NODES_MAX];
    uint64_t guest_memory_mib[NODES_MAX];
};

/* Conditions of a placement. */
struct question {
    const struct node_record *not_this; /* Exclude this node; NULL: none. */
    const struct node_record *target;   /* Allow only this node; NULL: any. */
    bool next;             /* Begin the list of preferred owners after the present owner, so
                            * that repeated failures lead to each of them. */
    bool ignore_affinity;  /* Anti-affinity excludes no node. */
    bool ignore_refusals;  /* Disregard where handlers have refused to start. */
    bool ignore_providers; /* Same-node providers exclude no node. */
    bool back;             /* The group returns to the node that it was drained from,
                            * which may be paused. */
    uint64_t unready;      /* Nodes (node_bit()) whose copies do not count as ready. */
    uint64_t unfit;        /* Nodes that have failed the check before this move. */
    const struct why *why; /* The reason for the placement; NULL: the present command. */
    const struct arrivals *assumed; /* Rank the nodes as if these had arrived; NULL: none. */
};

/* One node, as the rules rate it. */
struct judged {
    struct node_record *n;
    enum placement_rule rule;              /* Rule that excluded it; PLACEMENT_CHOSEN: none did. */
    uint32_t value, best;                  /* As in struct candidate. */
    uint32_t points[PLACEMENT_RULE_COUNT]; /* By the rules that compare nodes; less is better,
                                            * except for affinity and scores. */
};

/* The answer to a question: the node for the group, and why each other node was not chosen. */
struct decision {
    struct node_record *host; /* NULL: no node can take the group. */
    struct why why;
    unsigned candidate_count;               /* 0: the node was named, and no other considered. */
    struct candidate candidates[NODES_MAX]; /* By node id. */
};

/* What the copies say about a group with promotions: rules/sets/scores.h. */
struct electorate {
    bool votes;      /* The group has a promotion. */
    bool waits;      /* The scores are not complete yet. */
    uint64_t barred; /* Nodes (node_bit()) that a copy which was found promoted rules out. */
};

/* Nodes while they are being rated: private to placement.c and preempt.c. */
struct judging {
    const struct cluster *c;
    const struct group_record *g;
    const struct question *q;
    bool will_run;                                   /* The group uses capacity where it goes. */
    unsigned in_rack[NODES_MAX], in_site[NODES_MAX]; /* Groups to keep away from, by slot. */
    struct electorate electorate;
    unsigned steps;
    struct judged nodes[NODES_MAX]; /* In the order of c->nodes. */
};

/* Decide which nodes are possible, and why the others are not. Changes nothing. */
void judge_begin(struct judging *j, const struct cluster *c, const struct group_record *g,
                 const struct question *q);

/* Make the decision for a `host` that the present command has named, without a question. */
void decision_for_host(const struct cluster *c, struct node_record *host, struct decision *ret);
/* Store the decision with the group, which now goes to `d->host`. */
void placement_plan(struct cluster *c, struct group_record *g, const struct decision *d);
/* Forget what placement_plan() stored, because the group does not go there. */
void placement_forget(struct cluster *c, struct group_record *g);
/* Store the reasons why `d` found no new owner for `g`. The first time, also record an event. */
void placement_nowhere(struct cluster *c, struct group_record *g, const struct decision *d);
/* Forget what placement_nowhere() kept, because the group needs no other node any more. */
void placement_nowhere_forget(struct cluster *c, struct group_record *g);
/* Set the placement of a group that has a new owner because of `cause`. If the planned decision
 * chose this owner, that decision becomes the placement. */
void placement_settle(struct cluster *c, struct group_record *g, enum cause cause);
/* Copy candidates. The caller frees the copy; NULL if there are none. */
struct candidate *candidates_copy(const struct candidate *candidates, unsigned count);

#endif
