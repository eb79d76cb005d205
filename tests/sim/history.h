/* One history, from the first step to the last check. */
#ifndef HOLDFAST_SIM_HISTORY_H
#define HOLDFAST_SIM_HISTORY_H

#include "tests/sim/schedule.h"

enum { FAILURE_BYTES = 512 };

/* Return whether this program plays trials, too. sim-state does not: state/state.h. */
bool trials_are_played(void);
/* Return whether this program plays scenarios (choice.h). Only sim-state does. */
bool scenarios_are_played(void);

/* Run it here. True if all was well; else `failure` says what was not. */
bool history_run(const struct schedule *s, int trace_level, char *failure);
/* The same in a process of its own, which may crash. */
bool history_try(const struct schedule *s, char *failure);

/* Return whether a check that is too slow for every command of a search is due after this one.
 * `is_sample`: it would be due in a history with a seed. */
bool history_checks_now(bool is_sample, bool has_changed);

/* Get the number of the schedule's step that is being run; SIZE_MAX: none. */
size_t history_step(void);

/* Return whether two failures differ only in their numbers. */
bool failures_are_alike(const char *a, const char *b);

typedef void shrunk_fn(const struct schedule *s, const char *failure, void *data);
/* Leave out of `s` whatever is not needed for it to fail as `failure` says. Each time that `s` has
 * changed, updates `failure` and calls `on_shrunk`. */
void schedule_shrink(struct schedule *s, char *failure, shrunk_fn *on_shrunk, void *data);

#endif
