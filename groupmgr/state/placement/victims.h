/* The groups that could be preempted on each node, and how much capacity each range of priorities
 * would free there. Both are derived from the state, so that preemption finds out whether it can
 * help without looking at any group. Snapshots do not store them. Private to groupmgr.
 *
 * A group is a possible victim while it has needs and a place (account.h), and has no operation and
 * no pending resource. digest_touch() and each change of its place note the group here;
 * update_preemption_candidates() counts the noted groups again. */
#ifndef HOLDFAST_GROUPMGR_STATE_VICTIMS_H
#define HOLDFAST_GROUPMGR_STATE_VICTIMS_H

#include <stdint.h>

struct cluster;
struct node_record;
struct group_record;
struct offer;

/* How a group is counted as a candidate for preemption; part of each group. */
struct victim {
    struct node_record *on; /* The node whose `victims` lists the group; NULL: none. */
    uint32_t priority;
    struct group_record *prev, *next; /* Links in the list of groups to recount, or NULL. */
};

/* Mark the group as changed, so that the next update_preemption_candidates() recounts it. */
void invalidate_preemption_candidate(struct cluster *c, struct group_record *g);
/* Call this before the group's needs change, or before it is freed. */
void remove_preemption_candidate(struct cluster *c, struct group_record *g);
/* Update the lists and capacity sums of preemptible groups. Call before the queries below. */
void update_preemption_candidates(struct cluster *c);
/* Recompute how much capacity preemption could free on `n`, after its capacities were set. */
void recount_preemptible_capacity(struct node_record *n);

/* Get the lowest priority of a preemptible group on any node; UINT32_MAX if there is none. */
uint32_t victims_lowest_priority(const struct cluster *c);
/* Get how much of a node's capacity `offer` the preemptible groups below `priority` use. */
uint64_t preemptible_usage_below_priority(const struct offer *offer, uint32_t priority);
void free_priority_sums(struct offer *offer);

const char *verify_victim_lists(const struct cluster *c);

#endif
