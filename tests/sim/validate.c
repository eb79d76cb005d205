/* Simulated nodes have no machine to validate (node/calls/validate/validate.h). */
#include "node/calls/validate/validate.h"
#include "node/calls/validate/root_warning.h"

#include "base/error.h"

struct validator *validator_open(struct api *a)
{
    (void)a;
    return NULL;
}

void validator_close(struct validator *v)
{
    (void)v;
}

void validator_free(struct validator *v)
{
    (void)v;
}

void validate_cluster(const struct request *r)
{
    rpc_reply_error(r->rpc, ERROR_NOT_SUPPORTED, NULL);
}

void validate_node(const struct request *r)
{
    validate_cluster(r);
}

void serve_fence_device_lock(const struct request *r)
{
    validate_cluster(r);
}

bool root_warning_start(struct api *a, struct root_inputs *inputs, root_inputs_examined done,
                        void *data)
{
    (void)a;
    (void)done;
    (void)data;
    root_inputs_free(inputs);
    return false;
}

void root_warning_append(const struct api *a, const struct root_inputs *examined, unsigned step,
                         char **warning)
{
    (void)a;
    (void)examined;
    (void)step;
    (void)warning;
}
