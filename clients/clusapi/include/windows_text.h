/* The text functions of Windows: lstr..., code pages and FormatMessage(). Part of windows.h.
 *
 * Narrow text is in the encoding of the program's locale; in the C locale it is UTF-8. Any thread.
 * On failure a function returns 0, and GetLastError() gives the reason. */
#ifndef HOLDFAST_WINDOWS_TEXT_H
#define HOLDFAST_WINDOWS_TEXT_H

#include <stdarg.h>

#include "windows_types.h"

/* Code pages. The first three all select the encoding of the program's locale. */
#define CP_ACP 0
#define CP_OEMCP 1
#define CP_THREAD_ACP 3
#define CP_UTF8 65001
#define MB_PRECOMPOSED 0x1
#define MB_ERR_INVALID_CHARS 0x8
#define WC_ERR_INVALID_CHARS 0x80
#define WC_NO_BEST_FIT_CHARS 0x400

#define LANG_NEUTRAL 0x00
#define LANG_ENGLISH 0x09
#define SUBLANG_NEUTRAL 0x00
#define SUBLANG_DEFAULT 0x01
#define SUBLANG_SYS_DEFAULT 0x02
#define SUBLANG_ENGLISH_US 0x01
#define MAKELANGID(primary, sub) ((WORD)(sub) << 10 | (WORD)(primary))
#define LANG_USER_DEFAULT MAKELANGID(LANG_NEUTRAL, SUBLANG_DEFAULT)
#define LANG_SYSTEM_DEFAULT MAKELANGID(LANG_NEUTRAL, SUBLANG_SYS_DEFAULT)

#define FORMAT_MESSAGE_MAX_WIDTH_MASK 0x00FF
#define FORMAT_MESSAGE_ALLOCATE_BUFFER 0x0100
#define FORMAT_MESSAGE_IGNORE_INSERTS 0x0200
#define FORMAT_MESSAGE_FROM_STRING 0x0400
#define FORMAT_MESSAGE_FROM_HMODULE 0x0800
#define FORMAT_MESSAGE_FROM_SYSTEM 0x1000
#define FORMAT_MESSAGE_ARGUMENT_ARRAY 0x2000

HOLDFAST_EXPORTS_BEGIN

/* Comparisons go by code point, not by a language's order; NULL sorts first. lstrcpyn() copies up
 * to iMaxLength - 1 characters and a NUL. */
int WINAPI lstrlenA(LPCSTR lpString);
int WINAPI lstrcmpW(LPCWSTR lpString1, LPCWSTR lpString2);
int WINAPI lstrcmpA(LPCSTR lpString1, LPCSTR lpString2);
int WINAPI lstrcmpiW(LPCWSTR lpString1, LPCWSTR lpString2);
int WINAPI lstrcmpiA(LPCSTR lpString1, LPCSTR lpString2);
LPWSTR WINAPI lstrcpyW(LPWSTR lpString1, LPCWSTR lpString2);
LPSTR WINAPI lstrcpyA(LPSTR lpString1, LPCSTR lpString2);
LPWSTR WINAPI lstrcpynW(LPWSTR lpString1, LPCWSTR lpString2, int iMaxLength);
LPSTR WINAPI lstrcpynA(LPSTR lpString1, LPCSTR lpString2, int iMaxLength);
LPWSTR WINAPI lstrcatW(LPWSTR lpString1, LPCWSTR lpString2);
LPSTR WINAPI lstrcatA(LPSTR lpString1, LPCSTR lpString2);
#define lstrcmp lstrcmpW
#define lstrcmpi lstrcmpiW
#define lstrcpy lstrcpyW
#define lstrcpyn lstrcpynW
#define lstrcat lstrcatW

/* Convert text. A length of -1 takes the text with its NUL; a size of 0 only counts. Returns the
 * number of units in the result. Invalid input becomes U+FFFD, or gives
 * ERROR_NO_UNICODE_TRANSLATION with the flag ..._ERR_INVALID_CHARS. What the locale's encoding
 * lacks becomes lpDefaultChar or '?'. ERROR_INSUFFICIENT_BUFFER; ERROR_INVALID_PARAMETER, also for
 * a code page that is not listed above. */
int WINAPI MultiByteToWideChar(UINT CodePage, DWORD dwFlags, LPCCH lpMultiByteStr, int cbMultiByte,
                               LPWSTR lpWideCharStr, int cchWideChar);
int WINAPI WideCharToMultiByte(UINT CodePage, DWORD dwFlags, LPCWCH lpWideCharStr, int cchWideChar,
                               LPSTR lpMultiByteStr, int cbMultiByte, LPCCH lpDefaultChar,
                               LPBOOL lpUsedDefaultChar);

/* Get the text of an error code or HRESULT (FROM_SYSTEM), or fill the inserts %1 to %99 and
 * %1!format! of the text lpSource (FROM_STRING). Returns the length.
 *
 * System texts are Holdfast's, in English for every language, and end with ".\r\n". Any width in
 * dwFlags turns line breaks into blanks; lines are not wrapped. With ALLOCATE_BUFFER, lpBuffer
 * points to a pointer, which the caller gives to LocalFree(). ERROR_MR_MID_NOT_FOUND for an unknown
 * code, ERROR_INSUFFICIENT_BUFFER; ERROR_INVALID_PARAMETER for an insert that lacks its argument or
 * has a `*`. */
DWORD WINAPI FormatMessageW(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId, DWORD dwLanguageId,
                            LPWSTR lpBuffer, DWORD nSize, va_list *Arguments);
DWORD WINAPI FormatMessageA(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId, DWORD dwLanguageId,
                            LPSTR lpBuffer, DWORD nSize, va_list *Arguments);
#define FormatMessage FormatMessageW

HOLDFAST_EXPORTS_END

#endif
