/* Chooses the guardians that watch the lease with timers of their own (lease_end.h). */
#include "resources/guardian/private.h"

/* One would do. More make up for a lookout that is frozen, or waits in the kernel. */
enum { LOOKOUTS = 4 };

void guardian_assign(struct guardian *g)
{
    if (g->duty != DUTY_NOT_YET)
        return;
    if (g->all->lookouts < LOOKOUTS) {
        g->all->lookouts++;
        g->duty = DUTY_LOOKS_OUT;
    } else {
        g->duty = DUTY_RESTS;
        guardian_say(g, GUARDIAN_REST, 0);
    }
}

static void on_relief(uv_timer_t *timer)
{
    struct guardians *gs = timer->data;

    for (struct guardian *g = gs->first; g != NULL && gs->lookouts < LOOKOUTS; g = g->next) {
        if (g->duty != DUTY_RESTS)
            continue;
        gs->lookouts++;
        g->duty = DUTY_LOOKS_OUT;
        guardian_say(g, GUARDIAN_LOOK_OUT, 0);
    }
}

/* Relieve it from the loop: when the lease expires, all guardians are discharged in a row. */
void guardian_discharge(struct guardian *g)
{
    if (g->duty == DUTY_LOOKS_OUT) {
        g->all->lookouts--;
        uv_timer_start(&g->all->relief, on_relief, 0, 0);
    }
    g->duty = DUTY_OVER;
}
