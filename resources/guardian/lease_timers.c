/* Chooses the lookouts: guardians that watch the lease with their own timers (lease_end.h). */
#include "resources/guardian/private.h"

/* One guardian with its own timer would do. More make up for one that is frozen or blocked. */
enum { LOOKOUTS = 4 };

void guardian_assign_lease_duty(struct guardian *g)
{
    if (g->duty != DUTY_NOT_YET)
        return;
    if (g->all->lookouts < LOOKOUTS) {
        g->all->lookouts++;
        g->duty = DUTY_LOOKS_OUT;
    } else {
        g->duty = DUTY_RESTS;
        guardian_send_order(g, GUARDIAN_REST, 0);
    }
}

static void on_replace_lookouts(uv_timer_t *timer)
{
    struct guardians *gs = timer->data;

    for (struct guardian *g = gs->first; g != NULL && gs->lookouts < LOOKOUTS; g = g->next) {
        if (g->duty != DUTY_RESTS)
            continue;
        gs->lookouts++;
        g->duty = DUTY_LOOKS_OUT;
        guardian_send_order(g, GUARDIAN_LOOK_OUT, 0);
    }
}

/* Choose the replacement later, from the loop: when the lease expires, this is called for all
 * guardians in a row. */
void guardian_clear_lease_duty(struct guardian *g)
{
    if (g->duty == DUTY_LOOKS_OUT) {
        g->all->lookouts--;
        uv_timer_start(&g->all->relief, on_replace_lookouts, 0, 0);
    }
    g->duty = DUTY_OVER;
}
