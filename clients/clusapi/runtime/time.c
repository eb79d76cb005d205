/* The clocks and calendars of windows_system.h. */
#include <time.h>

#include "base/clock.h"
#include "clients/clusapi/runtime/last_error.h"

/* A FILETIME counts ticks of 100 ns since 1601. */
#define TICKS_PER_S 10000000LL
#define TICKS_PER_MS 10000LL
#define UNIX_EPOCH_S 11644473600LL
enum { YEAR_FIRST = 1601, YEAR_LAST = 30827 };

static ULONGLONG filetime_to_ticks(const FILETIME *time)
{
    return (ULONGLONG)time->dwHighDateTime << 32 | time->dwLowDateTime;
}

static FILETIME ticks_to_filetime(ULONGLONG ticks)
{
    return (FILETIME){.dwLowDateTime = (DWORD)ticks, .dwHighDateTime = (DWORD)(ticks >> 32)};
}

void WINAPI GetSystemTimeAsFileTime(LPFILETIME lpSystemTimeAsFileTime)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    *lpSystemTimeAsFileTime = ticks_to_filetime(
        (ULONGLONG)((now.tv_sec + UNIX_EPOCH_S) * TICKS_PER_S + now.tv_nsec / 100));
}

BOOL WINAPI FileTimeToSystemTime(const FILETIME *lpFileTime, LPSYSTEMTIME lpSystemTime)
{
    if (lpFileTime == NULL || lpSystemTime == NULL || filetime_to_ticks(lpFileTime) > LLONG_MAX)
        return fail(ERROR_INVALID_PARAMETER);
    LONGLONG ticks = (LONGLONG)filetime_to_ticks(lpFileTime);
    time_t seconds = ticks / TICKS_PER_S - UNIX_EPOCH_S;
    struct tm tm;

    gmtime_r(&seconds, &tm);
    *lpSystemTime = (SYSTEMTIME){
        .wYear = (WORD)(tm.tm_year + 1900),
        .wMonth = (WORD)(tm.tm_mon + 1),
        .wDayOfWeek = (WORD)tm.tm_wday,
        .wDay = (WORD)tm.tm_mday,
        .wHour = (WORD)tm.tm_hour,
        .wMinute = (WORD)tm.tm_min,
        .wSecond = (WORD)tm.tm_sec,
        .wMilliseconds = (WORD)(ticks % TICKS_PER_S / TICKS_PER_MS),
    };
    return TRUE;
}

BOOL WINAPI SystemTimeToFileTime(const SYSTEMTIME *lpSystemTime, LPFILETIME lpFileTime)
{
    const SYSTEMTIME *t = lpSystemTime;

    if (t == NULL || lpFileTime == NULL || t->wYear < YEAR_FIRST || t->wYear > YEAR_LAST ||
        t->wHour > 23 || t->wMinute > 59 || t->wSecond > 59 || t->wMilliseconds > 999)
        return fail(ERROR_INVALID_PARAMETER);
    struct tm tm = {
        .tm_year = t->wYear - 1900,
        .tm_mon = t->wMonth - 1,
        .tm_mday = t->wDay,
        .tm_hour = t->wHour,
        .tm_min = t->wMinute,
        .tm_sec = t->wSecond,
    };
    LONGLONG seconds = timegm(&tm) + UNIX_EPOCH_S;
    /* timegm() normalizes an invalid date, so a changed day or month reveals one. */
    if (tm.tm_mon != t->wMonth - 1 || tm.tm_mday != t->wDay)
        return fail(ERROR_INVALID_PARAMETER);
    *lpFileTime =
        ticks_to_filetime((ULONGLONG)(seconds * TICKS_PER_S + t->wMilliseconds * TICKS_PER_MS));
    return TRUE;
}

BOOL WINAPI FileTimeToLocalFileTime(const FILETIME *lpFileTime, LPFILETIME lpLocalFileTime)
{
    time_t now = time(NULL);
    struct tm tm;

    if (lpFileTime == NULL || lpLocalFileTime == NULL)
        return fail(ERROR_INVALID_PARAMETER);
    tzset();
    localtime_r(&now, &tm);
    *lpLocalFileTime =
        ticks_to_filetime(filetime_to_ticks(lpFileTime) + (ULONGLONG)(tm.tm_gmtoff * TICKS_PER_S));
    return TRUE;
}

void WINAPI GetSystemTime(LPSYSTEMTIME lpSystemTime)
{
    FILETIME now;

    GetSystemTimeAsFileTime(&now);
    FileTimeToSystemTime(&now, lpSystemTime);
}

void WINAPI GetLocalTime(LPSYSTEMTIME lpSystemTime)
{
    FILETIME now;

    GetSystemTimeAsFileTime(&now);
    FileTimeToLocalFileTime(&now, &now);
    FileTimeToSystemTime(&now, lpSystemTime);
}

LONG WINAPI CompareFileTime(const FILETIME *lpFileTime1, const FILETIME *lpFileTime2)
{
    ULONGLONG a = filetime_to_ticks(lpFileTime1);
    ULONGLONG b = filetime_to_ticks(lpFileTime2);

    return (a > b) - (a < b);
}

/* Count 100 ns ticks: nanoseconds would overflow in programs that multiply by a million. */
BOOL WINAPI QueryPerformanceCounter(LARGE_INTEGER *lpPerformanceCount)
{
    lpPerformanceCount->QuadPart = (LONGLONG)(clock_boot_ns() / 100);
    return TRUE;
}

BOOL WINAPI QueryPerformanceFrequency(LARGE_INTEGER *lpFrequency)
{
    lpFrequency->QuadPart = TICKS_PER_S;
    return TRUE;
}
