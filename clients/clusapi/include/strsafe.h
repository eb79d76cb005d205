/* Text functions that never overrun their buffer. Any thread.
 *
 * Sizes include the NUL; the Cch functions count characters, the Cb functions bytes. They return
 * S_OK; STRSAFE_E_INSUFFICIENT_BUFFER, and the buffer holds what fits with a NUL; or
 * STRSAFE_E_INVALID_PARAMETER for NULL, a size of 0 or above STRSAFE_MAX_CCH, or a string without a
 * NUL in its buffer. Formats are those of windows_printf.h.
 *
 * The Ex functions also give the address of the NUL and the space that is left, including the NUL;
 * both pointers may be NULL. Names without W or A stand for the wide function. */
#ifndef HOLDFAST_STRSAFE_H
#define HOLDFAST_STRSAFE_H

#include "windows.h"

#define STRSAFE_MAX_CCH 2147483647
#define STRSAFE_E_INSUFFICIENT_BUFFER ((HRESULT)0x8007007A)
#define STRSAFE_E_INVALID_PARAMETER ((HRESULT)0x80070057)

/* Flags of the Ex functions. The low byte is the fill value for the two FILL flags. */
#define STRSAFE_IGNORE_NULLS 0x0100     /* A NULL source is an empty text. */
#define STRSAFE_FILL_BEHIND_NULL 0x0200 /* On success, fill the rest of the buffer. */
#define STRSAFE_FILL_ON_FAILURE 0x0400  /* On failure, fill the buffer and end it with a NUL. */
#define STRSAFE_NULL_ON_FAILURE 0x0800  /* On failure, leave an empty text. */
#define STRSAFE_NO_TRUNCATION 0x1000    /* On failure, add nothing. */

HOLDFAST_EXPORTS_BEGIN

HRESULT WINAPI StringCchCopyW(LPWSTR to, size_t cch, LPCWSTR from);
HRESULT WINAPI StringCchCopyNW(LPWSTR to, size_t cch, LPCWSTR from, size_t cchFrom);
HRESULT WINAPI StringCchCopyExW(LPWSTR to, size_t cch, LPCWSTR from, LPWSTR *end, size_t *left,
                                DWORD flags);
HRESULT WINAPI StringCchCatW(LPWSTR to, size_t cch, LPCWSTR from);
HRESULT WINAPI StringCchCatNW(LPWSTR to, size_t cch, LPCWSTR from, size_t cchFrom);
HRESULT WINAPI StringCchCatExW(LPWSTR to, size_t cch, LPCWSTR from, LPWSTR *end, size_t *left,
                               DWORD flags);
HRESULT WINAPI StringCchPrintfW(LPWSTR to, size_t cch, LPCWSTR format, ...);
HRESULT WINAPI StringCchVPrintfW(LPWSTR to, size_t cch, LPCWSTR format, va_list arguments);
HRESULT WINAPI StringCchPrintfExW(LPWSTR to, size_t cch, LPWSTR *end, size_t *left, DWORD flags,
                                  LPCWSTR format, ...);
HRESULT WINAPI StringCchVPrintfExW(LPWSTR to, size_t cch, LPWSTR *end, size_t *left, DWORD flags,
                                   LPCWSTR format, va_list arguments);
HRESULT WINAPI StringCchLengthW(LPCWSTR text, size_t cchMax, size_t *length);

HRESULT WINAPI StringCchCopyA(LPSTR to, size_t cch, LPCSTR from);
HRESULT WINAPI StringCchCopyNA(LPSTR to, size_t cch, LPCSTR from, size_t cchFrom);
HRESULT WINAPI StringCchCopyExA(LPSTR to, size_t cch, LPCSTR from, LPSTR *end, size_t *left,
                                DWORD flags);
HRESULT WINAPI StringCchCatA(LPSTR to, size_t cch, LPCSTR from);
HRESULT WINAPI StringCchCatNA(LPSTR to, size_t cch, LPCSTR from, size_t cchFrom);
HRESULT WINAPI StringCchCatExA(LPSTR to, size_t cch, LPCSTR from, LPSTR *end, size_t *left,
                               DWORD flags);
HRESULT WINAPI StringCchPrintfA(LPSTR to, size_t cch, LPCSTR format, ...);
HRESULT WINAPI StringCchVPrintfA(LPSTR to, size_t cch, LPCSTR format, va_list arguments);
HRESULT WINAPI StringCchPrintfExA(LPSTR to, size_t cch, LPSTR *end, size_t *left, DWORD flags,
                                  LPCSTR format, ...);
HRESULT WINAPI StringCchVPrintfExA(LPSTR to, size_t cch, LPSTR *end, size_t *left, DWORD flags,
                                   LPCSTR format, va_list arguments);
HRESULT WINAPI StringCchLengthA(LPCSTR text, size_t cchMax, size_t *length);

HRESULT WINAPI StringCbCopyW(LPWSTR to, size_t cb, LPCWSTR from);
HRESULT WINAPI StringCbCopyNW(LPWSTR to, size_t cb, LPCWSTR from, size_t cbFrom);
HRESULT WINAPI StringCbCopyExW(LPWSTR to, size_t cb, LPCWSTR from, LPWSTR *end, size_t *left,
                               DWORD flags);
HRESULT WINAPI StringCbCatW(LPWSTR to, size_t cb, LPCWSTR from);
HRESULT WINAPI StringCbCatNW(LPWSTR to, size_t cb, LPCWSTR from, size_t cbFrom);
HRESULT WINAPI StringCbCatExW(LPWSTR to, size_t cb, LPCWSTR from, LPWSTR *end, size_t *left,
                              DWORD flags);
HRESULT WINAPI StringCbPrintfW(LPWSTR to, size_t cb, LPCWSTR format, ...);
HRESULT WINAPI StringCbVPrintfW(LPWSTR to, size_t cb, LPCWSTR format, va_list arguments);
HRESULT WINAPI StringCbPrintfExW(LPWSTR to, size_t cb, LPWSTR *end, size_t *left, DWORD flags,
                                 LPCWSTR format, ...);
HRESULT WINAPI StringCbVPrintfExW(LPWSTR to, size_t cb, LPWSTR *end, size_t *left, DWORD flags,
                                  LPCWSTR format, va_list arguments);
HRESULT WINAPI StringCbLengthW(LPCWSTR text, size_t cbMax, size_t *length);

HRESULT WINAPI StringCbCopyA(LPSTR to, size_t cb, LPCSTR from);
HRESULT WINAPI StringCbCopyNA(LPSTR to, size_t cb, LPCSTR from, size_t cbFrom);
HRESULT WINAPI StringCbCopyExA(LPSTR to, size_t cb, LPCSTR from, LPSTR *end, size_t *left,
                               DWORD flags);
HRESULT WINAPI StringCbCatA(LPSTR to, size_t cb, LPCSTR from);
HRESULT WINAPI StringCbCatNA(LPSTR to, size_t cb, LPCSTR from, size_t cbFrom);
HRESULT WINAPI StringCbCatExA(LPSTR to, size_t cb, LPCSTR from, LPSTR *end, size_t *left,
                              DWORD flags);
HRESULT WINAPI StringCbPrintfA(LPSTR to, size_t cb, LPCSTR format, ...);
HRESULT WINAPI StringCbVPrintfA(LPSTR to, size_t cb, LPCSTR format, va_list arguments);
HRESULT WINAPI StringCbPrintfExA(LPSTR to, size_t cb, LPSTR *end, size_t *left, DWORD flags,
                                 LPCSTR format, ...);
HRESULT WINAPI StringCbVPrintfExA(LPSTR to, size_t cb, LPSTR *end, size_t *left, DWORD flags,
                                  LPCSTR format, va_list arguments);
HRESULT WINAPI StringCbLengthA(LPCSTR text, size_t cbMax, size_t *length);

HOLDFAST_EXPORTS_END

#define StringCchCopy StringCchCopyW
#define StringCchCopyN StringCchCopyNW
#define StringCchCopyEx StringCchCopyExW
#define StringCchCat StringCchCatW
#define StringCchCatN StringCchCatNW
#define StringCchCatEx StringCchCatExW
#define StringCchPrintf StringCchPrintfW
#define StringCchVPrintf StringCchVPrintfW
#define StringCchPrintfEx StringCchPrintfExW
#define StringCchVPrintfEx StringCchVPrintfExW
#define StringCchLength StringCchLengthW
#define StringCbCopy StringCbCopyW
#define StringCbCopyN StringCbCopyNW
#define StringCbCopyEx StringCbCopyExW
#define StringCbCat StringCbCatW
#define StringCbCatN StringCbCatNW
#define StringCbCatEx StringCbCatExW
#define StringCbPrintf StringCbPrintfW
#define StringCbVPrintf StringCbVPrintfW
#define StringCbPrintfEx StringCbPrintfExW
#define StringCbVPrintfEx StringCbVPrintfExW
#define StringCbLength StringCbLengthW

#endif
