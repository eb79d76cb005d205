#include "consensus/storage/aio.h"

#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/uio.h>

typedef long (*syscall_function)(long number, ...);

/* Writes that libraft has submitted and the kernel has not taken yet. libraft normally writes to
 * one segment at a time, and to a few while it switches segments. */
enum { WAITING_MAX = 64 };

struct waiting {
    long context;
    struct iocb write; /* Copied, because the caller may free its iocb. */
};

/* An AIO write that io_submit() refused. libraft gets it as a failed completion. */
struct refused {
    long context;
    struct io_event event;
};

static struct {
    pthread_mutex_t lock;
    pthread_cond_t more;
    struct waiting writes[WAITING_MAX]; /* Ring buffer of writes to submit. */
    unsigned first, count;
    struct refused refused[WAITING_MAX];
    unsigned refused_count;
    bool runs;
} submitter = {.lock = PTHREAD_MUTEX_INITIALIZER, .more = PTHREAD_COND_INITIALIZER};

static syscall_function find_libc_syscall(void)
{
    static syscall_function found;

    if (found == NULL)
        found = (syscall_function)(uintptr_t)dlsym(RTLD_NEXT, "syscall");
    return found;
}

static void *destroy_context(void *context)
{
    find_libc_syscall()(SYS_io_destroy, (long)(intptr_t)context);
    return NULL;
}

static bool destroy_context_in_thread(long context)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, destroy_context, (void *)(intptr_t)context) != 0)
        return false;
    pthread_detach(thread);
    return true;
}

/* Queue a failed io_submit() for pop_refused_write(), and wake the loop as a completion would. The
 * array `refused` cannot overflow: it has a slot for each queued write. */
static void record_refused_write(const struct waiting *w, int error)
{
    pthread_mutex_lock(&submitter.lock);
    assert(submitter.refused_count < WAITING_MAX);
    submitter.refused[submitter.refused_count++] =
        (struct refused){w->context, {.data = w->write.aio_data, .res = -error}};
    pthread_mutex_unlock(&submitter.lock);
    eventfd_write((int)w->write.aio_resfd, 1);
}

static void submit_write(struct waiting *w)
{
    struct iocb *write = &w->write;

    if (find_libc_syscall()(SYS_io_submit, w->context, 1L, &write) != 1)
        record_refused_write(w, errno);
}

/* Return whether io_submit() has failed for a write of this AIO context. If so, fill *ret with a
 * completion event that carries the error. */
static bool pop_refused_write(long context, struct io_event *ret)
{
    bool found = false;

    pthread_mutex_lock(&submitter.lock);
    for (unsigned i = 0; i < submitter.refused_count && !found; i++) {
        if (submitter.refused[i].context != context)
            continue;
        *ret = submitter.refused[i].event;
        submitter.refused[i] = submitter.refused[--submitter.refused_count];
        found = true;
    }
    pthread_mutex_unlock(&submitter.lock);
    return found;
}

/* Submit queued AIO writes. Run at the loop's nice value, or a busy loop would starve them. */
static void *aio_submit_thread(void *nice)
{
    setpriority(PRIO_PROCESS, 0, (int)(intptr_t)nice);
    pthread_mutex_lock(&submitter.lock);
    for (;;) {
        while (submitter.count == 0)
            pthread_cond_wait(&submitter.more, &submitter.lock);
        struct waiting next = submitter.writes[submitter.first];
        submitter.first = (submitter.first + 1) % WAITING_MAX;
        submitter.count--;
        pthread_mutex_unlock(&submitter.lock);
        submit_write(&next);
        pthread_mutex_lock(&submitter.lock);
    }
    return NULL;
}

/* Queue an AIO write for the submitter thread. Returns false if the queue is full. */
static bool submit_in_thread(long context, const struct iocb *write)
{
    bool has_space;

    pthread_mutex_lock(&submitter.lock);
    /* Leave space for the write that the thread is submitting now. */
    has_space = submitter.count + submitter.refused_count < WAITING_MAX - 1;
    if (has_space) {
        struct waiting *w = &submitter.writes[(submitter.first + submitter.count++) % WAITING_MAX];

        *w = (struct waiting){.context = context, .write = *write};
        w->write.aio_rw_flags &= ~RWF_NOWAIT;
    }
    pthread_mutex_unlock(&submitter.lock);
    pthread_cond_signal(&submitter.more);
    return has_space;
}

/* Return whether the io_submit() with the arguments `a` comes from the event loop. On the loop,
 * libraft submits one write at a time, and the loop is notified when the write has finished. (When
 * libraft probes what the file system can do, it waits for the write itself.) */
static bool submit_is_from_event_loop(const long a[6])
{
    const struct iocb *const *writes = (const struct iocb *const *)(intptr_t)a[2];

    return a[1] == 1 && (writes[0]->aio_rw_flags & RWF_NOWAIT) != 0 &&
           (writes[0]->aio_flags & IOCB_FLAG_RESFD) != 0;
}

/* Override the C library's syscall(), to intercept io_submit, io_getevents and io_destroy. */
long syscall(long number, ...) __attribute__((visibility("default"), no_sanitize_address));
long syscall(long number, ...)
{
    long a[6];
    va_list args;

    va_start(args, number);
    for (int i = 0; i < 6; i++) /* Like libc, read six even if fewer were passed: hence no ASan. */
        a[i] = va_arg(args, long);
    va_end(args);
    if (number == SYS_io_submit && submitter.runs && submit_is_from_event_loop(a)) {
        const struct iocb *const *writes = (const struct iocb *const *)(intptr_t)a[2];

        if (submit_in_thread(a[0], writes[0]))
            return 1;
        errno = EAGAIN; /* EAGAIN makes libraft submit the write in a worker thread. */
        return -1;
    }
    if (number == SYS_io_getevents && submitter.runs && a[2] > 0 &&
        pop_refused_write(a[0], (struct io_event *)(intptr_t)a[3]))
        return 1;
    if (number == SYS_io_destroy && submitter.runs && destroy_context_in_thread(a[0]))
        return 0;
    return find_libc_syscall()(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

void aio_start_submit_thread(void)
{
    void *nice = (void *)(intptr_t)getpriority(PRIO_PROCESS, 0);
    pthread_t thread;

    find_libc_syscall(); /* Resolve the C library's syscall() before any thread needs it. */
    if (submitter.runs || pthread_create(&thread, NULL, aio_submit_thread, nice) != 0)
        return;
    pthread_detach(thread);
    submitter.runs = true;
}
