/* The feature `dependencies`: groups come to depend on each other. */
#ifndef HOLDFAST_TESTS_SIM_DEPENDENCIES_H
#define HOLDFAST_TESTS_SIM_DEPENDENCIES_H

#include "groupmgr/groupmgr.h"
#include "tests/sim/schedule.h"

void dependencies_plan(struct schedule *to, uint64_t at_ms);
/* Check the order of starts and stops, after each command. */
void dependencies_judge(const struct cluster *c);
/* Forget the history that has been judged. */
void dependencies_forget(void);

#endif
