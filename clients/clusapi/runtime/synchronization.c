/* Events, mutexes, semaphores and critical sections. */
#include <pthread.h>

#include "clients/clusapi/runtime/last_error.h"
#include "clients/clusapi/runtime/waitable.h"

/* Make a handle for a new object. Programs look for ERROR_ALREADY_EXISTS after a success, so clear
 * the last error, as Windows does. */
static HANDLE create_handle_for_waitable(struct waitable *w)
{
    SetLastError(ERROR_SUCCESS);
    return handle_new(&w->handled);
}

static HANDLE event_create(BOOL is_manual, BOOL is_set, const void *name)
{
    if (name != NULL)
        return fail_null(ERROR_NOT_SUPPORTED);
    struct waitable *event = waitable_new(WAITABLE_EVENT, sizeof *event);

    event->stays_signalled = is_manual;
    event->count = is_set != FALSE;
    return create_handle_for_waitable(event);
}

HANDLE WINAPI CreateEventW(LPSECURITY_ATTRIBUTES, BOOL bManualReset, BOOL bInitialState,
                           LPCWSTR lpName)
{
    return event_create(bManualReset, bInitialState, lpName);
}

HANDLE WINAPI CreateEventA(LPSECURITY_ATTRIBUTES, BOOL bManualReset, BOOL bInitialState,
                           LPCSTR lpName)
{
    return event_create(bManualReset, bInitialState, lpName);
}

static BOOL set_event_state(HANDLE handle, bool is_set)
{
    struct waitable *event = waitable_get(handle, WAITABLE_EVENT);

    if (event == NULL)
        return FALSE;
    waitables_lock();
    event->count = is_set;
    waitables_unlock();
    handled_release(event);
    return TRUE;
}

BOOL WINAPI SetEvent(HANDLE hEvent)
{
    return set_event_state(hEvent, true);
}

BOOL WINAPI ResetEvent(HANDLE hEvent)
{
    return set_event_state(hEvent, false);
}

static HANDLE mutex_create(BOOL is_owned, const void *name)
{
    if (name != NULL)
        return fail_null(ERROR_NOT_SUPPORTED);
    struct waitable *mutex = waitable_new(WAITABLE_MUTEX, sizeof *mutex);

    if (is_owned) {
        waitables_lock();
        waitable_acquire_mutex(mutex);
        waitables_unlock();
    }
    return create_handle_for_waitable(mutex);
}

HANDLE WINAPI CreateMutexW(LPSECURITY_ATTRIBUTES, BOOL bInitialOwner, LPCWSTR lpName)
{
    return mutex_create(bInitialOwner, lpName);
}

HANDLE WINAPI CreateMutexA(LPSECURITY_ATTRIBUTES, BOOL bInitialOwner, LPCSTR lpName)
{
    return mutex_create(bInitialOwner, lpName);
}

BOOL WINAPI ReleaseMutex(HANDLE hMutex)
{
    struct waitable *mutex = waitable_get(hMutex, WAITABLE_MUTEX);

    if (mutex == NULL)
        return FALSE;
    waitables_lock();
    bool was_owned = waitable_release_mutex(mutex);
    waitables_unlock();
    handled_release(mutex);
    return was_owned ? TRUE : fail(ERROR_NOT_OWNER);
}

static HANDLE semaphore_create(LONG count, LONG count_max, const void *name)
{
    if (count < 0 || count_max <= 0 || count > count_max)
        return fail_null(ERROR_INVALID_PARAMETER);
    if (name != NULL)
        return fail_null(ERROR_NOT_SUPPORTED);
    struct waitable *semaphore = waitable_new(WAITABLE_SEMAPHORE, sizeof *semaphore);

    semaphore->count = count;
    semaphore->count_max = count_max;
    return create_handle_for_waitable(semaphore);
}

HANDLE WINAPI CreateSemaphoreW(LPSECURITY_ATTRIBUTES, LONG lInitialCount, LONG lMaximumCount,
                               LPCWSTR lpName)
{
    return semaphore_create(lInitialCount, lMaximumCount, lpName);
}

HANDLE WINAPI CreateSemaphoreA(LPSECURITY_ATTRIBUTES, LONG lInitialCount, LONG lMaximumCount,
                               LPCSTR lpName)
{
    return semaphore_create(lInitialCount, lMaximumCount, lpName);
}

BOOL WINAPI ReleaseSemaphore(HANDLE hSemaphore, LONG lReleaseCount, LPLONG lpPreviousCount)
{
    if (lReleaseCount <= 0)
        return fail(ERROR_INVALID_PARAMETER);
    struct waitable *semaphore = waitable_get(hSemaphore, WAITABLE_SEMAPHORE);
    if (semaphore == NULL)
        return FALSE;

    waitables_lock();
    LONG previous = semaphore->count;
    bool fits = lReleaseCount <= semaphore->count_max - previous;
    if (fits)
        semaphore->count += lReleaseCount;
    waitables_unlock();
    handled_release(semaphore);
    if (fits && lpPreviousCount != NULL)
        *lpPreviousCount = previous;
    return fits ? TRUE : fail(ERROR_TOO_MANY_POSTS);
}

_Static_assert(sizeof(pthread_mutex_t) <= sizeof(CRITICAL_SECTION), "a section holds a mutex");

static pthread_mutex_t *critical_section_as_mutex(CRITICAL_SECTION *section)
{
    return (void *)section;
}

void WINAPI InitializeCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutexattr_t attributes;

    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutex_init(critical_section_as_mutex(lpCriticalSection), &attributes);
    pthread_mutexattr_destroy(&attributes);
}

BOOL WINAPI InitializeCriticalSectionAndSpinCount(LPCRITICAL_SECTION lpCriticalSection, DWORD)
{
    InitializeCriticalSection(lpCriticalSection);
    return TRUE;
}

void WINAPI EnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_lock(critical_section_as_mutex(lpCriticalSection));
}

BOOL WINAPI TryEnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    return pthread_mutex_trylock(critical_section_as_mutex(lpCriticalSection)) == 0;
}

void WINAPI LeaveCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_unlock(critical_section_as_mutex(lpCriticalSection));
}

void WINAPI DeleteCriticalSection(LPCRITICAL_SECTION lpCriticalSection)
{
    pthread_mutex_destroy(critical_section_as_mutex(lpCriticalSection));
}
