#include "base/os/fork_snapshot.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/memory.h"

/* Memory shared with the child. The child's output follows on a page of its own. */
struct shared {
    size_t len;
    bool done;
};

enum { HEAD_BYTES = 4096, SAMPLE_PAGES = 8 };

struct fork_snapshot {
    pid_t pid;
    struct shared *shared;
    size_t size; /* Size of the mapping. */
};

static struct fork_cost last_cost;

/* Write to each page of `sample`, and return the time of the quickest write. A busy machine can
 * only slow a write down, so its load does not enter the result. */
static uint64_t time_writes_ns(volatile uint8_t *sample, size_t page_bytes)
{
    uint64_t least_ns = UINT64_MAX;

    /* The first and the last page may have other blocks, to which the process has written. */
    for (size_t page = 1; page <= SAMPLE_PAGES; page++) {
        uint64_t began_ns = clock_boot_ns();

        sample[page * page_bytes] = 1;
        uint64_t took_ns = clock_boot_ns() - began_ns;
        least_ns = MIN(least_ns, took_ns);
    }
    return least_ns;
}

static void record_cost(uint64_t fault_ns, size_t page_bytes)
{
    char kib[64];

    if (!file_find_line("/proc/self/status", "RssAnon:", kib, sizeof kib))
        return;
    last_cost.bytes = strtoull(kib, NULL, 10) * 1024;
    last_cost.stall_ms = last_cost.bytes / page_bytes * fault_ns / 1000000;
}

struct fork_cost fork_snapshot_last_cost(void)
{
    return last_cost;
}

static void write_snapshot_in_child(const struct fork_snapshot *f,
                                    void (*write)(struct bytes *out, void *data), void *data)
    __attribute__((noreturn));
static void write_snapshot_in_child(const struct fork_snapshot *f,
                                    void (*write)(struct bytes *out, void *data), void *data)
{
    struct bytes out = {.data = (uint8_t *)f->shared + HEAD_BYTES, .size = f->size - HEAD_BYTES};

    /* Make the child die when the parent exits. Close the parent's locks and connections: the child
     * must not keep them open. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    write(&out, data);
    f->shared->len = out.len;
    f->shared->done = true;
    _exit(0);
}

struct fork_snapshot *fork_snapshot_begin(size_t size_max,
                                          void (*write)(struct bytes *out, void *data), void *data)
{
    size_t size = HEAD_BYTES + size_max, page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    sigset_t all, before;
    /* Pages take up memory only when they are written to. */
    struct shared *shared =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (shared == MAP_FAILED)
        return NULL;
    struct fork_snapshot *f = xcalloc(1, sizeof *f);
    *f = (struct fork_snapshot){.shared = shared, .size = size};
    uint8_t *sample = xmalloc((SAMPLE_PAGES + 2) * page_bytes);
    time_writes_ns(sample, page_bytes); /* The pages must exist, so that the child shares them. */
    /* Block all signals: the child would run the parent's handlers as well. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    f->pid = fork();
    if (f->pid == 0)
        write_snapshot_in_child(f, write, data);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (f->pid > 0)
        record_cost(time_writes_ns(sample, page_bytes), page_bytes);
    free(sample);
    if (f->pid < 0) {
        fork_snapshot_free(f);
        return NULL;
    }
    return f;
}

bool fork_snapshot_wait(struct fork_snapshot *f, const uint8_t **ret, size_t *ret_len)
{
    siginfo_t info;

    /* Do not reap the child yet: fork_snapshot_cancel() may signal its process id at any time until
     * fork_snapshot_free(). The kernel does not reuse that id before the child is reaped. */
    while (waitid(P_PID, (id_t)f->pid, &info, WEXITED | WNOWAIT) < 0 && errno == EINTR)
        ;
    *ret = (const uint8_t *)f->shared + HEAD_BYTES;
    *ret_len = f->shared->len;
    return f->shared->done;
}

void fork_snapshot_cancel(struct fork_snapshot *f)
{
    kill(f->pid, SIGKILL);
}

void fork_snapshot_free(struct fork_snapshot *f)
{
    if (f == NULL)
        return;
    while (f->pid > 0 && waitpid(f->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    munmap(f->shared, f->size);
    free(f);
}
