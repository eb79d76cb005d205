/* Measures how long a link has been down. Uptime only reduces the accumulated downtime, and does
 * not reset it, so a flapping link reaches the limit, too. Pure. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_OUTAGE_H
#define HOLDFAST_RESOURCES_ADDRESS_OUTAGE_H

#include <stdint.h>
#include <sys/param.h>

/* A zeroed struct means that the link has never been down. */
struct outage {
    uint64_t began_ms; /* When the current outage began; 0: the link is up. */
    uint64_t noted_ms;
    uint64_t used_ms; /* Accumulated downtime, up to the limit, as of `noted_ms`. */
};

/* Record the state of the link. Returns how much longer it may stay down. */
static inline uint64_t outage_track_link_state(struct outage *o, bool down, uint64_t now_ms,
                                               uint64_t limit_ms)
{
    uint64_t passed_ms = now_ms - o->noted_ms;

    if (o->began_ms != 0)
        o->used_ms = MIN(o->used_ms + passed_ms, limit_ms);
    else
        o->used_ms -= MIN(o->used_ms, passed_ms);
    if (!down || o->began_ms == 0)
        o->began_ms = down ? now_ms : 0;
    o->noted_ms = now_ms;
    return limit_ms - o->used_ms;
}

#endif
