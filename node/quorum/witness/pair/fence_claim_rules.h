/* Reads the fence settings of two nodes whose tiebreaker is fencing (fence_claim.h). */
#ifndef HOLDFAST_NODE_QUORUM_WITNESS_PAIR_FENCE_CLAIM_RULES_H
#define HOLDFAST_NODE_QUORUM_WITNESS_PAIR_FENCE_CLAIM_RULES_H

#include "groupmgr/groupmgr.h"

struct fence_agents;

enum { FENCE_CLAIM_PROBLEM_BYTES = 400 };

/* Get how long `self` waits before it uses the devices of `peer`. With a `handicap_ms`, its first
 * device switches at least that much later than that of `peer` would, whatever delays the two nodes
 * and their devices are configured with. Pure. */
unsigned fence_claim_wait_ms(const struct cluster *c, const struct node *self,
                             const struct node *peer, unsigned handicap_ms);
/* Return whether each device of that level is a machine's management controller. Pure. */
bool fence_level_has_only_controllers(const struct cluster *c, const struct node *n,
                                      unsigned level);
/* Find a setting because of which the devices of `n` cannot decide a round, and describe it. An
 * agent whose metadata is not known yet is asked for it, and passes. Loop thread. */
bool fence_claim_find_fault(const struct cluster *c, struct fence_agents *agents,
                            const struct node *n, char ret[FENCE_CLAIM_PROBLEM_BYTES]);

#endif
