/* ResUtil: single values in lists and in the registry, texts, paths and workers. */
#include <unistd.h>

#include "world.h"

#ifdef _WIN32
#define ABSOLUTE_PATH L"D:\\data"
#else
#define ABSOLUTE_PATH L"/srv/data"
#endif

static const WCHAR two[] = L"a\0b\0";
static const FILETIME when = {1, 2};

/* Get a text that the caller would have to free, in `text`. */
static LPCWSTR freed(WCHAR *local)
{
    if (local == NULL)
        return NULL;
    lstrcpynW(text, local, ROOM);
    LocalFree(local);
    return text;
}

static void finding(void)
{
    ULONGLONG large = 1ULL << 40;
    FILETIME time = {0};
    WCHAR *found = NULL;
    BYTE *bytes = NULL;
    DWORD dword = 0;
    LONG number = -3;

    list_of_dword(L"Dword", 7);
    list_add_text(L"Sz", L"word");
    list_add(L"Long", CLUSPROP_SYNTAX_LIST_VALUE_LONG, &number, sizeof number);
    list_add(L"Large", CLUSPROP_SYNTAX_LIST_VALUE_ULARGE_INTEGER, &large, sizeof large);
    list_add(L"Time", CLUSPROP_SYNTAX_LIST_VALUE_FILETIME, &when, sizeof when);
    list_add(L"Expand", CLUSPROP_SYNTAX_LIST_VALUE_EXPAND_SZ, L"%A%", sizeof L"%A%");
    list_add(L"Expanded", CLUSPROP_SYNTAX_LIST_VALUE_EXPANDED_SZ, L"b", sizeof L"b");
    list_add(L"Multi", CLUSPROP_SYNTAX_LIST_VALUE_MULTI_SZ, two, sizeof two);
    list_add(L"Binary", CLUSPROP_SYNTAX_LIST_VALUE_BINARY, "xyz", 3);
    number = 0;
    large = 0;
    OK(ResUtilFindDwordProperty(LIST, L"DWORD", &dword));
    IS(7, dword);
    GIVES(2, ResUtilFindDwordProperty(LIST, L"None", &dword));
    GIVES(13, ResUtilFindDwordProperty(LIST, L"Sz", &dword));
    GIVES(13, ResUtilFindDwordProperty(LIST - 8, L"Binary", &dword));
    OK(ResUtilFindLongProperty(LIST, L"Long", &number));
    IS(-3, number);
    OK(ResUtilFindULargeIntegerProperty(LIST, L"Large", &large));
    IS(1ULL << 40, large);
    OK(ResUtilFindFileTimeProperty(LIST, L"Time", &time));
    IS(2, time.dwHighDateTime);
    OK(ResUtilFindSzProperty(LIST, L"Sz", &found));
    SAYS(L"word", freed(found));
    OK(ResUtilFindExpandSzProperty(LIST, L"Expand", &found));
    SAYS(L"%A%", freed(found));
    OK(ResUtilFindExpandedSzProperty(LIST, L"Expanded", &found));
    SAYS(L"b", freed(found));
    OK(ResUtilFindMultiSzProperty(LIST, L"Multi", &found, &size));
    CHECK(size == sizeof two && memcmp(found, two, size) == 0);
    LocalFree(found);
    OK(ResUtilFindBinaryProperty(LIST, L"Binary", &bytes, &size));
    CHECK(size == 3 && memcmp(bytes, "xyz", 3) == 0);
    LocalFree(bytes);
}

/* Make a list of one property, and get the address of its value. */
static void *value_of(DWORD syntax, const void *data, size_t bytes)
{
    list_clear();
    list_add(L"v", syntax, data, bytes);
    return (BYTE *)list.words + sizeof(DWORD) + sizeof(CLUSPROP_VALUE) + sizeof L"v";
}

static void stepping(void)
{
    DWORD dword = 7, left = 100;
    LONG number = -3;
    void *value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_DWORD, &dword, sizeof dword);
    BYTE *at = value, *bytes = NULL;
    FILETIME time = {0};
    WCHAR *found = NULL;

    GIVES(87, ResUtilGetDwordProperty(&size, value, 0, 0, 6, &at, &left));
    OK(ResUtilGetDwordProperty(&size, value, 0, 7, 7, &at, &left));
    IS(7, size);
    CHECK(left < 100 && at == (BYTE *)value + (100 - left));
    GIVES(87, ResUtilGetSzProperty(&found, value, NULL, NULL, NULL));
    value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_LONG, &number, sizeof number);
    GIVES(87, ResUtilGetLongProperty(&number, value, 0, -2, 5, NULL, NULL));
    OK(ResUtilGetLongProperty(&number, value, 0, -5, 5, NULL, NULL));
    value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_FILETIME, &when, sizeof when);
    OK(ResUtilGetFileTimeProperty(&time, value, time, time, when, NULL, NULL));
    IS(1, time.dwLowDateTime);
    value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_SZ, L"new", sizeof L"new");
    OK(ResUtilGetSzProperty(&found, value, L"old", NULL, NULL));
    SAYS(L"new", found);
    value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_MULTI_SZ, two, sizeof two);
    OK(ResUtilGetMultiSzProperty(&found, &size, value, two, sizeof two, NULL, NULL));
    CHECK(found == two);
    value = value_of(CLUSPROP_SYNTAX_LIST_VALUE_BINARY, "xyz", 3);
    OK(ResUtilGetBinaryProperty(&bytes, &size, value, NULL, 0, NULL, NULL));
    CHECK(size == 3 && bytes[2] == 'z');
}

static void stored(HKEY key)
{
    static BYTE many[1000] = {[999] = 9};
    ULONGLONG large = 0;
    WCHAR *copy = NULL;
    BYTE *bytes = NULL;
    DWORD dword = 0;

    OK(ResUtilGetDwordValue(key, L"n", &dword, 4));
    IS(4, dword);
    OK(ResUtilSetDwordValue(key, L"n", 5, &dword));
    IS(5, dword);
    OK(ResUtilSetQwordValue(key, L"q", 1ULL << 40, NULL));
    OK(ResUtilGetQwordValue(key, L"q", &large, 0));
    IS(1ULL << 40, large);
    GIVES(87, ResUtilGetDwordValue(key, L"q", &dword, 0));
    FAILS(2, ResUtilGetSzValue(key, L"s"));
    OK(ResUtilSetSzValue(key, L"s", L"one", &copy));
    OK(ResUtilSetExpandSzValue(key, L"e", L"%CONFORMANCE%!", &copy));
    SAYS(L"%CONFORMANCE%!", freed(copy));
    SAYS(L"one", freed(ResUtilGetSzValue(key, L"s")));
    SAYS(L"yes!", freed(ResUtilGetExpandSzValue(key, L"e", TRUE)));
    SAYS(L"%CONFORMANCE%!", freed(ResUtilGetExpandSzValue(key, L"e", FALSE)));
    OK(ResUtilSetMultiSzValue(key, L"m", two, sizeof two, NULL, NULL));
    OK(ResUtilGetMultiSzValue(key, L"m", &copy, &size));
    CHECK(size == sizeof two && memcmp(copy, two, size) == 0);
    LocalFree(copy);
    OK(ResUtilSetBinaryValue(key, L"b", many, sizeof many, NULL, NULL));
    OK(ResUtilGetBinaryValue(key, L"b", &bytes, &size));
    CHECK(size == sizeof many && bytes[999] == 9);
    LocalFree(bytes);
}

static DWORD WINAPI work(PCLUS_WORKER worker, void *has_ended)
{
    while (!ClusWorkerCheckTerminate(worker))
        Sleep(1);
    *(BOOL *)has_ended = TRUE;
    return 0;
}

void resutil_value_checks(void)
{
    HKEY key = key_begin(L"Conformance");
    CLUS_WORKER worker = {0};
    BOOL has_ended = FALSE;

    SetEnvironmentVariableW(L"CONFORMANCE", L"yes");
    finding();
    stepping();
    stored(key);
    key_end(key, L"Conformance");
    SAYS(L"copy", freed(ResUtilDupString(L"copy")));
    SAYS(L"<yes>", freed(ResUtilExpandEnvironmentStrings(L"<%CONFORMANCE%>")));
    CHECK(ResUtilIsPathValid(ABSOLUTE_PATH));
    CHECK(!ResUtilIsPathValid(L"data"));
    OK(ResUtilCreateDirectoryTree(L"made/below/file"));
    IS(0, rmdir("made/below"));
    IS(0, rmdir("made"));
    OK(ClusWorkerCreate(&worker, work, &has_ended));
    CHECK(!ClusWorkerCheckTerminate(&worker));
    ClusWorkerTerminate(&worker);
    CHECK(has_ended);
}
