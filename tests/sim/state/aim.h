/* Points the random calls of workload.c at the few groups that a history has, whichever feature has
 * created them. In the simulation these calls name only their own groups, gN with rN.M. */
#ifndef HOLDFAST_SIM_STATE_AIM_H
#define HOLDFAST_SIM_STATE_AIM_H

#include "tests/sim/schedule.h"

enum { TARGETS_MAX = 32, TARGET_RESOURCES_MAX = 5, TARGET_NAME_BYTES = 24 };

struct targets {
    struct target {
        char name[TARGET_NAME_BYTES];
        bool is_set;
        char resources[TARGET_RESOURCES_MAX][TARGET_NAME_BYTES];
        unsigned resource_count;
    } groups[TARGETS_MAX];
    unsigned count;
};

/* Note the group or resource that `step` creates, if it creates one. */
void targets_note(struct targets *t, const char *step);
/* Write `step` to `ret`, with a target in place of each name of the workload. Steps with the same
 * `salt` get the same targets. With a `node`, a set stands for its member on that node. */
void targets_aim(const struct targets *t, const char *step, unsigned salt, unsigned node,
                 char ret[STEP_BYTES]);

#endif
