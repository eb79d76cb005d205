/* CHECK_DESCRIPTION: describes the files that a service on this node has used, and hands this
 * specification to the standbys (comparer.h). The result's `value` announces its digest.
 *
 *   peer.specification  {machine, resources: [{id, digest}]}
 *       ->  {same_machine, resources: [{id, digest, settings, specification, why, again}]}
 *
 * The daemon keeps no specification. Each answer comes from a process that began after the call, so
 * it shows the files as they are now, and one process serves all calls that wait. `specification`
 * is absent if the caller has that `digest` already. Without a `digest`, `why` says why there is
 * none, and `again` is true if that will pass within seconds. Nodes with the same `machine`, which
 * is their identify_root_directory(), compare nothing.
 *
 * A specification has hashes of files, so it goes only to other nodes. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_DESCRIBER_H
#define HOLDFAST_NODE_CHECKS_FILES_DESCRIBER_H

#include "node/checks/files/survey_queue.h"
#include "node/checks/ports.h"

enum { SPECIFICATIONS_PER_CALL_MAX = 64 };

struct described {
    struct survey_job survey; /* First, so that a survey job is a struct described. */
    uint64_t run, online_ms;  /* The `operation` that was last seen Online, and since when. */
    /* The wall time at which that run was ordered, at the earliest. */
    uint64_t started_run, started_ms;
    uint64_t described_run;    /* The run that the last process was asked to describe. */
    struct client_ports ports; /* The ports of the last description. */
};

extern const struct survey_plan description_plan;

/* Answer the waiting calls with what they have, since the daemon stops. */
void describer_end_calls(struct standby *s);
/* Answer peer.specification. `s` may be null. */
void describer_serve(struct standby *s, const struct value *params, struct rpc_request *request);

bool description_covers(const struct node *self, const struct resource *r);
enum check_need description_need(struct check_job *job, const struct resource *r);
void description_run(struct check_job *job, const struct resource *r);

#endif
