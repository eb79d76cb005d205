/* Measures the latency of the daemon's event loop: the longest stretch of work between two
 * polls.
 *
 * Leases are renewed and elections held on the loop, so nothing may keep it busy for long (goal: 50
 * ms of work, whatever the size of the state). The record of a stretch names the task that took
 * most of it, and says how long this thread waited for a processor. Measuring reads the clock twice
 * in each loop iteration and once for each task, and makes at most two system calls for each
 * millisecond in which the loop is busy. Loop thread. */
#ifndef HOLDFAST_NODE_HOST_LOOP_LATENCY_H
#define HOLDFAST_NODE_HOST_LOOP_LATENCY_H

#include <stdint.h>
#include <uv.h>

enum { GAP_SLOTS = 6, GAP_SLOT_MS = 10000 };

struct gap {
    uint64_t ns;
    uint64_t cpu_ns;    /* CPU time used; may include 1 ms of earlier loop iterations. */
    uint64_t queued_ns; /* Upper bound of the run-queue wait; includes late wake-ups. */
    const char *work;   /* Static name of the longest task; NULL: none was named. */
};

/* Times that the kernel has counted for this thread. */
struct thread_use {
    uint64_t cpu_ns;
    uint64_t queued_ns;
};

struct loop_latency {
    uv_prepare_t prepare;
    int schedstat;               /* Descriptor of /proc/thread-self/schedstat; -1: unavailable. */
    uint64_t polled_ns, idle_ns; /* The clock and the loop's total idle time at the last poll. */
    struct thread_use use;
    uint64_t busy_ns;  /* The event loop's busy time since `use` was read. */
    uint64_t noted_ns; /* When `work` began. */
    const char *work;
    struct gap longest_work;     /* The longest named task of this loop iteration. */
    struct gap longest;          /* The longest busy period since the process started. */
    struct gap slots[GAP_SLOTS]; /* The longest busy period of each ten seconds; a ring. */
    uint64_t slot;
};

void loop_latency_open(struct loop_latency *g, uv_loop_t *loop);
void loop_latency_close(struct loop_latency *g);

/* Name the task that the event loop begins; it lasts until the next task or the next poll. */
void loop_latency_begin_task(struct loop_latency *g, const char *work);

/* Get the event loop's longest busy period: since the daemon started, or within about the last
 * minute. */
struct gap loop_latency_get_maximum(const struct loop_latency *g);
struct gap loop_latency_get_recent_maximum(const struct loop_latency *g);

#endif
