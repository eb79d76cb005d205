/* Confines the steps of a job (steps.h) to the job's owner, and to its runs.
 *
 * systemd starts a whole transaction before it tests the assertion of the timer's service. So each
 * step has a drop-in of its own, with a condition on the link STEP.step in PERMITS. An assertion
 * would fail the job's service, and so start its OnFailure= units on a former owner.
 *
 *   STEP_PULLED      links to SERVICE.exec, which exists only during a run. It waits for the run's
 *                    admission (timer_gate.h). Its drop-in stays, and standbys install it, too.
 *   STEP_FOLLOWS     links to a descriptor of the driver, since a run can fail before its
 *                    admission. Once the timer is disarmed, it links to /dev/null.
 *   STEP_BACKGROUND  links like STEP_FOLLOWS, and waits for the admission. The driver cancels its
 *                    start if the trigger is not due.
 *
 * Invariant: while the timer is armed, no step starts without a living driver, and so none on a
 * node that has lost its lease. The link is also the standard input of the first two kinds, unless
 * they have their own, and their cgroups are recorded. So the guardian stops them as in gate.h.
 *
 * SERVICE.steps lists the steps, so that polls and cleanups need not walk the dependencies. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_STEP_GATE_H
#define HOLDFAST_RESOURCES_SYSTEMD_STEP_GATE_H

#include "resources/types/systemd/steps/steps.h"

#define ADMIT "holdfast-admit@"
#define JOB_SLICE_PREFIX "system-holdfast_job"
#define STEP_DROP_IN "zz-holdfast-step.conf"

/* In all functions, `job` is the name of the timer's service. */

/* Confine the steps of `plan`, and release former ones. Returns 0, or -errno with `m->error`. */
int steps_confine(struct driver *d, struct manager *m, const char *job,
                  const struct job_plan *plan);
/* On a standby node, keep a manual start of the job from running the steps that it pulls in. */
void steps_block_on_standby(struct driver *d, struct manager *m, const char *job,
                            const struct job_plan *plan);
/* Link the listed steps for this process, or with `is_armed` false for a disarmed timer. */
bool steps_link(struct driver *d, const char *job, bool is_armed);

/* Get the listed steps, in the arena of the call. Of their units only `id` is set. */
struct step *steps_list(struct driver *d, const char *job);
/* Return whether a step of the current run is running or queued, or systemd does not say. */
bool steps_are_busy(struct driver *d, struct manager *m, const char *job);
/* Describe a failed step, as in "has failed in its step prune.service"; NULL: none. */
const char *steps_describe_failure(struct driver *d, struct manager *m, const char *job);
/* Before a run, clear the failures that earlier runs have left. */
void steps_reset_failures(struct driver *d, struct manager *m, const char *job);
/* Cancel the queued starts that a trigger has caused. */
void steps_cancel_queued_starts(struct driver *d, struct manager *m, const char *job);

#endif
