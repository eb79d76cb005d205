/* Brings a copy of a mirror nearer to its goal: gathers the facts, takes the step that rules.h
 * chooses, and repeats that. Blocks. */
#ifndef HOLDFAST_RESOURCES_MIRROR_ROUND_H
#define HOLDFAST_RESOURCES_MIRROR_ROUND_H

#include "resources/types/mirror/instance.h"

/* Take the steps that are due, and publish the copy's state. A step that fails is passed over for a
 * while. The round ends early once the device has changed its role, so that no caller waits for the
 * lesser steps. Afterwards `m->facts` is up to date. */
void round_run(struct mirror *m, enum mirror_goal goal);
/* Get why the most urgent of the failing steps has failed; null if none is failing. */
const char *round_failure(void);

#endif
