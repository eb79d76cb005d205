/* Simulated nodes run no standby checks (node/inventory/standby.h). */
#include "node/inventory/standby.h"

struct standby *standby_open(const struct standby_config *config)
{
    (void)config;
    return NULL;
}

void standby_close(struct standby *s)
{
    (void)s;
}

void standby_free(struct standby *s)
{
    (void)s;
}
