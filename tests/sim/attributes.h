/* The feature `attributes`: its calls, and what must hold for them. */
#ifndef HOLDFAST_SIM_ATTRIBUTES_H
#define HOLDFAST_SIM_ATTRIBUTES_H

#include "groupmgr/groupmgr.h"
#include "tests/sim/schedule.h"

void attributes_plan(struct schedule *to, uint64_t at_ms);
/* Give a write the incarnation that its writer has in `c`, which may be over. */
void attributes_sign(const struct cluster *c, struct command *cmd);
/* The first node has applied a command. */
void oracle_judge_attributes(const struct cluster *c, const struct command *cmd,
                             const struct reply *reply);

#endif
