/* The check before a planned move. If a move would take a running guest to another node, its
 * operation begins, but stops nothing until the owner has reported that the target fits:
 *
 *   REPORT_TARGET_FITS, REPORT_TARGET_UNFIT
 *       `resource`   any resource of the moving group
 *       `operation`  group_awaited_move_check()
 *       `code`       the target's id
 *       `text`       of an unfit target: FORMAT_TARGET_UNFIT
 *
 * An unfit target is ruled out for this operation, and placement chooses the next one. If none is
 * left, or the caller has named the node, the operation fails with ERROR_NODE_CANT_HOST_RESOURCE.
 *
 * Invariant: each check ends. The owner reports within a time limit, even if it has learned
 * nothing. An owner that cannot report could not stop the group either, and its loss drops the
 * operation. Each report either begins the stop or rules out one more node. */
#ifndef HOLDFAST_GROUPMGR_STATE_PLACEMENT_MOVE_CHECK_H
#define HOLDFAST_GROUPMGR_STATE_PLACEMENT_MOVE_CHECK_H

#include "groupmgr/state/objects.h"

/* The text of REPORT_TARGET_UNFIT, from the names of the resource and the node, and the cause. */
#define FORMAT_TARGET_UNFIT "%s does not fit on %s: %s"

/* Get the groups whose operation waits for a check, by id; NULL after the last. */
const struct group *cluster_group_awaiting_move_check(const struct cluster *c, unsigned i);
/* Get the number of the check of `g->operation.target` that `g` waits for; 0: none. */
uint64_t group_awaited_move_check(const struct group *g);
/* Get the Online resources that a move of `g` takes along: its own, and those of its same-node
 * dependents. The caller frees the array. */
const struct resource **move_list_resources(const struct group *g, unsigned *ret_count);
/* Return whether the type of `r` makes a planned move wait for a check. */
bool resource_needs_move_check(const struct resource *r);
/* Get why the checks have kept `g` on the node that is being drained; NULL: they have not. */
const char *group_why_no_target_fits(const struct group *g);

#endif
