/* The objects that WaitForMultipleObjects() waits for.
 *
 * One lock protects the state of all of them, because a wait for several takes them all at once.
 * The thread that signals an object also finishes the waits for it. So a wait does not miss an
 * event that is reset before the waiting thread runs again. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_WINDOWS_WAITABLE_H
#define HOLDFAST_CLIENTS_CLUSAPI_WINDOWS_WAITABLE_H

#include <stdbool.h>

#include "clients/clusapi/windows/handle.h"

#include <windows.h>

enum waitable_type { WAITABLE_EVENT, WAITABLE_SEMAPHORE, WAITABLE_MUTEX, WAITABLE_THREAD };

/* A thread as the owner of mutexes. */
struct owner;

struct waitable {
    struct handled handled;
    enum waitable_type type;
    LONG count;     /* Signalled if positive. A mutex: how often its owner has taken it. */
    LONG count_max; /* Of a semaphore. */
    bool stays_signalled;
    bool is_abandoned;           /* Of a mutex. */
    struct owner *owner;         /* Of a mutex; NULL if it is free. The owner has a reference. */
    struct waitable *next_owned; /* The owner's next mutex. */
};

/* Allocate `size` zeroed bytes that begin with a struct waitable, without a reference. */
void *waitable_new(enum waitable_type type, size_t size);
/* Get a reference to an object of `type`; NULL with the last error ERROR_INVALID_HANDLE. */
void *waitable_get(HANDLE handle, enum waitable_type type);

void waitables_lock(void);
/* Finish the waits that can finish now, and unlock. */
void waitables_unlock(void);

/* Take the mutex, which is free or the caller's own. Lock held. */
void waitable_own(struct waitable *mutex);
/* Release the mutex once; false if the calling thread does not own it. Lock held. */
bool waitable_disown(struct waitable *mutex);
/* Abandon the mutexes of the calling thread. This happens automatically when a thread exits. */
void waitables_abandon(void);

#endif
