/* Lends client ids to changes that come without one: see struct lent_client. */
#include <sys/random.h>

#include "base/clock.h"
#include "node/calls/server/server.h"

struct lent_client api_lend_client(struct api *a)
{
    struct lent_client c = {0};

    if (a->to_lend_count > 0)
        return a->to_lend[--a->to_lend_count];
    while (c.id == 0)
        if (getrandom(&c.id, sizeof c.id, 0) < 0)
            c.id = clock_boot_ns();
    return c;
}

void api_take_back_client(struct api *a, struct lent_client c)
{
    if (a->to_lend_count < LENT_CLIENTS_MAX)
        a->to_lend[a->to_lend_count++] = c;
}
