/* Prints with the formats of Windows and of Linux, as C and as C++. It has a plain main() and never
 * sets a locale. tests/system/cluster/test_windows_headers.py has the expected text. */
#include <windows.h>

#include <StrSafe.h>
#include <inttypes.h>
#include <tchar.h>

#pragma comment(lib, "ClusAPI.lib")
#pragma warning(disable : 4996)

static void say(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
}

static void say_wide(const WCHAR *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vwprintf(format, arguments);
    va_end(arguments);
}

static void as_on_windows(void)
{
    WCHAR name[] = L"Büro";
    DWORD big = 0xFFFFFFFE;
    LONG minus = -2;
    unsigned __int64 huge = 1ULL << 40;
    WCHAR text[32];

    wprintf(L"%s %ws %ls %S %hs %c\n", name, name, name, "Büro", "Büro", L'ü');
    printf("%S %ws %s %I64u\n", name, name, "n1", huge);
    puts("puts");
    _tprintf(_T("no arguments\n"));
    fputws(L"ü", stdout);
    putwchar(L'\n');
    /* The last arguments are passed on the stack. */
    printf("%ld %lu %08lX %ld %ld %ld %ld %lu\n", minus, big, big, minus, minus, minus, minus, big);
    wprintf(L"%li %li %li %li %li %li %li %lu\n", minus, big, 1, 2, 3, 4, minus, big);
    say_wide(L"%s %li %Iu\n", name, minus, (SIZE_T)huge);
    StringCchPrintf(text, _countof(text), TEXT("%-6s|%6.2s|%lu"), name, name, big);
    swprintf(name, ARRAYSIZE(name), L"%s", L"n1");
    fwprintf(stdout, L"%s %s\n", text, name);

    DWORD numbers[2] = {0, 7};
    int count = swscanf(L"node 12", L"%31s %lu", text, &numbers[0]);
    wprintf(L"%d %s %lu %lu\n", count, text, numbers[0], numbers[1]);
}

static void as_on_linux(void)
{
    long minus = -5000000000;
    uint64_t huge = 1ULL << 40;
    struct {
        unsigned bits : 3;
    } field = {5};
    int calls = 0;
    char text[4];

    printf("%ld %" PRIu64 " %zu %.1f %u\n", minus, huge, (size_t)huge, 0.5, field.bits);
    say("%ld %" PRIu64 " %S\n", minus, huge, L"n1");
    wprintf(L"%ld %s\n", minus, "narrow");
    printf("%2$s %1$d\n", ++calls, "once");
    int len = snprintf(text, sizeof text, "%*d", 6, calls);
    printf("%d '%s'\n", len, text);
}

int main(void)
{
    volatile long counter = 0;
    LONG flag = 0;

    as_on_windows();
    as_on_linux();
    InterlockedIncrement(&counter);
    InterlockedExchange(&flag, 2);
    InterlockedCompareExchange(&flag, 3, 2);
    return counter == 1 && flag == 3 ? 0 : 1;
}
