/* Follows the runs of a timer's job, which its driver stores in an attribute (base/timer_unit.h).
 * Each failed run gets an event, and a requested run gets its result. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_JOB_RUNS_H
#define HOLDFAST_GROUPMGR_STATE_JOB_RUNS_H

#include "groupmgr/state/record.h"

/* Return whether the cluster has stored the beginning of a run, but not its end. */
bool job_is_running(const struct cluster *c, const struct resource_record *r);
/* Store a request for a run. Returns false if the cluster has too many attributes. */
bool job_request_run(struct cluster *c, const struct resource_record *r);
/* Call this before a driver's write changes the cluster's attribute `name` to `value`. */
void job_before_attribute_write(struct cluster *c, const char *name, const char *value);
/* Drop a request that still waits, so that a later start of the timer does not run the job. */
void job_on_resource_stopped(struct cluster *c, const struct resource_record *r);
/* Remove the job's attributes. */
void job_forget(struct cluster *c, const struct resource_record *r);

#endif
