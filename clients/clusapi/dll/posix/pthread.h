/* Implements the POSIX locks that the library uses with Windows locks. mingw-w64's own pthreads
 * would be one more DLL, and cannot wait by the monotonic clock. Attributes must be NULL. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PTHREAD_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PTHREAD_H

#include <time.h>

#include <windows.h>

typedef SRWLOCK pthread_mutex_t;
typedef CONDITION_VARIABLE pthread_cond_t;

#define PTHREAD_MUTEX_INITIALIZER SRWLOCK_INIT
#define PTHREAD_COND_INITIALIZER CONDITION_VARIABLE_INIT

#define pthread_mutex_init(mutex, attributes) InitializeSRWLock(mutex)
#define pthread_mutex_destroy(mutex) ((void)(mutex))
#define pthread_mutex_lock AcquireSRWLockExclusive
#define pthread_mutex_unlock ReleaseSRWLockExclusive
#define pthread_cond_init(cond, attributes) InitializeConditionVariable(cond)
#define pthread_cond_destroy(cond) ((void)(cond))
#define pthread_cond_signal WakeConditionVariable
#define pthread_cond_broadcast WakeAllConditionVariable

int pthread_mutex_clocklock(pthread_mutex_t *mutex, int clock, const struct timespec *until);
int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex);
int pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *mutex, int clock,
                           const struct timespec *until);

#endif
