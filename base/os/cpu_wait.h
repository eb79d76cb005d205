/* Measures for how long some processes have wanted a CPU and not got one. The source is the
 * kernel's run-queue delay of each thread, which also grows while a cgroup's quota throttles it.
 *
 * A *sample* reads all threads of some *roots* and of their descendants, and compares them with the
 * sample before. A root with its descendants has waited for the sum of its threads' delays, but at
 * most for the part of the interval that their CPU time leaves. So threads that only wait for each
 * other, while they keep a whole CPU busy, have not waited.
 *
 * The meter reads only `schedstat`, `status` and `children` in /proc. Unlike `stat`, these take no
 * lock that a starved or hanging process can hold. Without CONFIG_SCHED_INFO nothing ever waits,
 * and without CONFIG_PROC_CHILDREN only the roots count. Each thread needs a meter of its own. */
#ifndef HOLDFAST_BASE_OS_CPU_WAIT_H
#define HOLDFAST_BASE_OS_CPU_WAIT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* A sample ignores further roots and threads. It finds parents before their children. */
enum { CPU_WAIT_ROOTS_MAX = 8, CPU_WAIT_THREADS_MAX = 1024 };

/* What the kernel has counted for one thread since it was created. */
struct thread_times {
    uint64_t run_ns;
    uint64_t wait_ns; /* Lacks a wait that still lasts. */
};

/* Parse the text of a file `schedstat`. */
bool thread_times_parse(const char *text, struct thread_times *ret);

struct cpu_wait_thread {
    pid_t pid, tid;
    unsigned root; /* The index of the root that it belongs to. */
    struct thread_times times;
    uint64_t sleeps; /* The thread's voluntary context switches. */
    bool is_runnable;
};

struct cpu_wait_sample {
    uint64_t at_ns;                  /* By clock_boot_ns(); 0: there is no sample. */
    struct cpu_wait_thread *threads; /* Owned. */
    size_t count, size;
};

/* A zeroed struct is a valid meter without samples. */
struct cpu_wait_meter {
    struct cpu_wait_sample before, now;
    size_t read_count; /* How many threads of `now` have been read. */
};

/* Begin a sample; the last one must be complete. A root that is 0 is ignored. A process below
 * several roots belongs to the nearest. Process 1 stands only for itself. */
void cpu_wait_begin_sample(struct cpu_wait_meter *m, const pid_t *roots, size_t root_count);
/* Read up to `thread_count` more threads, so that an event loop can take a sample in slices.
 * Returns whether the sample is complete. */
bool cpu_wait_continue_sample(struct cpu_wait_meter *m, size_t thread_count);
/* Get the sum of the roots' waits between the last two samples; 0 after the first. Pure. */
uint64_t cpu_wait_ms(const struct cpu_wait_meter *m);
/* Forget all samples. The meter can be used again. */
void cpu_wait_release(struct cpu_wait_meter *m);

#endif
