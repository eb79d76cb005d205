/* Lists of groups that still have to move for a node's drain or failbacks, and of groups that wait
 * on the node until another one can take them. The lists are derived from the state and updated
 * with each change. The cost of an update depends on what has changed since the last one, not on
 * how many groups the node owns. Snapshots do not store the lists. Private to groupmgr.
 *
 * Each node has lists of the groups that may go now, in the order in which they go, and counts of
 * the moves that are under way. Every field that decides a group's place in the lists is part of
 * the digest of the group, of its resources or of the nodes. So code that changes such a field
 * calls digest_touch(), which notes the group here. move_lists_update() gives the noted groups
 * their new places; until then lists and counts may be out of date. */
#ifndef HOLDFAST_GROUPMGR_AGENDA_H
#define HOLDFAST_GROUPMGR_AGENDA_H

#include <stdint.h>

#include "groupmgr/state/group_list.h"

struct cluster;
struct node_record;
struct group_record;

/* Each node's lists of groups that may have to move, sorted by highest Priority, then id. Groups
 * with an operation under way are in none. */
enum agenda_kind {
    AGENDA_IDLE,     /* Owned by the node, all Offline: a drain only changes the owner. */
    AGENDA_RUNNING,  /* Owned by the node, not all Offline: a drain has to move it. */
    AGENDA_DRAINED,  /* Drained from the node, and owned by another. */
    AGENDA_FAILBACK, /* Groups due to fail back to this node, now or in their failback window. */
    AGENDA_KEPT,     /* Owned by the node, and waiting for another node that can start them. */
    AGENDA_KINDS,
};

/* A failed drain is retried only if these values change. The first three are change counters. */
struct drain_inputs {
    uint64_t nodes, room, groups;
    unsigned group_count;
    uint32_t enforced_anti_affinity;
};

/* One node's lists and counts of the groups that a drain or failback has to move. */
struct agenda {
    struct group_list lists[AGENDA_KINDS];
    unsigned returned;    /* Number of the node's groups that its drain will not retry. */
    unsigned moves_away;  /* Number of running moves for the node's drain. */
    unsigned moves_back;  /* Number of running failbacks to the node. */
    uint64_t group_notes; /* Counts changes of the node's groups. */
    struct drain_inputs failed_under; /* Inputs of the failed drain's last unsuccessful retry. */
    bool failed_for_online;           /* The drain's last retry ran during an online call. */
};

/* Where a group is in the nodes' drain and failback lists, as of their last update. */
struct agenda_place {
    struct node_record *lists[AGENDA_KINDS]; /* The node whose list has the group; NULL: none. */
    struct node_record *returned, *away, *back;
    uint32_t priority; /* The group's sort key in the lists. */
    uint64_t stuck_at; /* Value of `node_changes` when no node was eligible; else 0. */
    bool noted;        /* The group has changed since the lists were updated. */
    struct group_record *prev, *next; /* Links in the list of changed groups. */
};

/* Mark a group, or the nodes, as changed for the next move_lists_update(). */
void move_lists_invalidate_group(struct cluster *c, struct group_record *g);
void move_lists_invalidate_nodes(struct cluster *c);
/* Update the nodes' drain and failback lists and counts. They then stay fixed until the next call,
 * so callers can iterate over them while moving groups. */
void move_lists_update(struct cluster *c);
/* Update the list positions of some changed groups at the end of each command. Otherwise the next
 * command that needs the lists would pay for all changes since the last such command, which may be
 * thousands. */
void move_lists_update_batch(struct cluster *c);
void move_lists_remove_group(struct cluster *c, struct group_record *g);
void move_lists_remove_node(struct cluster *c, struct node_record *n);
void move_lists_free(struct agenda *a);

/* Iterator that merges two of a node's sorted group lists. */
struct agenda_walk {
    const struct node_record *n;
    enum agenda_kind kinds[2];
    unsigned at[2];
};
struct agenda_walk agenda_walk(const struct node_record *n, enum agenda_kind a, enum agenda_kind b);
/* Make the iterator skip the remaining groups of the list `kind`. */
void move_lists_skip_rest_of_list(struct agenda_walk *w, enum agenda_kind kind);
struct group_record *move_lists_next_group(struct agenda_walk *w);

/* Return whether an operation moves `g` away from `n` for a drain, or back after such a move. */
bool is_drain_move(const struct group_record *g, const struct node_record *n);

const char *verify_move_lists(const struct cluster *c);

#endif
