/* Chooses and validates the target node of an operation. The target is checked when a client calls,
 * and again when a queued operation begins. */
#ifndef HOLDFAST_GROUPMGR_RULES_TARGET_H
#define HOLDFAST_GROUPMGR_RULES_TARGET_H

#include "groupmgr/state/placement/decision.h"
#include "groupmgr/state/record.h"

/* Check that nothing is under way in `g`: 0, or ERROR_INVALID_STATE with detail. */
[[nodiscard]] uint32_t group_idle_check(const struct group_record *g, struct reply *reply);
/* Check that nothing is under way in `g`, except an early automatic retry of a failed resource,
 * which a client's operation takes over. Returns 0 or an error code. */
[[nodiscard]] uint32_t group_operable_check(const struct group_record *g, struct reply *reply);
/* Check that an operation of `kind` may bring `g` to `n`: returns 0, or refuses. `ret` gets the
 * decision for `n` in either case, since a refused operation may be queued to wait for `n`. */
[[nodiscard]] uint32_t target_check(struct cluster *c, struct group_record *g,
                                    struct node_record *n, enum operation_kind kind,
                                    bool ignore_affinity, struct reply *reply,
                                    struct decision *ret);
/* Choose the node for a move without a target. */
[[nodiscard]] uint32_t choose_move_target(struct cluster *c, struct group_record *g,
                                          bool ignore_affinity, struct reply *reply,
                                          struct decision *ret);
/* Choose the node for an online operation without a target: the owner if it can host the group,
 * else the best node. If `choose` is set and no resource of the group runs, always take the best
 * node. */
[[nodiscard]] uint32_t target_for_online(struct cluster *c, struct group_record *g, bool choose,
                                         bool ignore_affinity, struct reply *reply,
                                         struct decision *ret);
[[nodiscard]] uint32_t refuse_missing_type(const struct node_record *n, const struct resource *r,
                                           struct reply *reply);
/* Return whether an online of the stopped group `g` asks placement even if its owner can host it.
 */
bool online_seeks_better_node(struct cluster *c, const struct group_record *g);

#endif
