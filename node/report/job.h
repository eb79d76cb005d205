/* Runs the collector for node.report, and hands its output out in pieces. Small pieces keep lease
 * renewals from waiting behind a report on a connection between nodes.
 *
 * Invariant: a node has at most one collector and one output, whatever callers do, and a caller
 * never gets pieces of two outputs. The job is freed only after its process has been reaped, and
 * only a call at offset 0 starts one. Loop thread. */
#ifndef HOLDFAST_NODE_REPORT_JOB_H
#define HOLDFAST_NODE_REPORT_JOB_H

#include "node/server/request.h"

/* Answer `r` with a piece of this node's part. */
void report_job_serve(const struct request *r);
/* Abandon the job, if there is one. Its memory is freed while the loop runs on. */
void report_job_close(struct api *a);

#endif
