/* What a line of a scenario does. */
#ifndef HOLDFAST_TESTS_SCENARIOS_ACT_H
#define HOLDFAST_TESTS_SCENARIOS_ACT_H

#include "tests/scenarios/stage.h"
#include "tests/scenarios/words.h"

/* A command, a fault, or time that passes (tests/scenarios/README.md lists them). Wrong
 * words raise the alarm. */
void act(struct stage *s, struct words *w);

/* Does the fact hold? If not, what is true instead goes into `ret_instead`.
 * Wrong words raise the alarm. */
bool fact_holds(struct stage *s, struct words *w, struct bytes *ret_instead);

/* access.c: act_access() plays a line about access, and returns false for any other line.
 * fact_may() checks what the caller may do. */
bool act_access(struct stage *s, struct words *w);
bool fact_may(struct stage *s, struct words *w, struct bytes *instead);

/* cluster_stop.c: play `stop-recorded`; returns false for any other line. */
bool act_cluster_stop(struct stage *s, struct words *w);
/* guest.c: play a line that begins with `guest`; returns false for any other line. */
bool act_guest(struct stage *s, struct words *w);

#endif
