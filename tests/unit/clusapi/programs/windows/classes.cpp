/* What only C++ does: names in std, streams, arrays without their size, literals as LPWSTR. */
#include <Windows.h>

#include <cstdio>
#include <cwchar>
#include <fstream>
#include <iostream>
#include <string>

struct Log {
    int printf(const char *format, ...) __attribute__((format(printf, 2, 3))) { return *format; }
};

static void show(_In_ LPWSTR text)
{
    std::wprintf(L"%s\n", text);
}

int main()
{
    WCHAR text[8];
    char narrow[8];

    std::wcout << L"Büro " << std::to_wstring(5000000000L) << std::endl;
    show(L"literal");
    std::cout << "cout" << std::endl;
    std::printf("%ld %S\n", LONG(-1), L"n1");
    wcscpy_s(text, L"ab");
    wcscat_s(text, _countof(text), L"c");
    wcsncat_s(text, L"defghij", _TRUNCATE);
    show(text);
    swprintf_s(text, L"%s%lu", L"n", DWORD(2));
    show(text);
    _snwprintf_s(text, _TRUNCATE, L"%s", L"123456789");
    show(text);
    _snwprintf_s(text, 4, _TRUNCATE, L"%s", L"123456789");
    show(text);
    swprintf(text, L"%d", 3);
    sprintf_s(narrow, "%S", text);
    ::printf("%s\n", narrow);
    return Log().printf("a") == 'a' ? 0 : 1;
}
