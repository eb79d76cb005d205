/* Where the groups with a queued operation are kept, and what has changed since the queue last
 * checked them. All of this is derived from the state; snapshots do not store it.
 *
 * A queued group is awake or asleep. The queue tries every group that is awake. A group is asleep
 * if a try is known to change nothing (rules/calls/queue_sleep.h). Any change of the group itself
 * wakes it, through digest_touch(). Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_WAITING_H
#define HOLDFAST_GROUPMGR_STATE_WAITING_H

#include <stdbool.h>
#include <stdint.h>

#include "groupmgr/names.h"
#include "groupmgr/state/placement/account.h"

struct cluster;
struct node_record;
struct group_record;

/* Sets of nodes are masks with a bit for each slot: node_bit(). */
_Static_assert(NODES_MAX <= 64, "a set of nodes is a uint64_t");

/* Position in the order in which queued operations begin. */
struct queue_rank {
    uint32_t urgency; /* Higher goes first. */
    uint64_t operation, group;
};

/* Part of each group. */
struct waiter {
    enum waiter_state {
        WAITER_NONE,         /* The group's operation is not queued. */
        WAITER_CHANGED,      /* Awake; it may be able to sleep. */
        WAITER_CANNOT_SLEEP, /* Awake; it could not sleep, and has not changed or been tried since.
                              */
        WAITER_ASLEEP,
    } state;
    struct queue_rank rank;           /* Of its sleeper. */
    struct group_record *prev, *next; /* In the list for its state, while it is awake. */
};

/* All that is needed to see whether a change of capacity matters to a sleeping group. The sleepers
 * lie side by side, since reading thousands of scattered group records takes too long. */
struct sleeper {
    struct group_record *group; /* NULL: the group has woken; only `rank` is valid. */
    struct queue_rank rank;
    struct need few_needs[2];           /* A copy of its needs, unless it has more. */
    const struct affinity_class *class; /* The anti-affinity class, if it has just one. */
    unsigned need_count;
    bool ignores_affinity;
    uint32_t preempts_below; /* Victims must have a lower priority; 0: it does not preempt. */
    uint32_t displacement_priority_limit; /* Likewise for rules/placement/displace.h. */
    uint64_t classes;        /* class_bits() of its anti-affinity, if that is enforced. */
    uint64_t able;           /* Nodes that only capacity or anti-affinity can exclude. */
    uint64_t full;           /* Nodes in `able` that lack capacity. */
    uint64_t apart;          /* Nodes in `able` that enforced anti-affinity excludes. */
    uint64_t preempts_on;    /* Nodes in `able` on which it may preempt, apart from `apart`. */
    uint64_t unchecked;      /* Nodes on which preemption may have become possible. */
};

/* Changes of the accounts (account.h) that sleepers have not seen yet. */
struct capacity_changes {
    uint64_t nodes;
    /* class_bits() of the anti-affinity classes whose counts have changed, by the node's slot. */
    uint64_t classes[NODES_MAX];
};

/* The inputs of a try, besides the group itself and the accounts. */
struct queue_inputs {
    uint32_t level, enforced_anti_affinity, never_preempt_priority, preemptor_priority;
    unsigned node_count;
    struct node_inputs {
        uint64_t types;
        uint32_t id, slot, host_code;
        bool awaits_fencing, holds_groups;
    } nodes[NODES_MAX];
};

/* Part of the cluster. */
struct queue {
    unsigned count;                          /* Queued groups. */
    struct group_record *changed, *restless; /* The groups that are awake, in no order. */
    struct sleeper *sleepers;                /* Owned; by rank. */
    unsigned sleeper_count, sleeper_size;
    unsigned asleep;         /* Sleepers that have a group. */
    uint32_t preempts_below; /* No sleeper has a higher value. */
    uint64_t capacity_notes; /* Calls of queue_note_capacity() so far. */
    struct capacity_changes changes;
    /* Set by a walk, and cleared by each further change: the sleepers from `seen_from` on have seen
     * all of `changes`. */
    bool partly_seen;
    struct queue_rank seen_from;
    struct queue_inputs inputs; /* Under which all sleepers fell asleep. */
    /* To measure the cost: tries of groups, and checks of sleepers, so far. */
    uint64_t tries, checks;
};

/* Make queue_run() retry the queued operations. Call this when something that they may wait for has
 * changed: capacity, a lock, a node or another operation. */
void queue_wake(struct cluster *c);
/* queue_link() adds the group to the queued groups; queue_unlink() takes it out. Neither records an
 * event. */
void queue_link(struct cluster *c, struct group_record *g);
void queue_unlink(struct group_record *g);
void queue_release(struct cluster *c);

struct queue_rank queue_rank_of(const struct group_record *g);
int queue_rank_compare(const struct queue_rank *a, const struct queue_rank *b);

/* Note that the group has changed, or will before the queue runs again. It need not be queued. */
void queue_note_group(struct group_record *g);
/* Note that the capacities of `n` have changed, or what is used or promised of them. */
void queue_note_capacity(struct cluster *c, const struct node_record *n);
/* Note that `g` has taken or left a place on `n`. */
void queue_note_place(struct cluster *c, const struct group_record *g, const struct node_record *n);
/* Note that `g` has become a possible victim. */
void queue_note_victim(struct cluster *c, const struct group_record *g);
/* Get a mask with a bit for each class. Different classes may share a bit. */
uint64_t class_bits(const struct class_list *list);

/* Flag a group in the list `changed` as one that cannot sleep. */
void waiter_stay_awake(struct cluster *c, struct group_record *g);
/* Put the groups of these sleepers to sleep; they must be awake. Sorts `fresh` and copies it. */
void sleepers_add(struct cluster *c, struct sleeper *fresh, unsigned count);
/* Get the position of the first sleeper that does not come before `rank`. Positions are valid until
 * the next sleepers_add(). */
unsigned sleepers_position(const struct queue *q, const struct queue_rank *rank);

/* Compare the lists with a recount of everything: returns a difference, NULL if there is none. */
const char *waiting_fault(const struct cluster *c);

#endif
