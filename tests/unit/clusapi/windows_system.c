/* Memory, time, the environment and the name of the computer. */
#include <criterion/criterion.h>
#include <unistd.h>

#include <windows.h>

Test(windows_system, a_block_that_grows_keeps_its_bytes_and_gains_zeroes)
{
    static const char wanted[300] = "ab";
    char *block = HeapAlloc(GetProcessHeap(), 0, 4);

    memcpy(block, "abc", 4);
    block = HeapReAlloc(GetProcessHeap(), 0, block, 2);
    cr_expect_null(LocalReAlloc(block, sizeof wanted, LMEM_FIXED));
    block = HeapReAlloc(GetProcessHeap(), HEAP_ZERO_MEMORY, block, sizeof wanted);
    cr_expect_eq(memcmp(block, wanted, sizeof wanted), 0);
    cr_expect_not(HeapFree(NULL, 0, block));
    cr_expect(HeapFree(GetProcessHeap(), 0, block));
}

Test(windows_system, file_times_count_from_1601)
{
    const FILETIME unix_epoch = {0xD53E8000, 0x019DB1DE};
    SYSTEMTIME time;
    FILETIME back;

    cr_assert(FileTimeToSystemTime(&unix_epoch, &time));
    cr_expect_eq(memcmp(&time, &(SYSTEMTIME){1970, 1, 4, 1, 0, 0, 0, 0}, sizeof time), 0);
    time.wMilliseconds = 1;
    cr_assert(SystemTimeToFileTime(&time, &back));
    cr_expect_eq(back.dwLowDateTime, unix_epoch.dwLowDateTime + 10000);
    cr_expect_eq(CompareFileTime(&back, &unix_epoch), 1);
    cr_expect_not(SystemTimeToFileTime(&(SYSTEMTIME){2023, 2, 0, 29, 0, 0, 0, 0}, &back));
    cr_expect_not(FileTimeToSystemTime(&(FILETIME){0, 0x80000000}, &time));

    setenv("TZ", "EAST-2", 1);
    cr_assert(FileTimeToLocalFileTime(&unix_epoch, &back) && FileTimeToSystemTime(&back, &time));
    cr_expect_eq(time.wHour, 2);
}

Test(windows_system, variables_are_found_in_any_case_and_expanded)
{
    WCHAR text[32];

    cr_assert(SetEnvironmentVariable(L"Holdfast_Place", L"Büro"));
    cr_expect_str_eq(getenv("Holdfast_Place"), "Büro");
    cr_expect_eq(GetEnvironmentVariable(L"HOLDFAST_PLACE", text, 4), 5);
    cr_expect_eq(GetEnvironmentVariable(L"HOLDFAST_PLACE", text, 5), 4);
    cr_expect_eq(ExpandEnvironmentStrings(L"%holdfast_place%", NULL, 0), 5);
    cr_expect_eq(ExpandEnvironmentStrings(L"%no such%/%holdfast_place% 5%", text, 32), 18);
    cr_expect_eq(wcscmp(text, L"%no such%/Büro 5%"), 0);
    cr_assert(SetEnvironmentVariable(L"HOLDFAST_PLACE", NULL));
    cr_expect_eq(GetEnvironmentVariable(L"Holdfast_Place", text, 32), 0);
    cr_expect_eq(GetLastError(), ERROR_ENVVAR_NOT_FOUND);
}

Test(windows_system, the_computer_has_the_name_of_the_host)
{
    char host[256], name[MAX_COMPUTERNAME_LENGTH + 1];

    cr_assert_eq(gethostname(host, sizeof host), 0);
    DWORD size = (DWORD)strlen(host);
    cr_expect_not(GetComputerNameA(name, &size));
    cr_expect_eq(GetLastError(), ERROR_BUFFER_OVERFLOW);
    cr_assert(GetComputerNameA(name, &size));
    cr_expect_str_eq(name, host);
    cr_expect_eq(size, strlen(host));
    size = 0;
    cr_expect_not(GetComputerNameEx(ComputerNameDnsHostname, NULL, &size));
    cr_expect(GetLastError() == ERROR_MORE_DATA && size == strcspn(host, ".") + 1);
}
