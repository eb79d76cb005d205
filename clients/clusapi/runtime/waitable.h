/* The objects that WaitForMultipleObjects() waits for.
 *
 * One lock protects the state of all of them, because a wait for several takes them all at once.
 * The thread that signals an object also finishes the waits for it. So a wait does not miss an
 * event that is reset before the waiting thread runs again. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_WAITABLE_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_WAITABLE_H

#include "clients/clusapi/runtime/handle.h"

#include <windows.h>

enum waitable_type { WAITABLE_EVENT, WAITABLE_SEMAPHORE, WAITABLE_MUTEX, WAITABLE_THREAD };

/* A thread as the owner of mutexes. */
struct owner;

struct waitable {
    struct handled handled;
    enum waitable_type type;
    LONG count;     /* Positive if signalled. For a mutex, its recursion count. */
    LONG count_max; /* A semaphore's maximum count. */
    bool stays_signalled;
    bool is_abandoned;           /* A mutex's owner exited without releasing it. */
    struct owner *owner;         /* A mutex's owner, which holds a reference; NULL if free. */
    struct waitable *next_owned; /* The owner's next mutex. */
};

/* Allocate a zeroed object of `size` bytes that begins with a struct waitable; refcount 0. */
void *waitable_new(enum waitable_type type, size_t size);
/* Get a reference to an object of `type`; NULL with the last error ERROR_INVALID_HANDLE. */
void *waitable_get(HANDLE handle, enum waitable_type type);

void waitables_lock(void);
/* Wake the threads whose awaited objects are now signalled, and release the global lock. */
void waitables_unlock(void);

/* Acquire the mutex, which must be free or owned by this thread. Lock held. */
void waitable_acquire_mutex(struct waitable *mutex);
/* Release the mutex once; false if the calling thread does not own it. Lock held. */
bool waitable_release_mutex(struct waitable *mutex);
/* Abandon the mutexes of the calling thread. This happens automatically when a thread exits. */
void abandon_thread_mutexes(void);

#endif
