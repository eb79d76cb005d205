/* The printf family with the formats of Windows. Part of windows.h. Any thread.
 *
 * - %s and %c take text of the function's own width, %S and %C of the other. %hs is always narrow;
 *   %ls and %ws are always wide.
 * - %I64d, %I32d and %Iu have 64 bits, 32 bits and the size of a pointer.
 * - %ld has 32 bits, as DWORD and LONG have; windows_stdio.h shows where it can have 64.
 * - Narrow text is in the encoding of the program's locale; in the C locale it is UTF-8.
 * - Narrow and wide functions may write to the same stream.
 *
 * All else is as in the C library. This header has the functions that only Windows has, and those
 * that windows_stdio.h puts in the place of the standard's. */
#ifndef HOLDFAST_WINDOWS_PRINTF_H
#define HOLDFAST_WINDOWS_PRINTF_H

#include <stdarg.h>
#include <stdio.h>
#include <wchar.h>

#include "windows_crt.h"

/* The type classes of printf arguments: two bits for each of the first 32 arguments after the
 * format, the first in the lowest bits. */
typedef unsigned long long holdfast_kinds;
enum {
    HOLDFAST_KIND_OTHER,  /* Any other argument type; %ld then reads 64 bits. */
    HOLDFAST_KIND_32,     /* An integer of up to 32 bits, or a pointer to a 32-bit one. */
    HOLDFAST_KIND_NARROW, /* A pointer to char. */
    HOLDFAST_KIND_WIDE    /* A pointer to wchar_t, which in C is also int. */
};
/* The argument classes assumed for a va_list under Windows rules: %ld takes 32 bits. */
#define HOLDFAST_KINDS_WINDOWS 0x5555555555555555ULL

HOLDFAST_EXPORTS_BEGIN

int printf_s(const char *format, ...);
int fprintf_s(FILE *stream, const char *format, ...);
int vfprintf_s(FILE *stream, const char *format, va_list arguments);
int wprintf_s(const wchar_t *format, ...);
int fwprintf_s(FILE *stream, const wchar_t *format, ...);
int vwprintf_s(const wchar_t *format, va_list arguments);
int vfwprintf_s(FILE *stream, const wchar_t *format, va_list arguments);
int _putws(const wchar_t *text);

/* If the text does not fit, these return -1 and leave an empty text. */
int sprintf_s(char *to, size_t size, const char *format, ...);
int vsprintf_s(char *to, size_t size, const char *format, va_list arguments);
int swprintf_s(wchar_t *to, size_t size, const wchar_t *format, ...);
int vswprintf_s(wchar_t *to, size_t size, const wchar_t *format, va_list arguments);

/* These cut the text after `count` characters, or where the buffer ends if `count` is _TRUNCATE,
 * and then return -1. A string that is still too long gives -1 and an empty text. */
int _snprintf_s(char *to, size_t size, size_t count, const char *format, ...);
int _vsnprintf_s(char *to, size_t size, size_t count, const char *format, va_list arguments);
int vsnprintf_s(char *to, size_t size, size_t count, const char *format, va_list arguments);
int _snwprintf_s(wchar_t *to, size_t size, size_t count, const wchar_t *format, ...);
int _vsnwprintf_s(wchar_t *to, size_t size, size_t count, const wchar_t *format, va_list arguments);

/* These write a NUL only if there is space for it, and return -1 if the text itself does not fit.
 * With NULL and 0 they return the length. */
int _snprintf(char *to, size_t size, const char *format, ...);
int _vsnprintf(char *to, size_t size, const char *format, va_list arguments);
int _snwprintf(wchar_t *to, size_t size, const wchar_t *format, ...);
int _vsnwprintf(wchar_t *to, size_t size, const wchar_t *format, va_list arguments);

/* Return the length that the formatted text would have, without writing it. */
int _scprintf(const char *format, ...);
int _vscprintf(const char *format, va_list arguments);
int _scwprintf(const wchar_t *format, ...);
int _vscwprintf(const wchar_t *format, va_list arguments);

/* Print to a buffer of unknown size. wsprintf writes at most 1024 characters, with the NUL. */
int _swprintf(wchar_t *to, const wchar_t *format, ...);
int WINAPIV wsprintfW(LPWSTR to, LPCWSTR format, ...);
int WINAPIV wsprintfA(LPSTR to, LPCSTR format, ...);
int WINAPI wvsprintfW(LPWSTR to, LPCWSTR format, va_list arguments);
int WINAPI wvsprintfA(LPSTR to, LPCSTR format, va_list arguments);
#define wsprintf wsprintfW
#define wvsprintf wvsprintfW

/* These take the size of the buffer, in characters, after each pointer for %s, %c or %[. A string
 * that does not fit stops the scan, and leaves the buffer empty. %ld takes 32 bits. */
int sscanf_s(const char *text, const char *format, ...);
int swscanf_s(const wchar_t *text, const wchar_t *format, ...);

/* Replacements for the standard printf functions, used by windows_stdio.h. */
int holdfast_kinds_fprintf(holdfast_kinds kinds, FILE *stream, const char *format, ...);
int holdfast_kinds_snprintf(holdfast_kinds kinds, char *to, size_t size, const char *format, ...);
int holdfast_kinds_fwprintf(holdfast_kinds kinds, FILE *stream, const wchar_t *format, ...);
int holdfast_kinds_swprintf(holdfast_kinds kinds, wchar_t *to, size_t size, const wchar_t *format,
                            ...);
int holdfast_kinds_swscanf(holdfast_kinds kinds, const wchar_t *text, const wchar_t *format, ...);
int holdfast_kinds_fwscanf(holdfast_kinds kinds, FILE *stream, const wchar_t *format, ...);
int holdfast_vprintf(const char *format, va_list arguments);
int holdfast_vfprintf(FILE *stream, const char *format, va_list arguments);
int holdfast_vsprintf(char *to, const char *format, va_list arguments);
int holdfast_vsnprintf(char *to, size_t size, const char *format, va_list arguments);
int holdfast_vswprintf(wchar_t *to, size_t size, const wchar_t *format, va_list arguments);
int holdfast_fputws(const wchar_t *text, FILE *stream);
wint_t holdfast_fputwc(wchar_t character, FILE *stream);
wint_t holdfast_putwchar(wchar_t character);

HOLDFAST_EXPORTS_END

#ifdef __cplusplus
HOLDFAST_ARRAY_FORM(sprintf_s, char, const char *)
HOLDFAST_ARRAY_FORM(vsprintf_s, char, const char *)
HOLDFAST_ARRAY_FORM(swprintf_s, wchar_t, const wchar_t *)
HOLDFAST_ARRAY_FORM(vswprintf_s, wchar_t, const wchar_t *)

/* C++ array overloads for the functions that take a count after the buffer size. */
#define HOLDFAST_COUNTED_ARRAY_FORM(name, unit)                                      \
    extern "C++" template <size_t size, typename... Rest>                            \
    inline int name(unit(&to)[size], size_t count, const unit *format, Rest... rest) \
    {                                                                                \
        return name(&to[0], size, count, format, rest...);                           \
    }
HOLDFAST_COUNTED_ARRAY_FORM(_snprintf_s, char)
HOLDFAST_COUNTED_ARRAY_FORM(_vsnprintf_s, char)
HOLDFAST_COUNTED_ARRAY_FORM(vsnprintf_s, char)
HOLDFAST_COUNTED_ARRAY_FORM(_snwprintf_s, wchar_t)
HOLDFAST_COUNTED_ARRAY_FORM(_vsnwprintf_s, wchar_t)
#endif

#ifndef HOLDFAST_C_PRINTF
#include "windows_stdio.h"
#endif

#endif
