/* Lists of groups that still have to move for a node's drain or failbacks, and of groups that wait
 * on the node until another one can take them. The lists are derived from the state and updated
 * with each change. The cost of an update depends on what has changed since the last one, not on
 * how many groups the node owns. Snapshots do not store the lists. Private to groupmgr.
 *
 * Each node has lists of the groups that may go now, in the order in which they go, and counts of
 * the moves that are under way. Every field that decides a group's place in the lists is part of
 * the digest of the group, of its resources or of the nodes. So code that changes such a field
 * calls digest_touch(), which notes the group here. agenda_renew() gives the noted groups their new
 * places; until then lists and counts may be out of date. */
#ifndef HOLDFAST_GROUPMGR_AGENDA_H
#define HOLDFAST_GROUPMGR_AGENDA_H

#include <stdbool.h>
#include <stdint.h>

#include "groupmgr/state/group_list.h"

struct cluster;
struct node_record;
struct group_record;

/* Lists of groups that have nothing under way, the highest Priority first, then by id. */
enum agenda_kind {
    AGENDA_IDLE,     /* Owned by the node, all Offline: a drain only has to change the owner. */
    AGENDA_RUNNING,  /* Owned by the node, not all Offline: a drain has to move it. */
    AGENDA_DRAINED,  /* Drained from the node, and owned by another. */
    AGENDA_FAILBACK, /* Waiting to fail back to this preferred node; the window may be closed. */
    AGENDA_KEPT,     /* Owned by the node, and waiting for another node that can start them. */
    AGENDA_KINDS,
};

/* All that decides whether a failed drain can move a group. The first three count changes. */
struct drain_inputs {
    uint64_t nodes, room, groups;
    unsigned group_count;
    uint32_t enforced_anti_affinity;
};

/* Part of each node. */
struct agenda {
    struct group_list lists[AGENDA_KINDS];
    unsigned returned;   /* Groups that the node owns and that its drain does not try again. */
    unsigned moves_away; /* Moves under way by its drain, on this node or at their targets. */
    unsigned moves_back; /* Failbacks to the node under way. */
    uint64_t group_notes;               /* Changes of the groups that the node owns, so far. */
    struct drain_inputs failed_under;   /* When its failed drain was last tried without success. */
    bool failed_for_online;             /* That was during a call that brings something online. */
};

/* Part of each group: its place in the lists, as the last renewal set it. */
struct agenda_place {
    struct node_record *lists[AGENDA_KINDS]; /* The node whose list has the group; NULL: none. */
    struct node_record *returned, *away, *back;
    uint32_t priority;                /* Priority that orders it in the lists. */
    uint64_t stuck_at;                /* `node_changes` when no node could take it; else 0. */
    bool noted;                       /* The group's place must be renewed. */
    struct group_record *prev, *next; /* Among the noted ones. */
};

/* Note that the object has changed, or will change before the next agenda_renew(). */
void agenda_invalidate_group(struct cluster *c, struct group_record *g);
void agenda_invalidate_nodes(struct cluster *c);
/* Bring all lists and counts up to date. They then stay as they are until the next call, whatever
 * changes, so they can be walked while groups are moved. */
void agenda_renew(struct cluster *c);
/* Update the list positions of some changed groups at the end of each command. Otherwise the next
 * command that needs the lists would pay for all changes since the last such command, which may be
 * thousands. */
void agenda_renew_some(struct cluster *c);
/* Take an object out of the lists before it is freed. */
void agenda_forget_group(struct cluster *c, struct group_record *g);
void agenda_forget_node(struct cluster *c, struct node_record *n);
void agenda_release(struct agenda *a);

/* Two lists of a node, walked as one, in order. */
struct agenda_walk {
    const struct node_record *n;
    enum agenda_kind kinds[2];
    unsigned at[2];
};
struct agenda_walk agenda_walk(const struct node_record *n, enum agenda_kind a, enum agenda_kind b);
/* Skip the rest of one of the two lists. */
void agenda_skip(struct agenda_walk *w, enum agenda_kind kind);
/* Get the next group of the walk; NULL after the last. */
struct group_record *agenda_next(struct agenda_walk *w);

/* Return whether an operation moves `g` away from `n` for a drain, or back after such a move. */
bool is_drain_move(const struct group_record *g, const struct node_record *n);

/* Compare the lists with a recount of everything: returns a difference, NULL if there is none. */
const char *agenda_fault(const struct cluster *c);

#endif
