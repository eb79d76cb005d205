#include "node/host/loop_latency.h"

#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/os/cpu_wait.h"

static const uint64_t slot_ns = (uint64_t)GAP_SLOT_MS * 1000000;

/* Read the thread's CPU times only after the loop has been busy this long. */
enum { MEASURED_NS = 1000000 };

static struct thread_use read_thread_cpu_times(const struct loop_latency *g)
{
    struct thread_use use = {0};
    struct thread_times times;
    struct timespec t;
    char text[96];
    ssize_t len = g->schedstat >= 0 ? pread(g->schedstat, text, sizeof text - 1, 0) : 0;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    use.cpu_ns = (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
    text[len > 0 ? len : 0] = '\0';
    use.queued_ns = thread_times_parse(text, &times) ? times.wait_ns : g->use.queued_ns;
    return use;
}

static void finish_timing_current_task(struct loop_latency *g, uint64_t now)
{
    if (g->work != NULL && now - g->noted_ns > g->longest_work.ns)
        g->longest_work = (struct gap){.ns = now - g->noted_ns, .work = g->work};
    g->work = NULL;
}

void loop_latency_begin_task(struct loop_latency *g, const char *work)
{
    if (work == g->work)
        return; /* This task is already being timed. */
    uint64_t now = uv_hrtime();

    finish_timing_current_task(g, now);
    g->noted_ns = now;
    g->work = work;
}

/* Advance the ring of ten-second latency records to `slot`, clearing the slots that are skipped. */
static void advance_latency_ring(struct loop_latency *g, uint64_t slot)
{
    if (slot - g->slot >= GAP_SLOTS)
        memset(g->slots, 0, sizeof g->slots);
    else
        while (g->slot != slot)
            g->slots[++g->slot % GAP_SLOTS] = (struct gap){0};
    g->slot = slot;
}

/* Split the event loop's busy period of `ns`, which ends now, into CPU time and run-queue wait. */
static struct gap measure_busy_period(struct loop_latency *g, uint64_t ns)
{
    struct thread_use use = read_thread_cpu_times(g);
    struct gap gap = {.ns = ns, .work = g->longest_work.work};

    gap.cpu_ns = MIN(use.cpu_ns - g->use.cpu_ns, ns);
    gap.queued_ns = MIN(use.queued_ns - g->use.queued_ns, ns - gap.cpu_ns);
    g->use = use;
    g->busy_ns = 0;
    return gap;
}

static void keep_longer_busy_period(struct gap *longest, struct gap gap)
{
    if (gap.ns > longest->ns)
        *longest = gap;
}

/* Runs just before the loop polls again. The loop was busy since the previous call, except for the
 * time that it waited in the poll. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct loop_latency *g = prepare->data;
    uint64_t now = uv_hrtime(), idle = uv_metrics_idle_time(prepare->loop);
    uint64_t passed = now - g->polled_ns, slept = idle - g->idle_ns;
    uint64_t stretch = passed > slept ? passed - slept : 0;

    finish_timing_current_task(g, now);
    advance_latency_ring(g, now / slot_ns);
    g->busy_ns += stretch;
    if (g->busy_ns >= MEASURED_NS) {
        struct gap gap = measure_busy_period(g, stretch);

        if (g->polled_ns != 0) { /* Skip startup: no client waits before the first poll. */
            keep_longer_busy_period(&g->longest, gap);
            keep_longer_busy_period(&g->slots[g->slot % GAP_SLOTS], gap);
        }
    }
    g->longest_work = (struct gap){0};
    g->polled_ns = now;
    g->idle_ns = idle;
}

void loop_latency_open(struct loop_latency *g, uv_loop_t *loop)
{
    *g = (struct loop_latency){0};
    g->schedstat = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
    uv_loop_configure(loop, UV_METRICS_IDLE_TIME);
    uv_prepare_init(loop, &g->prepare);
    g->prepare.data = g;
    uv_prepare_start(&g->prepare, on_prepare);
    uv_unref((uv_handle_t *)&g->prepare);
}

void loop_latency_close(struct loop_latency *g)
{
    uv_close((uv_handle_t *)&g->prepare, NULL);
    if (g->schedstat >= 0)
        close(g->schedstat);
    g->schedstat = -1;
}

struct gap loop_latency_get_maximum(const struct loop_latency *g)
{
    return g->longest;
}

struct gap loop_latency_get_recent_maximum(const struct loop_latency *g)
{
    uint64_t now = uv_hrtime() / slot_ns;
    struct gap longest = {0};

    for (unsigned i = 0; i < GAP_SLOTS; i++)
        if (g->slot >= i && now - (g->slot - i) < GAP_SLOTS)
            keep_longer_busy_period(&longest, g->slots[(g->slot - i) % GAP_SLOTS]);
    return longest;
}
