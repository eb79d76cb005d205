/* Decides whether a timer's trigger is a new run. Pure. Times are microseconds since 1970.
 *
 * Invariant: each slot of the calendar has at most one run, whatever the nodes' clocks say. A run
 * that begins at some time covers all slots up to that time, and raises `until_us` to it. Only a
 * later slot gets another run. The slot is compared, and not the time of the trigger, which
 * RandomizedDelaySec= and AccuracySec= move differently on each node. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_TIMER_RULES_H
#define HOLDFAST_RESOURCES_SYSTEMD_TIMER_RULES_H

#include <stdint.h>

/* What the cluster stores about the runs of a timer's job. */
struct run_record {
    uint64_t until_us;   /* No calendar event up to this time gets another run. */
    uint64_t last_us;    /* When the last finished run began; 0: there was none. */
    uint64_t running_us; /* When an unfinished run began; 0: there is none. */
    uint64_t run; /* Sequence number of the resource start during which `running_us` was set. */
    char trouble[256]; /* How the last run failed; "": it has succeeded. */
};

/* The timer's state in this node's systemd. */
struct schedule {
    uint64_t trigger_us;  /* When the timer last elapsed. */
    uint64_t slot_us;     /* The latest due time of OnCalendar= up to `trigger_us`; 0: none. */
    uint64_t interval_us; /* The shortest OnUnitActiveSec= or OnUnitInactiveSec=; 0: none. */
    uint64_t read_us;     /* The time just before the service, and then the timer, were read. */
    bool has_calendar;    /* The timer has an OnCalendar=. */
    bool catches_up;      /* The timer has Persistent=true and an OnCalendar=. */
    bool has_run;         /* The service has run since the timer was armed. */
};

/* Get when the driver must start the job itself; 0: never. systemd counts an interval only from a
 * run on its own node. */
static inline uint64_t next_driver_started_run_us(const struct schedule *s,
                                                  const struct run_record *r)
{
    return s->interval_us != 0 && r->last_us != 0 && !s->has_run ? r->last_us + s->interval_us : 0;
}

static inline bool schedule_trigger_is_new(const struct schedule *s, const struct run_record *r)
{
    if (s->interval_us != 0 && r->last_us != 0 && s->trigger_us >= r->last_us + s->interval_us)
        return true;
    if (s->slot_us != 0)
        return s->slot_us > r->until_us;
    /* OnBootSec= elapses at once on each new owner, which must not cut an interval short. */
    return s->trigger_us > r->until_us && next_driver_started_run_us(s, r) == 0;
}

/* Get the time of the timer's last trigger if a run, even a manual one, has served it; else 0. Only
 * for a service that had no systemd job at `read_us`. A later trigger still awaits its run. */
static inline uint64_t schedule_handled_trigger_us(const struct schedule *s)
{
    return s->trigger_us < s->read_us ? s->trigger_us : 0;
}

static inline void run_record_finish(struct run_record *r)
{
    r->last_us = r->running_us != 0 ? r->running_us : r->last_us;
    r->until_us = r->last_us > r->until_us ? r->last_us : r->until_us;
    r->running_us = r->run = 0;
}

#endif
