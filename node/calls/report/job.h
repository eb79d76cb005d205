/* Runs the collector for node.report, and hands its output out in pieces. Small pieces keep lease
 * renewals from waiting behind a report on a connection between nodes.
 *
 * Invariant: a node has at most one collector and one output, whatever callers do, and a caller
 * never gets pieces of two outputs. The job is freed only after its process has been reaped, and
 * only a call at offset 0 starts one. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_JOB_H
#define HOLDFAST_NODE_CALLS_REPORT_JOB_H

#include "node/calls/server/request.h"

void report_job_serve(const struct request *r);
/* Abandon the bug report in progress, if any. Its memory is freed later, by the event loop. */
void report_job_close(struct api *a);

#endif
