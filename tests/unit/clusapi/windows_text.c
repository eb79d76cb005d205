/* Text in buffers: formats, strsafe.h, the C runtime, code pages and messages. */
#include <criterion/criterion.h>

#include <strsafe.h>

#define expect_wide(text, wanted) cr_expect_eq(wcscmp(text, wanted), 0, "%ls", text)

Test(windows_text, each_printf_has_its_own_way_with_a_text_that_is_too_long)
{
    WCHAR text[5] = L"....";

    cr_expect_eq(_snwprintf(text, 3, L"%s", L"abc"), 3);
    expect_wide(text, L"abc.");
    cr_expect_eq(_snwprintf(text, 3, L"%s", L"wxyz"), -1);
    expect_wide(text, L"wxy.");
    cr_expect_eq(swprintf_s(text, 4, L"%s", L"abc"), 3);
    cr_expect_eq(swprintf_s(text, 4, L"%s", L"abcd"), -1);
    expect_wide(text, L"");
    cr_expect_eq(_snwprintf_s(text, 4, _TRUNCATE, L"%s", L"abcd"), -1);
    expect_wide(text, L"abc");
    cr_expect_eq(_snwprintf_s(text, 4, 2, L"%s", L"abcd"), -1);
    expect_wide(text, L"ab");
    cr_expect_eq(_scwprintf(L"%S%5d", "Büro", 1), 9);
}

Test(windows_text, wsprintf_stops_at_1024_characters)
{
    WCHAR text[1024];

    cr_expect_eq(wsprintf(text, L"%2000d", 1), 1023);
    cr_expect_eq(wcslen(text), 1023);
}

Test(windows_text, a_precision_bounds_what_is_read_and_cuts_no_character)
{
    const WCHAR unterminated[2] = {L'a', L'ü'};
    char text[32];

    sprintf_s(text, sizeof text, "%.2S|%*s|%s|%c|%%|%y", unterminated, -3, "a", NULL, 'c');
    cr_expect_str_eq(text, "a|a  |(null)|c|%|%y");
    cr_expect_eq(sprintf_s(text, sizeof text, "50%"), -1);
}

Test(windows_text, strsafe_keeps_what_fits)
{
    WCHAR text[4];
    size_t len;

    cr_expect_eq(StringCchCopy(text, 4, L"abc"), S_OK);
    cr_expect_eq(StringCbCopy(text, sizeof text, L"wxyz"), STRSAFE_E_INSUFFICIENT_BUFFER);
    expect_wide(text, L"wxy");
    cr_expect_eq(StringCbCopyN(text, sizeof text, L"abc", sizeof(WCHAR)), S_OK);
    cr_expect_eq(StringCchCat(text, 4, L"123"), STRSAFE_E_INSUFFICIENT_BUFFER);
    expect_wide(text, L"a12");
    cr_expect_eq(StringCbLength(text, sizeof text, &len), S_OK);
    cr_expect_eq(len, 3 * sizeof(WCHAR));
    cr_expect_eq(StringCchLength(text, 3, &len), STRSAFE_E_INVALID_PARAMETER);
    cr_expect_eq(StringCchCat(text, 3, L""), STRSAFE_E_INVALID_PARAMETER);
    cr_expect_eq(StringCchPrintf(text, 0, L"a"), STRSAFE_E_INVALID_PARAMETER);
}

Test(windows_text, strsafe_ex_tells_the_end_and_obeys_its_flags)
{
    char text[6], *end;
    size_t left;

    cr_expect_eq(StringCchPrintfExA(text, 6, &end, &left, STRSAFE_FILL_BEHIND_NULL | '-', "%d", 12),
                 S_OK);
    cr_expect(end == text + 2 && left == 4 && memcmp(text, "12\0---", 6) == 0);
    cr_expect(FAILED(StringCchCatExA(text, 6, "3456", NULL, NULL, STRSAFE_NO_TRUNCATION)));
    cr_expect_str_eq(text, "12");
    cr_expect(FAILED(StringCchCatExA(text, 6, "3456", NULL, NULL, STRSAFE_NULL_ON_FAILURE)));
    cr_expect_str_eq(text, "");
    cr_expect_eq(StringCchCopyExA(text, 6, NULL, NULL, NULL, STRSAFE_IGNORE_NULLS), S_OK);
}

Test(windows_text, checked_copies_leave_nothing_unless_told_to_truncate)
{
    WCHAR text[4];
    char narrow[8];
    size_t count;

    cr_expect_eq(wcscpy_s(text, 4, L"abcd"), ERANGE);
    expect_wide(text, L"");
    cr_expect_eq(wcsncpy_s(text, 4, L"abcd", 2), 0);
    cr_expect_eq(wcsncat_s(text, 4, L"yz", _TRUNCATE), STRUNCATE);
    expect_wide(text, L"aby");
    cr_expect_eq(wcscpy_s(text, 4, NULL), EINVAL);
    cr_expect_eq(memcpy_s(narrow, 2, "abc", 3), ERANGE);
    cr_expect_eq(mbstowcs_s(&count, text, 4, "Büro", _TRUNCATE), STRUNCATE);
    expect_wide(text, L"Bür");
    cr_expect_eq(wcstombs_s(&count, narrow, 8, text, _TRUNCATE), 0);
    cr_expect(count == 5 && strcmp(narrow, "Bür") == 0);
    cr_expect_eq(mbstowcs_s(&count, text, 4, "\xFF", 3), EILSEQ);
    cr_expect_eq(_itow_s(-12, text, 4, 10), 0);
    expect_wide(text, L"-12");
    cr_expect_eq(_itow_s(-12, text, 4, 16), ERANGE);
}

Test(windows_text, case_is_known_beyond_ascii_in_the_c_locale)
{
    WCHAR text[8];

    cr_expect_eq(_wcsicmp(L"BÜRO", L"büro"), 0);
    cr_expect_eq(lstrcmpi(L"a", L"B"), -1);
    cr_expect_eq(lstrcmp(L"a", NULL), 1);
    expect_wide(_wcsupr(lstrcat(lstrcpyn(text, L"büxx", 3), L"ro")), L"BÜRO");
    cr_expect_eq(_wtoi(L" -99999999999"), INT_MIN);
}

Test(windows_text, code_pages_count_convert_and_refuse)
{
    WCHAR wide[4];
    char narrow[8];

    cr_expect_eq(MultiByteToWideChar(CP_ACP, 0, "ü😀", -1, NULL, 0), 3);
    cr_expect_eq(MultiByteToWideChar(CP_UTF8, 0, "ü😀\xFF", -1, wide, 4), 4);
    expect_wide(wide, L"ü😀\uFFFD");
    cr_expect_eq(WideCharToMultiByte(CP_UTF8, 0, wide, 2, narrow, 6, NULL, NULL), 6);
    cr_expect_eq(memcmp(narrow, "ü😀", 6), 0);
    cr_expect_eq(WideCharToMultiByte(CP_UTF8, 0, wide, 2, narrow, 5, NULL, NULL), 0);
    cr_expect_eq(GetLastError(), ERROR_INSUFFICIENT_BUFFER);
    cr_expect_eq(MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, "\xC0\x80", 2, wide, 4), 0);
    cr_expect_eq(GetLastError(), ERROR_NO_UNICODE_TRANSLATION);
    cr_expect_eq(MultiByteToWideChar(932, 0, "a", 1, wide, 4), 0);
}

Test(windows_text, the_system_has_a_message_for_codes_and_hresults)
{
    const DWORD flags = FORMAT_MESSAGE_FROM_SYSTEM;
    LPWSTR text;
    char narrow[17];

    cr_assert_eq(
        FormatMessage(flags | FORMAT_MESSAGE_ALLOCATE_BUFFER, NULL, 5, 0, (LPWSTR)&text, 0, NULL),
        16);
    expect_wide(text, L"Access denied.\r\n");
    LocalFree(text);
    cr_expect_eq(FormatMessageA(flags, NULL, (DWORD)E_ACCESSDENIED, 0, narrow, 17, NULL), 16);
    cr_expect_eq(FormatMessageA(flags, NULL, 5, 0, narrow, 16, NULL), 0);
    cr_expect_eq(GetLastError(), ERROR_INSUFFICIENT_BUFFER);
    cr_expect_eq(FormatMessageA(flags, NULL, 77777, 0, narrow, 17, NULL), 0);
    cr_expect_eq(GetLastError(), ERROR_MR_MID_NOT_FOUND);
}

static DWORD message_from(char *to, const char *source, ...)
{
    va_list arguments;

    va_start(arguments, source);
    DWORD len = FormatMessageA(FORMAT_MESSAGE_FROM_STRING, source, 0, 0, to, 32, &arguments);
    va_end(arguments);
    return len;
}

Test(windows_text, a_message_takes_inserts_in_any_order)
{
    DWORD_PTR inserts[] = {(DWORD_PTR)L"db", 255};
    WCHAR text[32];
    char narrow[32];

    FormatMessage(FORMAT_MESSAGE_FROM_STRING | FORMAT_MESSAGE_ARGUMENT_ARRAY,
                  L"%2!04lX! %1%%%n%0 unseen", 0, 0, text, 32, (va_list *)inserts);
    expect_wide(text, L"00FF db%\r\n");
    message_from(narrow, "%2 %1!d!", -1, "Büro");
    cr_expect_str_eq(narrow, "Büro -1");
    cr_expect_eq(message_from(narrow, "%1!d", 1), 0);
    cr_expect_eq(GetLastError(), ERROR_INVALID_PARAMETER);
}
