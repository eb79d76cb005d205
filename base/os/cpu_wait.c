#include "base/os/cpu_wait.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/memory.h"

/* A file `status` lists up to 65,536 supplementary groups before the numbers that are read here. */
enum { STATUS_BYTES_MAX = 1 << 20, PATH_BYTES = 64 };

bool thread_times_parse(const char *text, struct thread_times *ret)
{
    char *second, *end;
    uint64_t run_ns = strtoull(text, &second, 10), wait_ns = strtoull(second, &end, 10);

    if (end == second)
        return false;
    *ret = (struct thread_times){.run_ns = run_ns, .wait_ns = wait_ns};
    return true;
}

static const struct cpu_wait_thread *find_thread(const struct cpu_wait_sample *s, pid_t tid)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->threads[i].tid == tid)
            return &s->threads[i];
    return NULL;
}

/* ------------------------------------------------------------------ sampling */

static void add_thread(struct cpu_wait_sample *s, pid_t pid, pid_t tid, unsigned root)
{
    if (tid <= 0 || s->count == CPU_WAIT_THREADS_MAX || find_thread(s, tid) != NULL)
        return;
    if (s->count == s->size) {
        s->size = s->size == 0 ? 8 : s->size * 2;
        s->threads = xrealloc(s->threads, s->size * sizeof *s->threads);
    }
    s->threads[s->count++] = (struct cpu_wait_thread){.pid = pid, .tid = tid, .root = root};
}

static const char *thread_file_path(const struct cpu_wait_thread *t, const char *name,
                                    char ret[PATH_BYTES])
{
    snprintf(ret, PATH_BYTES, "/proc/%d/task/%d/%s", (int)t->pid, (int)t->tid, name);
    return ret;
}

static bool read_thread_file(const struct cpu_wait_thread *t, const char *name, char *text,
                             size_t size)
{
    char path[PATH_BYTES];

    return file_read_prefix(thread_file_path(t, name, path), text, size) > 0;
}

static uint64_t status_number(const char *status, const char *key)
{
    const char *line = strstr(status, key);

    return line != NULL ? strtoull(line + strlen(key), NULL, 10) : 0;
}

/* Fill in the state and the sleeps of `t`. Returns the number of threads of its process, or 0. */
static uint64_t read_status(struct cpu_wait_thread *t)
{
    [[gnu::cleanup(bytes_release)]] struct bytes status = BYTES_INIT;
    char path[PATH_BYTES];

    (void)file_load(thread_file_path(t, "status", path), 0, STATUS_BYTES_MAX, &status);
    bytes_append(&status, "", 1);
    const char *text = (const char *)status.data;
    uint64_t thread_count = status_number(text, "\nThreads:");

    t->is_runnable = strstr(text, "\nState:\tR") != NULL;
    t->sleeps = status_number(text, "\nvoluntary_ctxt_switches:");
    return thread_count;
}

static void add_other_threads(struct cpu_wait_sample *s, const struct cpu_wait_thread *main_thread)
{
    const struct dirent *entry;
    char path[32];

    snprintf(path, sizeof path, "/proc/%d/task", (int)main_thread->pid);
    DIR *threads = opendir(path);
    if (threads == NULL)
        return;
    while (s->count < CPU_WAIT_THREADS_MAX && (entry = readdir(threads)) != NULL)
        add_thread(s, main_thread->pid, (pid_t)strtol(entry->d_name, NULL, 10), main_thread->root);
    closedir(threads);
}

static void add_children(struct cpu_wait_sample *s, const struct cpu_wait_thread *parent)
{
    char text[4096], *end;

    if (parent->pid == 1 || !read_thread_file(parent, "children", text, sizeof text))
        return;
    for (const char *next = text;; next = end + 1) {
        pid_t child = (pid_t)strtol(next, &end, 10);

        if (*end != ' ') /* A space follows each number that is not cut off. */
            return;
        add_thread(s, child, child, parent->root);
    }
}

/* Read one thread of the sample, and append those that it leads to. */
static void read_thread(struct cpu_wait_sample *s, size_t index)
{
    struct cpu_wait_thread t = s->threads[index];
    uint64_t thread_count;
    char text[128];

    if (!read_thread_file(&t, "schedstat", text, sizeof text) ||
        !thread_times_parse(text, &t.times) || (thread_count = read_status(&t)) == 0)
        return; /* The thread has exited. */
    s->threads[index] = t;
    if (t.tid == t.pid && thread_count > 1)
        add_other_threads(s, &t);
    add_children(s, &t);
}

void cpu_wait_begin_sample(struct cpu_wait_meter *m, const pid_t *roots, size_t root_count)
{
    const struct cpu_wait_sample oldest = m->before;

    m->before = m->now;
    m->now = oldest;
    m->now.at_ns = clock_boot_ns();
    m->now.count = m->read_count = 0;
    for (unsigned i = 0; i < MIN(root_count, CPU_WAIT_ROOTS_MAX); i++)
        add_thread(&m->now, roots[i], roots[i], i);
}

bool cpu_wait_continue_sample(struct cpu_wait_meter *m, size_t thread_count)
{
    for (; thread_count > 0 && m->read_count < m->now.count; thread_count--)
        read_thread(&m->now, m->read_count++);
    return m->read_count == m->now.count;
}

void cpu_wait_release(struct cpu_wait_meter *m)
{
    free(m->before.threads);
    free(m->now.threads);
    *m = (struct cpu_wait_meter){0};
}

/* ---------------------------------------------------------------- evaluating */

static uint64_t excess(uint64_t value, uint64_t over)
{
    return value > over ? value - over : 0;
}

/* What the threads of one root have done between two samples. */
struct root_use {
    struct thread_times times;
    bool has_new_runnable_thread;
};

static void add_thread_use(struct root_use *use, const struct cpu_wait_thread *now,
                           const struct cpu_wait_thread *before, uint64_t interval_ns)
{
    const struct thread_times base = before != NULL ? before->times : (struct thread_times){0};
    uint64_t run_ns = excess(now->times.run_ns, base.run_ns);
    /* The kernel counts a wait only when it is over, and never counts the time that a hypervisor
     * steals. But a thread that has not slept has waited whenever it did not run. */
    bool has_not_slept =
        before != NULL && before->is_runnable && now->is_runnable && before->sleeps == now->sleeps;

    use->times.run_ns += run_ns;
    use->times.wait_ns +=
        has_not_slept ? excess(interval_ns, run_ns) : excess(now->times.wait_ns, base.wait_ns);
    use->has_new_runnable_thread |= before == NULL && now->is_runnable;
}

static uint64_t root_wait_ns(const struct root_use *use, uint64_t interval_ns)
{
    uint64_t wait_ns = use->times.wait_ns, seen_ns = wait_ns + use->times.run_ns;

    /* A script starts one program after another, and the counters of each vanish with it. Assume
     * that such programs have filled the interval, and have fared like the threads that remain. */
    if (use->has_new_runnable_thread && seen_ns > 0 && seen_ns < interval_ns)
        wait_ns = (uint64_t)((double)interval_ns * (double)wait_ns / (double)seen_ns);
    return MIN(wait_ns, excess(interval_ns, use->times.run_ns));
}

uint64_t cpu_wait_ms(const struct cpu_wait_meter *m)
{
    struct root_use uses[CPU_WAIT_ROOTS_MAX] = {0};
    uint64_t interval_ns = m->now.at_ns - m->before.at_ns, wait_ns = 0;

    if (m->before.at_ns == 0)
        return 0;
    for (size_t i = 0; i < m->now.count; i++) {
        const struct cpu_wait_thread *t = &m->now.threads[i];

        add_thread_use(&uses[t->root], t, find_thread(&m->before, t->tid), interval_ns);
    }
    for (size_t i = 0; i < CPU_WAIT_ROOTS_MAX; i++)
        wait_ns += root_wait_ns(&uses[i], interval_ns);
    return wait_ns / 1000000;
}
