/* The lstr functions of windows_text.h. */
#include <strings.h>

#include "clients/clusapi/runtime/units.h"

#include <windows.h>

/* Compare two texts of which at least one is NULL. */
static int compare_null_strings(const void *a, const void *b)
{
    return (a != NULL) - (b != NULL);
}

static int sign(int number)
{
    return (number > 0) - (number < 0);
}

static void *copy_text(enum width w, void *to, size_t at, const void *from, size_t len_max)
{
    if (to == NULL || from == NULL)
        return NULL;
    text_write_chars(w, to, at, from, text_length_in_chars(w, from, len_max));
    return to;
}

int WINAPI lstrlenA(LPCSTR lpString)
{
    return lpString == NULL ? 0 : (int)strlen(lpString);
}

int WINAPI lstrcmpW(LPCWSTR lpString1, LPCWSTR lpString2)
{
    if (lpString1 == NULL || lpString2 == NULL)
        return compare_null_strings(lpString1, lpString2);
    return sign(wcscmp(lpString1, lpString2));
}

int WINAPI lstrcmpiW(LPCWSTR lpString1, LPCWSTR lpString2)
{
    if (lpString1 == NULL || lpString2 == NULL)
        return compare_null_strings(lpString1, lpString2);
    return sign(_wcsicmp(lpString1, lpString2));
}

LPWSTR WINAPI lstrcpyW(LPWSTR lpString1, LPCWSTR lpString2)
{
    return copy_text(WIDE, lpString1, 0, lpString2, SIZE_MAX);
}

LPWSTR WINAPI lstrcpynW(LPWSTR lpString1, LPCWSTR lpString2, int iMaxLength)
{
    if (iMaxLength == 0)
        return lpString1;
    return copy_text(WIDE, lpString1, 0, lpString2, (size_t)iMaxLength - 1);
}

LPWSTR WINAPI lstrcatW(LPWSTR lpString1, LPCWSTR lpString2)
{
    return copy_text(WIDE, lpString1, (size_t)lstrlenW(lpString1), lpString2, SIZE_MAX);
}

int WINAPI lstrcmpA(LPCSTR lpString1, LPCSTR lpString2)
{
    if (lpString1 == NULL || lpString2 == NULL)
        return compare_null_strings(lpString1, lpString2);
    return sign(strcmp(lpString1, lpString2));
}

int WINAPI lstrcmpiA(LPCSTR lpString1, LPCSTR lpString2)
{
    if (lpString1 == NULL || lpString2 == NULL)
        return compare_null_strings(lpString1, lpString2);
    return sign(strcasecmp(lpString1, lpString2));
}

LPSTR WINAPI lstrcpyA(LPSTR lpString1, LPCSTR lpString2)
{
    return copy_text(NARROW, lpString1, 0, lpString2, SIZE_MAX);
}

LPSTR WINAPI lstrcpynA(LPSTR lpString1, LPCSTR lpString2, int iMaxLength)
{
    if (iMaxLength == 0)
        return lpString1;
    return copy_text(NARROW, lpString1, 0, lpString2, (size_t)iMaxLength - 1);
}

LPSTR WINAPI lstrcatA(LPSTR lpString1, LPCSTR lpString2)
{
    return copy_text(NARROW, lpString1, (size_t)lstrlenA(lpString1), lpString2, SIZE_MAX);
}
