/* Microsoft's extensions to the standard C library. Part of windows.h. Any thread.
 *
 * The functions with _s return 0, EINVAL for NULL or a size of 0, or ERANGE if the result does not
 * fit; then the buffer holds an empty text. They never terminate the program, as they do by default
 * on Windows. With a count of _TRUNCATE they keep what fits and return STRUNCATE. In C++ they take
 * an array without its size, too. */
#ifndef HOLDFAST_WINDOWS_CRT_H
#define HOLDFAST_WINDOWS_CRT_H

#include <stdio.h>

#include "windows_types.h"

#define _TRUNCATE ((size_t)-1)
#define STRUNCATE 80
#define _MAX_PATH MAX_PATH

HOLDFAST_EXPORTS_BEGIN

errno_t wcscpy_s(wchar_t *to, size_t size, const wchar_t *from);
errno_t wcsncpy_s(wchar_t *to, size_t size, const wchar_t *from, size_t count);
errno_t wcscat_s(wchar_t *to, size_t size, const wchar_t *from);
errno_t wcsncat_s(wchar_t *to, size_t size, const wchar_t *from, size_t count);
errno_t strcpy_s(char *to, size_t size, const char *from);
errno_t strncpy_s(char *to, size_t size, const char *from, size_t count);
errno_t strcat_s(char *to, size_t size, const char *from);
errno_t strncat_s(char *to, size_t size, const char *from, size_t count);
errno_t memcpy_s(void *to, size_t size, const void *from, size_t count); /* Errors zero `to`. */
errno_t memmove_s(void *to, size_t size, const void *from, size_t count);
size_t wcsnlen_s(const wchar_t *text, size_t size); /* 0 for a NULL text. */
size_t strnlen_s(const char *text, size_t size);
wchar_t *wcstok_s(wchar_t *text, const wchar_t *separators, wchar_t **context);
char *strtok_s(char *text, const char *separators, char **context);

/* Convert up to `count` units of the result. *converted includes the NUL; with a NULL buffer of
 * size 0 it is the size needed. EILSEQ for text that is not valid. */
errno_t mbstowcs_s(size_t *converted, wchar_t *to, size_t size, const char *from, size_t count);
errno_t wcstombs_s(size_t *converted, char *to, size_t size, const wchar_t *from, size_t count);

/* The wide comparisons fold the case of all letters in any locale; the narrow ones only ASCII. */
int _wcsicmp(const wchar_t *a, const wchar_t *b);
int _wcsnicmp(const wchar_t *a, const wchar_t *b, size_t count);
int _stricmp(const char *a, const char *b);
int _strnicmp(const char *a, const char *b, size_t count);
int wcsicmp(const wchar_t *a, const wchar_t *b);
int wcsnicmp(const wchar_t *a, const wchar_t *b, size_t count);
int stricmp(const char *a, const char *b);
int strnicmp(const char *a, const char *b, size_t count);
int strcmpi(const char *a, const char *b);
int _strcmpi(const char *a, const char *b);
wchar_t *_wcslwr(wchar_t *text);
wchar_t *_wcsupr(wchar_t *text);
errno_t _wcslwr_s(wchar_t *text, size_t size);
errno_t _wcsupr_s(wchar_t *text, size_t size);

wchar_t *_wcsdup(const wchar_t *text); /* The caller frees the copy. NULL gives NULL. */
char *_strdup(const char *text);

/* Parse an integer. A value out of range is clamped to the result type's limits. */
int _wtoi(const wchar_t *text);
LONG _wtol(const wchar_t *text);
long long _wtoi64(const wchar_t *text);
long long _atoi64(const char *text);
long long _wcstoi64(const wchar_t *text, wchar_t **end, int radix);
unsigned long long _wcstoui64(const wchar_t *text, wchar_t **end, int radix);
/* The radix is 2 to 36; only radix 10 prints a minus sign. */
errno_t _itow_s(int value, wchar_t *to, size_t size, int radix);
errno_t _ultow_s(ULONG value, wchar_t *to, size_t size, int radix);
errno_t _itoa_s(int value, char *to, size_t size, int radix);

/* These functions take Linux paths. */
errno_t fopen_s(FILE **file, const char *path, const char *mode);
FILE *_wfopen(const wchar_t *path, const wchar_t *mode);
errno_t _wfopen_s(FILE **file, const wchar_t *path, const wchar_t *mode);

HOLDFAST_EXPORTS_END

#ifdef __cplusplus
/* Define a C++ overload of `name` that takes an array instead of a buffer and its size. The
 * overload matches only if the original function accepts the remaining arguments. */
#define HOLDFAST_ARRAY_FORM(name, unit, type)                   \
    extern "C++" template <size_t size, typename... Rest>       \
    inline auto name(unit(&to)[size], type first, Rest... rest) \
        -> decltype(name(&to[0], size, first, rest...))         \
    {                                                           \
        return name(&to[0], size, first, rest...);              \
    }
HOLDFAST_ARRAY_FORM(wcscpy_s, wchar_t, const wchar_t *)
HOLDFAST_ARRAY_FORM(wcsncpy_s, wchar_t, const wchar_t *)
HOLDFAST_ARRAY_FORM(wcscat_s, wchar_t, const wchar_t *)
HOLDFAST_ARRAY_FORM(wcsncat_s, wchar_t, const wchar_t *)
HOLDFAST_ARRAY_FORM(strcpy_s, char, const char *)
HOLDFAST_ARRAY_FORM(strncpy_s, char, const char *)
HOLDFAST_ARRAY_FORM(strcat_s, char, const char *)
HOLDFAST_ARRAY_FORM(strncat_s, char, const char *)

extern "C++" {
template <size_t size>
inline errno_t mbstowcs_s(size_t *converted, wchar_t (&to)[size], const char *from, size_t count)
{
    return mbstowcs_s(converted, to, size, from, count);
}
template <size_t size>
inline errno_t wcstombs_s(size_t *converted, char (&to)[size], const wchar_t *from, size_t count)
{
    return wcstombs_s(converted, to, size, from, count);
}
template <size_t size> inline errno_t _itow_s(int value, wchar_t (&to)[size], int radix)
{
    return _itow_s(value, to, size, radix);
}
template <size_t size> inline errno_t _itoa_s(int value, char (&to)[size], int radix)
{
    return _itoa_s(value, to, size, radix);
}
}
#endif

#endif
