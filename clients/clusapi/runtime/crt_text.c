/* The functions of windows_crt.h that compare, measure and read text, and open files. */
#include <errno.h>
#include <locale.h>
#include <pthread.h>
#include <stdlib.h>
#include <strings.h>
#include <wctype.h>

#include "clients/clusapi/runtime/units.h"

#include <windows.h>

/* A UTF-8 locale for case conversion: the program's may be C, which converts only A to Z. */
static locale_t unicode; /* Null if C.UTF-8 is not installed. */
static pthread_once_t unicode_once = PTHREAD_ONCE_INIT;

static void load_utf8_locale(void)
{
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

static wchar_t to_lower(wchar_t c)
{
    pthread_once(&unicode_once, load_utf8_locale);
    return (wchar_t)(unicode ? towlower_l((wint_t)c, unicode) : towlower((wint_t)c));
}

static wchar_t to_upper(wchar_t c)
{
    pthread_once(&unicode_once, load_utf8_locale);
    return (wchar_t)(unicode ? towupper_l((wint_t)c, unicode) : towupper((wint_t)c));
}

static int wide_compare(const wchar_t *a, const wchar_t *b, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (to_lower(a[i]) != to_lower(b[i]))
            return to_lower(a[i]) < to_lower(b[i]) ? -1 : 1;
        if (a[i] == 0)
            break;
    }
    return 0;
}

static errno_t change_letter_case(wchar_t *text, size_t size, wchar_t (*change)(wchar_t))
{
    if (text == NULL || text_length_in_chars(WIDE, text, size) == size)
        return errno = EINVAL;
    for (; *text != 0; text++)
        *text = change(*text);
    return 0;
}

/* Define the string comparisons `_name` and `name` separately. A program may define one as a call
 * of the other, so forwarding here could recurse forever. */
#define COMPARISON(name, call, ...) \
    int _##name(__VA_ARGS__)        \
    {                               \
        return call;                \
    }                               \
    int name(__VA_ARGS__)           \
    {                               \
        return call;                \
    }

COMPARISON(wcsicmp, wide_compare(a, b, SIZE_MAX), const wchar_t *a, const wchar_t *b)
COMPARISON(wcsnicmp, wide_compare(a, b, count), const wchar_t *a, const wchar_t *b, size_t count)
COMPARISON(stricmp, strcasecmp(a, b), const char *a, const char *b)
COMPARISON(strcmpi, strcasecmp(a, b), const char *a, const char *b)
COMPARISON(strnicmp, strncasecmp(a, b, count), const char *a, const char *b, size_t count)

wchar_t *_wcslwr(wchar_t *text)
{
    change_letter_case(text, SIZE_MAX, to_lower);
    return text;
}

errno_t _wcslwr_s(wchar_t *text, size_t size)
{
    return change_letter_case(text, size, to_lower);
}

wchar_t *_wcsupr(wchar_t *text)
{
    change_letter_case(text, SIZE_MAX, to_upper);
    return text;
}

errno_t _wcsupr_s(wchar_t *text, size_t size)
{
    return change_letter_case(text, size, to_upper);
}

size_t wcsnlen_s(const wchar_t *text, size_t size)
{
    return text == NULL ? 0 : text_length_in_chars(WIDE, text, size);
}

wchar_t *wcstok_s(wchar_t *text, const wchar_t *separators, wchar_t **context)
{
    return wcstok(text, separators, context);
}

wchar_t *_wcsdup(const wchar_t *text)
{
    return text == NULL ? NULL : wcsdup(text);
}

size_t strnlen_s(const char *text, size_t size)
{
    return text == NULL ? 0 : text_length_in_chars(NARROW, text, size);
}

char *strtok_s(char *text, const char *separators, char **context)
{
    return strtok_r(text, separators, context);
}

char *_strdup(const char *text)
{
    return text == NULL ? NULL : strdup(text);
}

static int parse_clamped_int(const wchar_t *text)
{
    long long number = text == NULL ? 0 : wcstoll(text, NULL, 10);

    if (number >= INT_MIN && number <= INT_MAX)
        return (int)number;
    errno = ERANGE;
    return number < 0 ? INT_MIN : INT_MAX;
}

int _wtoi(const wchar_t *text)
{
    return parse_clamped_int(text);
}

LONG _wtol(const wchar_t *text)
{
    return parse_clamped_int(text);
}

long long _wtoi64(const wchar_t *text)
{
    return text == NULL ? 0 : wcstoll(text, NULL, 10);
}

long long _atoi64(const char *text)
{
    return text == NULL ? 0 : strtoll(text, NULL, 10);
}

long long _wcstoi64(const wchar_t *text, wchar_t **end, int radix)
{
    return wcstoll(text, end, radix);
}

unsigned long long _wcstoui64(const wchar_t *text, wchar_t **end, int radix)
{
    return wcstoull(text, end, radix);
}

/* Open a file. A ",ccs=" in the mode is dropped: it would make the stream wide. */
static errno_t file_open(FILE **file, const char *path, const char *mode)
{
    char plain[8];

    if (file == NULL)
        return errno = EINVAL;
    *file = NULL;
    if (path == NULL || mode == NULL)
        return errno = EINVAL;
    snprintf(plain, sizeof plain, "%.*s", (int)strcspn(mode, ", "), mode);
    *file = fopen(path, plain);
    return *file == NULL ? errno : 0;
}

static errno_t file_open_wide(FILE **file, const wchar_t *path, const wchar_t *mode)
{
    char *narrow_path = encoding_narrow(path);
    char *narrow_mode = encoding_narrow(mode);
    errno_t errnum = file_open(file, narrow_path, narrow_mode);

    free(narrow_mode);
    free(narrow_path);
    return errnum;
}

errno_t fopen_s(FILE **file, const char *path, const char *mode)
{
    return file_open(file, path, mode);
}

errno_t _wfopen_s(FILE **file, const wchar_t *path, const wchar_t *mode)
{
    return file_open_wide(file, path, mode);
}

FILE *_wfopen(const wchar_t *path, const wchar_t *mode)
{
    FILE *file;
    return file_open_wide(&file, path, mode) == 0 ? file : NULL;
}
