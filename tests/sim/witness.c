/* The simulated machines have no witness disk: tests/model/witness.pml and
 * tests/machines/types/test_disk_witness.py cover it. */
#include "base/error.h"
#include "net/rpc/rpc.h"
#include "node/quorum/witness/disk/host.h"

struct witness_host *witness_host_open(const struct witness_host_config *config)
{
    (void)config;
    return NULL;
}

void witness_host_start(struct witness_host *h, struct consensus *consensus)
{
    (void)h;
    (void)consensus;
}

void witness_host_close(struct witness_host *h)
{
    (void)h;
}

void witness_host_free(struct witness_host *h)
{
    (void)h;
}

bool witness_host_prepare_shutdown(struct witness_host *h)
{
    (void)h;
    return true;
}

bool witness_host_competes_for_disk(const struct witness_host *h)
{
    (void)h;
    return false;
}

bool witness_host_may_yield_disk(const struct witness_host *h)
{
    (void)h;
    return false;
}

void witness_host_serve_poll(struct witness_host *h, struct rpc_request *r,
                             const struct value *params, bool quorum)
{
    (void)quorum;
    witness_host_serve_setup_step(h, r, params);
}

void witness_host_serve_setup_step(struct witness_host *h, struct rpc_request *r,
                                   const struct value *params)
{
    (void)h;
    (void)params;
    rpc_reply_error(r, ERROR_NOT_SUPPORTED, NULL);
}
