/* Replaces node/calls/report/job.c: simulated nodes have no logs to collect. */
#include "base/error.h"
#include "node/calls/report/job.h"

void report_job_serve(const struct request *r)
{
    rpc_reply_error(r->rpc, ERROR_INVALID_FUNCTION, NULL);
}

void report_job_close(struct api *a)
{
    (void)a;
}
