/* The feature `promoted`: sets whose copies are promoted, a model of their agent, and what must
 * hold for them. Invariants about attributes are in attributes.h. */
#ifndef HOLDFAST_SIM_PROMOTED_H
#define HOLDFAST_SIM_PROMOTED_H

#include "groupmgr/groupmgr.h"
#include "tests/sim/schedule.h"

void promoted_plan(struct schedule *to, uint64_t at_ms);

/* Return whether the agent of this original takes notifications. */
bool agent_listens(const char *original);
/* Let the agent on the current machine set the score of a machine. The write is not awaited. */
void agent_score(const char *original, uint32_t machine, int score);
/* Let a client restart `copy` in `ms`. Only a start under a promotion finds its copy promoted. */
void promoted_restart_primary(const char *copy, uint64_t ms);
/* A start on the current machine may find its copy promoted. Let a client take the promotion away
 * from there meanwhile: random calls seldom hit that moment. */
void promoted_disturb_take_over(const char *original, struct rng *r);

/* Check how many copies really run, and how many are promoted. */
void oracle_count_copies(void);
/* The first node has applied a command. `due`: other things may have fallen due with it. */
void oracle_judge_promotions(const struct cluster *c, bool due);
/* Check a promotion when everything has come to rest. */
void oracle_judge_resting_promotion(const struct resource *p);

#endif
