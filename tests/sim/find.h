/* A find is a failing history that is kept: shrunk, and in a file. sim-state keeps it as a scenario
 * (choice.h), which plays the same whatever the seeds come to draw. */
#ifndef HOLDFAST_SIM_FIND_H
#define HOLDFAST_SIM_FIND_H

#include "tests/sim/schedule.h"

/* Get the file for the find of `seed`: in $HOLDFAST_TEST_RESULTS, or else in build/finds. Creates
 * that directory. The text lasts until the next call. */
const char *find_path(uint64_t seed);

/* Shrink `s`, which fails as `failure` says, and write it to `path`. The file exists from the
 * start, and is replaced as it shrinks, so an interrupted run leaves one that fails. Prints the
 * command that replays it, with `options`. Returns false, and prints why, if there is no file. */
bool find_keep(struct schedule *s, const char *failure, const char *path, const char *options);

#endif
