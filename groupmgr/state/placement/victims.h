/* The groups that could be preempted on each node, and how much capacity each range of priorities
 * would free there. Both are derived from the state, so that preemption finds out whether it can
 * help without looking at any group. Snapshots do not store them. Private to groupmgr.
 *
 * A group is a possible victim while it has needs and a place (account.h), and has no operation and
 * no pending resource. digest_touch() and each change of its place note the group here;
 * victims_renew() counts the noted groups again. */
#ifndef HOLDFAST_GROUPMGR_STATE_VICTIMS_H
#define HOLDFAST_GROUPMGR_STATE_VICTIMS_H

#include <stdbool.h>
#include <stdint.h>

struct cluster;
struct node_record;
struct group_record;
struct offer;

/* Part of each group: how it is counted as a possible victim. */
struct victim {
    struct node_record *on; /* The node whose `victims` has the group; NULL: none. */
    uint32_t priority;
    struct group_record *prev, *next; /* Among the noted ones; `prev` is NULL for the others. */
};

/* Note that the group has changed, or will change before the next victims_renew(). */
void victim_invalidate(struct cluster *c, struct group_record *g);
/* Take the group out of the lists and sums of victims, before its needs change or it is freed. */
void victim_forget(struct cluster *c, struct group_record *g);
/* Bring the lists and sums of victims up to date. The queries below need that. */
void victims_renew(struct cluster *c);
/* Count the possible victims of `n` against its offers, which are new. */
void victims_recount(struct node_record *n);

/* Get the lowest priority of a possible victim on any node; UINT32_MAX if there is none. */
uint32_t victims_lowest_priority(const struct cluster *c);
/* Get how much of `offer` the possible victims with a priority below `priority` use. */
uint64_t victims_usage_below_priority(const struct offer *offer, uint32_t priority);
void victims_release_offer(struct offer *offer);

/* Compare the lists and sums with a recount of everything: returns a difference, NULL if there is
 * none. */
const char *victims_fault(const struct cluster *c);

#endif
