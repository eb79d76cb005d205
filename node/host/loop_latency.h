/* Measures the latency of the daemon's event loop: the longest stretch of work between two
 * polls.
 *
 * Leases are renewed and elections held on the loop, so nothing may keep it busy for long (goal: 50
 * ms of work, whatever the size of the state). The record of a stretch names the noted work that
 * took most of it, and says how long this thread waited for a processor. Measuring reads the clock
 * twice in each loop iteration and once for each note, and makes at most two system calls for
 * each millisecond in which the loop is busy. Loop thread. */
#ifndef HOLDFAST_NODE_HOST_LOOP_LATENCY_H
#define HOLDFAST_NODE_HOST_LOOP_LATENCY_H

#include <stdint.h>
#include <uv.h>

enum { GAP_SLOTS = 6, GAP_SLOT_MS = 10000 };

struct gap {
    uint64_t ns;
    uint64_t cpu_ns;    /* Time spent working. May include 1 ms of earlier iterations. */
    uint64_t queued_ns; /* Time spent waiting for a processor, at most: late wake-ups count, too. */
    const char *work;   /* A literal; NULL: nothing was noted. */
};

/* Times that the kernel has counted for this thread. */
struct thread_use {
    uint64_t cpu_ns;
    uint64_t queued_ns;
};

struct loop_latency {
    uv_prepare_t prepare;
    int schedstat; /* The kernel's file that says how long this thread waited; -1: there is none. */
    uint64_t polled_ns,
        idle_ns; /* After the last loop iteration: the time, and the time spent idle. */
    struct thread_use use;
    uint64_t busy_ns;  /* Length of all stretches since `use` was read. */
    uint64_t noted_ns; /* When `work` began. */
    const char *work;
    struct gap longest_work;     /* Longest stretch of this loop iteration. */
    struct gap longest;          /* Longest stretch of this process. */
    struct gap slots[GAP_SLOTS]; /* Longest stretch in each ten seconds; slot % GAP_SLOTS. */
    uint64_t slot;
};

void loop_latency_open(struct loop_latency *g, uv_loop_t *loop);
void loop_latency_close(struct loop_latency *g);

/* Note that `work` begins; it lasts until the next note or the end of the loop iteration. */
void loop_latency_note(struct loop_latency *g, const char *work);

/* loop_latency_longest() gets the longest stretch since the start. loop_latency_recent() gets the
 * longest stretch of about the last minute. */
struct gap loop_latency_longest(const struct loop_latency *g);
struct gap loop_latency_recent(const struct loop_latency *g);

#endif
