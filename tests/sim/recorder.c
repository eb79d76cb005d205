/* Simulated nodes record no starts (node/checks/files/recorder.h). */
#include "node/checks/files/recorder.h"

#include <stddef.h>

#include "tests/sim/local_data.h"

struct recorder *recorder_open(uv_loop_t *loop, struct executor *executor, const char *program,
                               const char *data_dir)
{
    (void)loop;
    local_data_observe(executor);
    (void)program;
    (void)data_dir;
    return NULL;
}

void recorder_close(struct recorder *recorder)
{
    (void)recorder;
}

void recorder_free(struct recorder *recorder)
{
    (void)recorder;
}

bool recorder_observes_type(const struct resource *r)
{
    (void)r;
    return false;
}
