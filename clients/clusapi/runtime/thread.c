/* Implements Windows threads with detached POSIX threads. */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <unistd.h>

#include "clients/clusapi/runtime/last_error.h"
#include "clients/clusapi/runtime/waitable.h"

struct thread {
    struct waitable waitable; /* The running thread holds a reference to this struct. */
    LPTHREAD_START_ROUTINE start;
    void *argument;
    DWORD id;
    DWORD exit_code; /* Only the thread may access this until it has exited. */
    sem_t has_id;
    sem_t may_run;
    atomic_bool is_suspended;
};

static _Thread_local struct thread *current; /* NULL unless CreateThread() made this thread. */

/* This pthread key's destructor signals the thread's handle. It also runs after pthread_exit(), and
 * only after the destructors of the program's thread_local objects. */
static pthread_key_t exit_key;
static pthread_once_t exit_once = PTHREAD_ONCE_INIT;

static void on_thread_exit(void *thread)
{
    struct thread *t = thread;

    abandon_thread_mutexes();
    waitables_lock();
    t->waitable.count = 1;
    waitables_unlock();
    current = NULL;
    handled_release(t);
}

static void exit_key_create(void)
{
    if (pthread_key_create(&exit_key, on_thread_exit) != 0)
        abort();
}

static void semaphore_wait(sem_t *semaphore)
{
    while (sem_wait(semaphore) != 0 && errno == EINTR)
        ;
}

static void *thread_run(void *thread)
{
    struct thread *t = current = thread;

    pthread_setspecific(exit_key, t);
    t->id = GetCurrentThreadId();
    sem_post(&t->has_id);
    semaphore_wait(&t->may_run);
    t->exit_code = t->start(t->argument);
    return NULL;
}

static bool thread_start(struct thread *t, size_t stack_size)
{
    pthread_attr_t attributes;
    pthread_t thread;
    size_t default_size = 0;

    pthread_once(&exit_once, exit_key_create);
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_attr_getstacksize(&attributes, &default_size);
    pthread_attr_setstacksize(&attributes, max(stack_size, default_size));
    int rc = pthread_create(&thread, &attributes, thread_run, t);
    pthread_attr_destroy(&attributes);
    return rc == 0;
}

HANDLE WINAPI CreateThread(LPSECURITY_ATTRIBUTES, SIZE_T dwStackSize,
                           LPTHREAD_START_ROUTINE lpStartAddress, LPVOID lpParameter,
                           DWORD dwCreationFlags, LPDWORD lpThreadId)
{
    if (lpStartAddress == NULL)
        return fail_null(ERROR_INVALID_PARAMETER);
    struct thread *t = handled_retain(waitable_new(WAITABLE_THREAD, sizeof *t));
    bool is_suspended = dwCreationFlags & CREATE_SUSPENDED;

    t->waitable.stays_signalled = true;
    t->start = lpStartAddress;
    t->argument = lpParameter;
    t->is_suspended = is_suspended;
    sem_init(&t->has_id, 0, 0);
    sem_init(&t->may_run, 0, 0);
    if (!thread_start(t, dwStackSize)) {
        handled_release(t);
        return fail_null(ERROR_NOT_ENOUGH_MEMORY);
    }
    /* The thread starts only after its ID is stored in *lpThreadId, which the thread may read. */
    HANDLE handle = handle_new(&t->waitable.handled);
    semaphore_wait(&t->has_id);
    if (lpThreadId != NULL)
        *lpThreadId = t->id;
    if (!is_suspended)
        sem_post(&t->may_run);
    return handle;
}

DWORD WINAPI ResumeThread(HANDLE hThread)
{
    struct thread *t = waitable_get(hThread, WAITABLE_THREAD);

    if (t == NULL)
        return MAXDWORD;
    bool was_suspended = atomic_exchange(&t->is_suspended, false);
    if (was_suspended)
        sem_post(&t->may_run);
    handled_release(t);
    return was_suspended;
}

void WINAPI ExitThread(DWORD dwExitCode)
{
    if (current != NULL)
        current->exit_code = dwExitCode;
    pthread_exit(NULL);
}

BOOL WINAPI GetExitCodeThread(HANDLE hThread, LPDWORD lpExitCode)
{
    if (lpExitCode == NULL)
        return fail(ERROR_INVALID_PARAMETER);
    struct thread *t = waitable_get(hThread, WAITABLE_THREAD);
    if (t == NULL)
        return FALSE;

    waitables_lock();
    *lpExitCode = t->waitable.count > 0 ? t->exit_code : STILL_ACTIVE;
    waitables_unlock();
    handled_release(t);
    return TRUE;
}

DWORD WINAPI GetCurrentThreadId(void)
{
    return (DWORD)gettid();
}

uintptr_t _beginthreadex(void *security, unsigned stack_size, unsigned (*start)(void *),
                         void *argument, unsigned flags, unsigned *thread_id)
{
    HANDLE handle = CreateThread(security, stack_size, start, argument, flags, thread_id);

    if (handle == NULL)
        errno = start == NULL ? EINVAL : EAGAIN;
    return (uintptr_t)handle;
}

void _endthreadex(unsigned code)
{
    ExitThread(code);
}
