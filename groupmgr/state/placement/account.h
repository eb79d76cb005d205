/* Accounts of what groups take up on nodes: anti-affinity, affinity and capacity. The accounts are
 * derived from the state and updated with each change. So the cost of a placement depends on the
 * number of nodes and on the group's own classes and needs, not on the number of groups. Snapshots
 * do not store the accounts. Private to groupmgr.
 *
 * A group has a place on its owner ("counts" there, docs/reference/placement.md) while a resource
 * of it runs or is about to be started or restarted, and while an operation of the group runs. Once
 * all that is over, the place is free, and the group needs a new placement before it starts again.
 * A group takes up nothing if it is permanently Failed, parked, preempted, or not started for any
 * other reason. A group that moves has a place on its target, too, so that no other group takes
 * that capacity. */
#ifndef HOLDFAST_GROUPMGR_ACCOUNT_H
#define HOLDFAST_GROUPMGR_ACCOUNT_H

#include <stdint.h>

#include "base/memory.h"
#include "groupmgr/state/objects.h"

#ifndef uthash_malloc
#define uthash_malloc(size) xmalloc(size)
#endif
#include <uthash.h>

struct cluster;
struct node_record;
struct group_record;

/* A string of AntiAffinityClassNames or AffinityClassNames. */
struct affinity_class {
    char *name;                 /* In lower case. */
    unsigned users;             /* Groups that name it. */
    uint16_t counts[NODES_MAX]; /* How many of these have a place on each node, by its slot. */
    uint16_t tops[NODES_MAX];   /* Cache of class_list_top_priority(), plus 1; 0: not known. */
    UT_hash_handle by_name;
};

struct class_list {
    struct affinity_class **items; /* Each class once. */
    unsigned count;
};

/* A name of Capacities and Needs. */
struct quantity {
    char *name; /* In lower case. */
    unsigned users;
    UT_hash_handle by_name;
};

struct need {
    struct quantity *quantity;
    uint64_t amount;
};

struct offer {
    struct quantity *quantity;
    uint64_t amount;
    uint64_t used; /* By groups with a place there; may exceed an `amount` that was set later. */
    uint64_t leaving;  /* The part of `used` of the groups that are being preempted. */
    uint64_t promised; /* promise.h */
    struct priority_sums *of_victims; /* victims.h; owned. */
};

/* The nodes on which a group has a place. */
struct share {
    struct node_record *at;     /* The owner; NULL: the group has no place. */
    struct node_record *toward; /* Target of the operation that runs; NULL: none. */
    bool gives_way;             /* The group goes offline for one of higher priority. */
};

/* ------------------------------------------------------------- account.c */

/* Return whether the group, or a resource of it, is wanted online. */
bool group_is_wanted(const struct group_record *g);
/* Like group_is_wanted(), but also true for a spare that would be wanted if it had a seat. */
bool group_is_desired(const struct group_record *g);
/* Return whether the present command brings a group or a resource online. */
bool command_brings_online(const struct cluster *c);
/* Return whether the group runs, is wanted online, or is brought online by the present command.
 * Such a group takes up capacity on the node that it goes to. */
bool group_will_run(const struct cluster *c, const struct group_record *g);
/* Read the group's classes and needs again, after its properties were set. */
void group_configured(struct cluster *c, struct group_record *g);
/* Update the group's needs, after it has got or lost a resource, or the memory of a guest has
 * changed (guest_memory.h). */
void account_follow_guests(struct cluster *c, struct group_record *g);
/* Read the node's capacities, site and rack again, after its properties were set. */
void node_configured(struct cluster *c, struct node_record *n);
/* Give the group a place on its owner, whatever its state says, since it is about to be started. */
void account_claim(struct cluster *c, struct group_record *g);
/* Take an object out of the accounts before it is removed. */
void account_forget_group(struct cluster *c, struct group_record *g);
void account_forget_node(struct cluster *c, struct node_record *n);
/* Free the tables of classes and quantities, but not the objects. */
void account_release(struct cluster *c);
/* Compare the accounts with a recount of everything: returns a difference, NULL if there is
 * none. */
const char *account_fault(const struct cluster *c);

/* ------------------------------------------------------------- account.c */

/* Update where `g` has a place. Call this after each change of its owner, target, state or desired
 * state. group_book(), operation_set_target() and the end of each group_settle() call it. */
void account_update(struct cluster *c, struct group_record *g);
/* Update the load of the owner, after a change of what is wanted that may not settle `g`. */
void account_follow_wanted(struct group_record *g);

#endif
