/* Chooses the few guardian processes ("lookouts") that have their own lease timer (lease_end.h). */
#include "resources/guardian/private.h"

/* One guardian with its own lease timer would do; spares cover for a frozen or blocked one. */
enum { LOOKOUTS = 4 };

void guardian_assign_lease_timer(struct guardian *g)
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

static void on_reassign_lease_timers(uv_timer_t *timer)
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

/* Hand the lease timer to another guardian only later, from the loop: at lease expiry this function
 * is called for all guardians in a row. */
void guardian_unassign_lease_timer(struct guardian *g)
{
    if (g->duty == DUTY_LOOKS_OUT) {
        g->all->lookouts--;
        uv_timer_start(&g->all->relief, on_reassign_lease_timers, 0, 0);
    }
    g->duty = DUTY_OVER;
}
