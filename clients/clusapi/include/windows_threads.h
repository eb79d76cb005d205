/* Threads, waitable objects and locks. Part of windows.h.
 *
 * Any thread. On failure a function returns FALSE or NULL, and GetLastError() gives the reason.
 * Objects belong to one process: a named object gives ERROR_NOT_SUPPORTED, and security attributes
 * are ignored. */
#ifndef HOLDFAST_WINDOWS_THREADS_H
#define HOLDFAST_WINDOWS_THREADS_H

#include "windows_base.h"

#define WAIT_ABANDONED_0 0x80
#define WAIT_ABANDONED WAIT_ABANDONED_0
#define MAXIMUM_WAIT_OBJECTS 64
#define STILL_ACTIVE 259
#define CREATE_SUSPENDED 0x4
#define STACK_SIZE_PARAM_IS_A_RESERVATION 0x10000

typedef struct _RTL_CRITICAL_SECTION {
    LONGLONG Opaque[8];
} CRITICAL_SECTION, *PCRITICAL_SECTION, *LPCRITICAL_SECTION;

/* These are macros for operands of any width, because `long` counters have 64 bits here. 64-bit
 * Windows does not export them either. */
#define InterlockedIncrement(target) __sync_add_and_fetch(target, 1)
#define InterlockedDecrement(target) __sync_sub_and_fetch(target, 1)
#define InterlockedExchangeAdd(target, value) __sync_fetch_and_add(target, value)
#define InterlockedOr(target, value) __sync_fetch_and_or(target, value)
#define InterlockedAnd(target, value) __sync_fetch_and_and(target, value)
#define InterlockedExchange(target, value) __atomic_exchange_n(target, value, __ATOMIC_SEQ_CST)
#define InterlockedCompareExchange(target, value, expected) \
    __sync_val_compare_and_swap(target, expected, value)
#define InterlockedIncrement64 InterlockedIncrement
#define InterlockedDecrement64 InterlockedDecrement
#define InterlockedExchangeAdd64 InterlockedExchangeAdd
#define InterlockedExchange64 InterlockedExchange
#define InterlockedExchangePointer InterlockedExchange
#define InterlockedCompareExchange64 InterlockedCompareExchange
#define InterlockedCompareExchangePointer InterlockedCompareExchange
#define MemoryBarrier() __sync_synchronize()

HOLDFAST_EXPORTS_BEGIN

/* Critical sections are recursive: the owning thread may enter one again. */
void WINAPI InitializeCriticalSection(LPCRITICAL_SECTION lpCriticalSection);
BOOL WINAPI InitializeCriticalSectionAndSpinCount(LPCRITICAL_SECTION lpCriticalSection,
                                                  DWORD dwSpinCount);
void WINAPI EnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection);
BOOL WINAPI TryEnterCriticalSection(LPCRITICAL_SECTION lpCriticalSection);
void WINAPI LeaveCriticalSection(LPCRITICAL_SECTION lpCriticalSection);
void WINAPI DeleteCriticalSection(LPCRITICAL_SECTION lpCriticalSection);

/* An event without bManualReset is reset by the one wait that it wakes. */
HANDLE WINAPI CreateEventW(LPSECURITY_ATTRIBUTES lpEventAttributes, BOOL bManualReset,
                           BOOL bInitialState, LPCWSTR lpName);
HANDLE WINAPI CreateEventA(LPSECURITY_ATTRIBUTES lpEventAttributes, BOOL bManualReset,
                           BOOL bInitialState, LPCSTR lpName);
BOOL WINAPI SetEvent(HANDLE hEvent);
BOOL WINAPI ResetEvent(HANDLE hEvent);
#define CreateEvent CreateEventW

/* A wait takes a mutex; its owner may take it again. If the owner exits without releasing it, the
 * next wait takes it with WAIT_ABANDONED. ReleaseMutex() by another thread: ERROR_NOT_OWNER. */
HANDLE WINAPI CreateMutexW(LPSECURITY_ATTRIBUTES lpMutexAttributes, BOOL bInitialOwner,
                           LPCWSTR lpName);
HANDLE WINAPI CreateMutexA(LPSECURITY_ATTRIBUTES lpMutexAttributes, BOOL bInitialOwner,
                           LPCSTR lpName);
BOOL WINAPI ReleaseMutex(HANDLE hMutex);
#define CreateMutex CreateMutexW

/* A wait decrements a semaphore. ERROR_TOO_MANY_POSTS if a release would exceed the maximum. */
HANDLE WINAPI CreateSemaphoreW(LPSECURITY_ATTRIBUTES lpSemaphoreAttributes, LONG lInitialCount,
                               LONG lMaximumCount, LPCWSTR lpName);
HANDLE WINAPI CreateSemaphoreA(LPSECURITY_ATTRIBUTES lpSemaphoreAttributes, LONG lInitialCount,
                               LONG lMaximumCount, LPCSTR lpName);
BOOL WINAPI ReleaseSemaphore(HANDLE hSemaphore, LONG lReleaseCount, LPLONG lpPreviousCount);
#define CreateSemaphore CreateSemaphoreW

/* Start a thread; its handle is signalled once it has exited. The stack has at least the system's
 * default size. The id is that of gettid(). */
HANDLE WINAPI CreateThread(LPSECURITY_ATTRIBUTES lpThreadAttributes, SIZE_T dwStackSize,
                           LPTHREAD_START_ROUTINE lpStartAddress, LPVOID lpParameter,
                           DWORD dwCreationFlags, LPDWORD lpThreadId);
/* Start a thread created with CREATE_SUSPENDED. Returns 1; 0 if already running; or (DWORD)-1. */
DWORD WINAPI ResumeThread(HANDLE hThread);
DECLSPEC_NORETURN void WINAPI ExitThread(DWORD dwExitCode);
BOOL WINAPI GetExitCodeThread(HANDLE hThread, LPDWORD lpExitCode); /* STILL_ACTIVE while it runs. */
DWORD WINAPI GetCurrentThreadId(void);
uintptr_t _beginthreadex(void *security, unsigned stack_size, unsigned (*start)(void *),
                         void *argument, unsigned flags, unsigned *thread_id);
DECLSPEC_NORETURN void _endthreadex(unsigned code);

/* Wait until one object is signalled, or all at once. Returns WAIT_OBJECT_0 or WAIT_ABANDONED_0
 * plus the lowest index of a signalled object; WAIT_TIMEOUT; or WAIT_FAILED. */
DWORD WINAPI WaitForSingleObject(HANDLE hHandle, DWORD dwMilliseconds);
DWORD WINAPI WaitForMultipleObjects(DWORD nCount, const HANDLE *lpHandles, BOOL bWaitAll,
                                    DWORD dwMilliseconds);

/* Close the handle of an event, mutex, semaphore or thread. Threads and waits are unaffected. */
BOOL WINAPI CloseHandle(HANDLE hObject);

HOLDFAST_EXPORTS_END

#endif
