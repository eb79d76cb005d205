/* Consistency checks of the cluster state: the conditions that hold after every command.
 *
 * - The *structure* is what a command relies on in order not to crash: references lead to objects,
 *   numbers are in their range, and each group has one owner. A snapshot that lacks it is refused.
 * - The *policy* is what the rules should have achieved, such as a start that was due. A mistake in
 *   a rule is the same on every node, so refusing it would leave no node able to restart. It is
 *   fatal in tests, and a health warning in production.
 *
 * Reading a snapshot never repairs anything, or the replicas would differ. */
#ifndef HOLDFAST_GROUPMGR_CHECK_H
#define HOLDFAST_GROUPMGR_CHECK_H

#include "groupmgr/groupmgr.h"

struct cluster;
struct state_fault;

/* Return whether the structure of the state is sound. If not, *ret says what is wrong. Works on
 * whatever a snapshot may contain. */
bool verify_structure(const struct cluster *c, struct state_fault *ret);
/* Return whether the state also follows the policy. If not, *ret says what is wrong. The structure
 * must be sound. */
bool verify_policy(const struct cluster *c, struct state_fault *ret);
/* Note that this copy of the state may violate the policy. The note is no part of the state. */
void suspect_policy_fault(struct cluster *c);
/* Return whether a suspected violation of the policy still exists, and describe it in *ret. Costs
 * nothing without a suspicion, and drops the suspicion once the state is right. */
bool find_suspected_policy_fault(struct cluster *c, struct state_fault *ret);
/* Check structure and policy, and also the caches that are derived from the state and are in no
 * snapshot. Returns the violated condition, or NULL. cluster_check() aborts on such a condition. */
const char *verify_cluster_and_caches(const struct cluster *c);

#endif
