/* Simulated nodes run no drivers, so the release after a deletion gets no answer. */
#include "base/error.h"
#include "node/calls/disks/disks.h"
#include "node/calls/disks/step.h"

void disk_step_run(struct api *api, uint32_t node, const struct bytes *order, unsigned limit_ms,
                   disk_step_done done, void *data)
{
    const struct bytes none = BYTES_INIT;

    (void)api;
    (void)node;
    (void)order;
    (void)limit_ms;
    done(&none, data);
}

void run_disk_action_for_peer(const struct request *r)
{
    rpc_reply_error(r->rpc, ERROR_NOT_SUPPORTED, NULL);
}
