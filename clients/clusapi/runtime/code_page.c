/* MultiByteToWideChar() and WideCharToMultiByte(). */
#include "clients/clusapi/runtime/last_error.h"
#include "clients/clusapi/runtime/units.h"

enum { REPLACEMENT = 0xFFFD };

static bool arguments_are_valid(UINT page, const void *from, int len, const void *to, int size)
{
    bool is_known = page == CP_ACP || page == CP_OEMCP || page == CP_THREAD_ACP || page == CP_UTF8;

    return is_known && from != NULL && len != 0 && size >= 0 &&
           (size == 0 || (to != NULL && to != from));
}

static enum encoding encoding_for_code_page(UINT page)
{
    return page == CP_UTF8 ? ENCODING_UTF8 : encoding_current();
}

int WINAPI MultiByteToWideChar(UINT CodePage, DWORD dwFlags, LPCCH lpMultiByteStr, int cbMultiByte,
                               LPWSTR lpWideCharStr, int cchWideChar)
{
    if (!arguments_are_valid(CodePage, lpMultiByteStr, cbMultiByte, lpWideCharStr, cchWideChar))
        return fail(ERROR_INVALID_PARAMETER);
    enum encoding e = encoding_for_code_page(CodePage);
    size_t len = cbMultiByte < 0 ? strlen(lpMultiByteStr) + 1 : (size_t)cbMultiByte;
    int count = 0;

    for (size_t at = 0; at < len; count++) {
        wchar_t character = REPLACEMENT;
        size_t used = encoding_decode(e, lpMultiByteStr + at, len - at, &character);
        if (used == 0 && (dwFlags & MB_ERR_INVALID_CHARS))
            return fail(ERROR_NO_UNICODE_TRANSLATION);
        if (count == (cchWideChar > 0 ? cchWideChar : INT_MAX))
            return fail(ERROR_INSUFFICIENT_BUFFER);
        if (cchWideChar > 0)
            lpWideCharStr[count] = character;
        at += max(used, 1);
    }
    return count;
}

int WINAPI WideCharToMultiByte(UINT CodePage, DWORD dwFlags, LPCWCH lpWideCharStr, int cchWideChar,
                               LPSTR lpMultiByteStr, int cbMultiByte, LPCCH lpDefaultChar,
                               LPBOOL lpUsedDefaultChar)
{
    if (!arguments_are_valid(CodePage, lpWideCharStr, cchWideChar, lpMultiByteStr, cbMultiByte))
        return fail(ERROR_INVALID_PARAMETER);
    enum encoding e = encoding_for_code_page(CodePage);
    size_t len = cchWideChar < 0 ? wcslen(lpWideCharStr) + 1 : (size_t)cchWideChar;
    size_t capacity = cbMultiByte > 0 ? (size_t)cbMultiByte : INT_MAX;
    size_t count = 0;
    BOOL replaced = FALSE;

    for (size_t i = 0; i < len; i++) {
        char encoded[MB_LEN_MAX];
        size_t size = encoding_encode(e, lpWideCharStr[i], encoded);
        if (size == 0 && (dwFlags & WC_ERR_INVALID_CHARS))
            return fail(ERROR_NO_UNICODE_TRANSLATION);
        if (size == 0) {
            replaced = TRUE;
            encoded[0] = *(lpDefaultChar != NULL ? lpDefaultChar : "?");
            size = e == ENCODING_UTF8 ? encoding_encode(e, REPLACEMENT, encoded) : 1;
        }
        if (size > capacity - count)
            return fail(ERROR_INSUFFICIENT_BUFFER);
        if (cbMultiByte > 0)
            memcpy(lpMultiByteStr + count, encoded, size);
        count += size;
    }
    if (lpUsedDefaultChar != NULL)
        *lpUsedDefaultChar = replaced;
    return (int)count;
}
