/* The functions that the headers of posix/ declare, and the clock of base/clock.h. */
#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/clock.h"

#include <bcrypt.h>

char *stpcpy(char *to, const char *from)
{
    size_t len = strlen(from);

    return (char *)memcpy(to, from, len + 1) + len;
}

char *strsep(char **rest, const char *delimiters)
{
    char *item = *rest, *end = item != NULL ? strpbrk(item, delimiters) : NULL;

    *rest = end != NULL ? end + 1 : NULL;
    if (end != NULL)
        *end = '\0';
    return item;
}

void *memmem(const void *data, size_t len, const void *part, size_t part_len)
{
    for (size_t at = 0; at + part_len <= len; at++)
        if (memcmp((const char *)data + at, part, part_len) == 0)
            return (char *)data + at;
    return NULL;
}

/* Ask Windows directly: getenv() would miss variables set through another C runtime. */
char *secure_getenv(const char *name)
{
    static _Thread_local char value[64];
    DWORD last_error = GetLastError();

    value[0] = '\0';
    bool is_set = GetEnvironmentVariableA(name, value, sizeof value) > 0;
    SetLastError(last_error);
    return is_set ? value : NULL;
}

int dprintf(int, const char *format, ...)
{
    char text[2048];
    va_list args;
    DWORD len = 0;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    OutputDebugStringA(text);
    WriteFile(GetStdHandle(STD_ERROR_HANDLE), text, (DWORD)strlen(text), &len, NULL);
    return (int)len;
}

ssize_t getrandom(void *to, size_t len, unsigned)
{
    if (BCRYPT_SUCCESS(BCryptGenRandom(NULL, to, (ULONG)len, BCRYPT_USE_SYSTEM_PREFERRED_RNG)))
        return (ssize_t)len;
    errno = EIO;
    return -1;
}

uint64_t clock_boot_ms(void)
{
    return GetTickCount64();
}

static uint64_t timespec_to_millis(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
}

int clock_gettime(int, struct timespec *ret)
{
    uint64_t ms = clock_boot_ms();

    *ret = (struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    return 0;
}

int nanosleep(const struct timespec *duration, struct timespec *)
{
    Sleep((DWORD)timespec_to_millis(duration));
    return 0;
}

/* Poll, because Windows cannot wait for an SRW lock with a timeout. */
int pthread_mutex_clocklock(pthread_mutex_t *mutex, int, const struct timespec *until)
{
    for (; !TryAcquireSRWLockExclusive(mutex); Sleep(1))
        if (clock_boot_ms() >= timespec_to_millis(until))
            return ETIMEDOUT;
    return 0;
}

int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    SleepConditionVariableSRW(cond, mutex, INFINITE, 0);
    return 0;
}

int pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *mutex, int,
                           const struct timespec *until)
{
    uint64_t now_ms = clock_boot_ms();

    if (now_ms >= timespec_to_millis(until))
        return ETIMEDOUT;
    /* Report a timeout as a spurious wakeup: the caller's next call sees that the time is over. */
    SleepConditionVariableSRW(cond, mutex, (DWORD)(timespec_to_millis(until) - now_ms), 0);
    return 0;
}
