/* Limits how many starts of services are under way at once. Each start is a "turn"; those beyond
 * the limit wait in a queue.
 *
 * A monitor may be asked to start hundreds of services. Without the limit, its loop would be too
 * busy to see the renewals of its lease, and the new processes would keep the daemon from the CPU.
 *
 * A turn that takes longer than `patience_ms` is waiting for something other than the CPU (a name
 * service, a disk). Such a turn no longer counts towards the limit, so that the others do not wait
 * for it. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_PACE_H
#define HOLDFAST_RESOURCES_PACE_H

#include <stdint.h>
#include <uv.h>

struct turn { /* Embedded, zeroed; private. */
    struct turn *next;
    enum { TURN_NONE, TURN_WAITING, TURN_COUNTED } state;
    uint64_t began_ms;
};

struct pace { /* Embedded; private. */
    uv_timer_t timer;
    struct turn *waiting, *counted; /* Oldest first. */
    unsigned count, count_max, patience_ms;
    void (*begin)(struct turn *t);
};

/* `begin` is called from the loop for each turn that had to wait, when it may start. It may call
 * the functions below. */
void pace_init(struct pace *p, uv_loop_t *loop, unsigned count_max, unsigned patience_ms,
               void (*begin)(struct turn *t));
/* Returns true if the turn begins now, false if it has to wait. */
bool pace_ask(struct pace *p, struct turn *t);
/* Let a waiting turn begin before all others, even beyond the limit: begin() is called in the next
 * round of the loop. */
void pace_hurry(struct pace *p, struct turn *t);
/* Repeat a turn that has already begun: begin() is called in the next round of the loop. */
void pace_repeat(struct pace *p, struct turn *t);
/* Finish a turn that has begun or waits. Has no effect on a turn in any other state. */
void pace_end(struct pace *p, struct turn *t);
/* Call it only while no turn waits. `closed` gets the handle, with `data` in it. */
void pace_close(struct pace *p, uv_close_cb closed, void *data);

#endif
