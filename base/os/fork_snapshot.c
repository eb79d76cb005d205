#include "base/os/fork_snapshot.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/heap_copy.h"

/* Memory shared with the child. The child's output follows on a page of its own. */
struct shared {
    size_t len;
    bool done;
};

enum { HEAD_BYTES = 4096 };

struct fork_snapshot {
    pid_t pid; /* The child process; 0: not forked yet. */
    struct heap_copy heap;
    struct shared *shared;
    size_t size; /* Size of the mapping. */
};

struct fork_snapshot *fork_snapshot_prepare(size_t size_max)
{
    size_t size = HEAD_BYTES + size_max;
    /* Pages take up memory only when they are written to. */
    struct shared *shared =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (shared == MAP_FAILED)
        return NULL;
    struct fork_snapshot *f = xcalloc(1, sizeof *f);
    *f = (struct fork_snapshot){.shared = shared, .size = size};
    heap_copy_prepare(&f->heap);
    return f;
}

static void write_snapshot_in_child(const struct fork_snapshot *f,
                                    void (*write)(struct bytes *out, void *data), void *data)
    __attribute__((noreturn));
static void write_snapshot_in_child(const struct fork_snapshot *f,
                                    void (*write)(struct bytes *out, void *data), void *data)
{
    struct bytes out = {.data = (uint8_t *)f->shared + HEAD_BYTES, .size = f->size - HEAD_BYTES};

    heap_copy_map_in_child(&f->heap);
    /* Make the child die when the parent exits. Close the parent's locks and connections: the child
     * must not keep them open. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    write(&out, data);
    f->shared->len = out.len;
    f->shared->done = true;
    _exit(0);
}

bool fork_snapshot_begin(struct fork_snapshot *f, void (*write)(struct bytes *out, void *data),
                         void *data)
{
    sigset_t all, before;

    if (f == NULL)
        return false;
    assert(f->pid == 0);
    heap_copy_before_fork(&f->heap);
    /* Copy `f` to the stack for the child, which has no heap until heap_copy_map_in_child(). */
    const struct fork_snapshot in_child = *f;
    /* Block all signals: the child would run the parent's handlers as well. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    /* Not fork(): in the child it touches libc's open files, which are in the missing heap. */
    pid_t pid = _Fork();
    if (pid == 0)
        write_snapshot_in_child(&in_child, write, data);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    heap_copy_after_fork(&f->heap);
    f->pid = pid > 0 ? pid : 0;
    return pid > 0;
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
    while (f->pid != 0 && waitpid(f->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    heap_copy_free(&f->heap);
    munmap(f->shared, f->size);
    free(f);
}
