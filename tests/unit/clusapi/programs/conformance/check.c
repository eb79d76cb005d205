#include "check.h"

#include <stdio.h>

enum { PLACES_MAX = 4096, CODES_MAX = 6000 };

static struct place places[PLACES_MAX];
static int place_count, failures;
static BOOL seen[CODES_MAX];

/* Count a check, once however often it runs. If it has failed, begin its line and return TRUE. */
static BOOL fails(struct place at, BOOL holds)
{
    int i = 0;

    while (i < place_count &&
           (places[i].number != at.number || strcmp(places[i].file, at.file) != 0))
        i++;
    if (i == place_count && i < PLACES_MAX)
        places[place_count++] = at;
    if (holds)
        return FALSE;
    failures++;
    printf("%s:%d: %s: ", at.file, at.line, at.expression);
    return TRUE;
}

void check_number(struct place at, LONGLONG wanted, LONGLONG got)
{
    if (fails(at, wanted == got))
        printf("wanted %lld, got %lld\n", wanted, got);
}

void check_text(struct place at, LPCWSTR wanted, LPCWSTR got)
{
    if (fails(at, got != NULL && wcscmp(wanted, got) == 0))
        printf("wanted \"%ls\", got \"%ls\"\n", wanted, got != NULL ? got : L"(NULL)");
}

void check_code(struct place at, DWORD wanted, DWORD got)
{
    check_number(at, wanted, got);
    if (wanted == got && got < CODES_MAX)
        seen[got] = TRUE;
}

void check_begun(struct place at, DWORD got)
{
    if (fails(at, got == ERROR_SUCCESS || got == ERROR_IO_PENDING))
        printf("wanted 0 or 997, got %u\n", got);
}

void check_failure(struct place at, DWORD wanted, BOOL has_failed)
{
    if (has_failed)
        check_code(at, wanted, GetLastError());
    else if (fails(at, FALSE))
        printf("wanted the error %u, got success\n", wanted);
}

BOOL check_again(struct place at, LONGLONG wanted, LONGLONG got, LONGLONG until_ms)
{
    if (wanted != got && (LONGLONG)GetTickCount64() < until_ms)
        return TRUE;
    check_number(at, wanted, got);
    return FALSE;
}

int check_report(void)
{
    printf("checks: %d\nfailures: %d\ncodes:", place_count, failures);
    for (int code = 1; code < CODES_MAX; code++)
        if (seen[code])
            printf(" %d", code);
    printf("\n");
    return failures > 0;
}
