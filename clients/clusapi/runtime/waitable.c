#include "clients/clusapi/runtime/waitable.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/memory.h"
#include "clients/clusapi/runtime/last_error.h"

struct owner {
    struct waitable *mutexes;
};

/* One blocked WaitForMultipleObjects() call; it lives on its thread's stack. */
struct wait {
    struct waitable *objects[MAXIMUM_WAIT_OBJECTS];
    DWORD count;
    bool needs_all;
    struct owner *owner;
    DWORD result; /* WAIT_TIMEOUT until the wait has finished. */
    pthread_cond_t ended;
    struct wait *next;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct wait *waits; /* All blocked wait calls, oldest first. */
static _Thread_local struct owner self;
static pthread_key_t thread_exit_key;
static pthread_once_t thread_exit_once = PTHREAD_ONCE_INIT;

static void waitable_free(struct handled *h)
{
    free(h);
}

void *waitable_new(enum waitable_type type, size_t size)
{
    struct waitable *w = xcalloc(1, size);

    w->handled.kind = HANDLE_WAITABLE;
    w->handled.free = waitable_free;
    w->type = type;
    return w;
}

void *waitable_get(HANDLE handle, enum waitable_type type)
{
    struct waitable *w = handle_get(handle, HANDLE_WAITABLE);

    if (w != NULL && w->type == type)
        return w;
    handled_release(w);
    return fail_null(ERROR_INVALID_HANDLE);
}

static void on_thread_exit(void *)
{
    abandon_thread_mutexes();
}

static void thread_exit_key_create(void)
{
    if (pthread_key_create(&thread_exit_key, on_thread_exit) != 0)
        abort();
}

/* Get this thread's mutex owner record, and have its mutexes marked abandoned when it exits. */
static struct owner *current_thread_as_owner(void)
{
    pthread_once(&thread_exit_once, thread_exit_key_create);
    pthread_setspecific(thread_exit_key, &self);
    return &self;
}

static void mutex_take(struct waitable *mutex, struct owner *owner)
{
    if (mutex->count++ > 0)
        return;
    mutex->owner = owner;
    mutex->is_abandoned = false;
    mutex->next_owned = owner->mutexes;
    owner->mutexes = handled_retain(mutex);
}

static void remove_mutex_from_owner(struct waitable **link)
{
    struct waitable *mutex = *link;

    *link = mutex->next_owned;
    mutex->owner = NULL;
    mutex->count = 0;
    handled_release(mutex);
}

void waitable_acquire_mutex(struct waitable *mutex)
{
    mutex_take(mutex, current_thread_as_owner());
}

bool waitable_release_mutex(struct waitable *mutex)
{
    struct waitable **link = &self.mutexes;

    if (mutex->owner != &self)
        return false;
    if (--mutex->count > 0)
        return true;
    while (*link != mutex)
        link = &(*link)->next_owned;
    remove_mutex_from_owner(link);
    return true;
}

void abandon_thread_mutexes(void)
{
    waitables_lock();
    while (self.mutexes != NULL) {
        self.mutexes->is_abandoned = true;
        remove_mutex_from_owner(&self.mutexes);
    }
    waitables_unlock();
}

static bool is_signalled(const struct waitable *w, const struct owner *owner)
{
    return w->type == WAITABLE_MUTEX ? w->owner == NULL || w->owner == owner : w->count > 0;
}

/* Take the signalled object at `index`. Returns what a wait for it alone would return. */
static DWORD acquire_signalled_object(const struct wait *wait, DWORD index)
{
    struct waitable *w = wait->objects[index];
    DWORD result = index + (w->is_abandoned ? WAIT_ABANDONED_0 : WAIT_OBJECT_0);

    if (w->type == WAITABLE_MUTEX)
        mutex_take(w, wait->owner);
    else if (!w->stays_signalled)
        w->count--;
    return result;
}

/* Complete the wait call if the objects that it needs are signalled. The caller holds the lock. */
static bool wait_try_acquire_objects(struct wait *wait)
{
    for (DWORD i = 0; i < wait->count; i++) {
        bool signalled = is_signalled(wait->objects[i], wait->owner);
        if (wait->needs_all && !signalled)
            return false;
        if (!wait->needs_all && signalled) {
            wait->result = acquire_signalled_object(wait, i);
            return true;
        }
    }
    if (!wait->needs_all)
        return false;
    wait->result = WAIT_OBJECT_0;
    for (DWORD i = 0; i < wait->count; i++) {
        if (acquire_signalled_object(wait, i) >= WAIT_ABANDONED_0)
            wait->result = WAIT_ABANDONED_0;
    }
    return true;
}

void waitables_lock(void)
{
    pthread_mutex_lock(&lock);
}

void waitables_unlock(void)
{
    for (struct wait *wait = waits; wait != NULL; wait = wait->next) {
        if (wait->result == WAIT_TIMEOUT && wait_try_acquire_objects(wait))
            pthread_cond_signal(&wait->ended);
    }
    pthread_mutex_unlock(&lock);
}

/* Block until another thread finishes the wait, or the time is over. Lock held. */
static void wait_block_until_signalled(struct wait *wait, DWORD timeout_ms)
{
    struct timespec end;
    struct wait **link = &waits;
    int rc = 0;

    clock_gettime(CLOCK_MONOTONIC, &end);
    long ns = end.tv_nsec + (long)(timeout_ms % 1000) * 1000000;
    end.tv_sec += timeout_ms / 1000 + ns / 1000000000;
    end.tv_nsec = ns % 1000000000;

    pthread_cond_init(&wait->ended, NULL);
    while (*link != NULL)
        link = &(*link)->next;
    *link = wait;
    while (wait->result == WAIT_TIMEOUT && rc != ETIMEDOUT) {
        rc = timeout_ms == INFINITE
                 ? pthread_cond_wait(&wait->ended, &lock)
                 : pthread_cond_clockwait(&wait->ended, &lock, CLOCK_MONOTONIC, &end);
    }
    for (link = &waits; *link != wait;)
        link = &(*link)->next;
    *link = wait->next;
    pthread_cond_destroy(&wait->ended);
}

/* Resolve and retain the handles' objects. After a failure `wait` has those retained so far. */
static DWORD wait_resolve_handles(struct wait *wait, const HANDLE *handles, DWORD count)
{
    if (handles == NULL || count == 0 || count > MAXIMUM_WAIT_OBJECTS)
        return ERROR_INVALID_PARAMETER;
    for (DWORD i = 0; i < count; i++) {
        for (DWORD before = 0; wait->needs_all && before < i; before++) {
            if (handles[before] == handles[i])
                return ERROR_INVALID_PARAMETER;
        }
        wait->objects[i] = handle_get(handles[i], HANDLE_WAITABLE);
        if (wait->objects[i] == NULL)
            return ERROR_INVALID_HANDLE;
        wait->count++;
    }
    return ERROR_SUCCESS;
}

DWORD WINAPI WaitForMultipleObjects(DWORD nCount, const HANDLE *lpHandles, BOOL bWaitAll,
                                    DWORD dwMilliseconds)
{
    struct wait wait = {
        .needs_all = bWaitAll, .owner = current_thread_as_owner(), .result = WAIT_TIMEOUT};
    DWORD code = wait_resolve_handles(&wait, lpHandles, nCount);

    if (code == ERROR_SUCCESS) {
        pthread_mutex_lock(&lock);
        if (!wait_try_acquire_objects(&wait) && dwMilliseconds > 0)
            wait_block_until_signalled(&wait, dwMilliseconds);
        pthread_mutex_unlock(&lock);
    } else {
        SetLastError(code);
        wait.result = WAIT_FAILED;
    }
    for (DWORD i = 0; i < wait.count; i++)
        handled_release(wait.objects[i]);
    return wait.result;
}

DWORD WINAPI WaitForSingleObject(HANDLE hHandle, DWORD dwMilliseconds)
{
    return WaitForMultipleObjects(1, &hHandle, FALSE, dwMilliseconds);
}

BOOL WINAPI CloseHandle(HANDLE hObject)
{
    return handle_close(hObject, HANDLE_WAITABLE) ? TRUE : fail(ERROR_INVALID_HANDLE);
}
