/* LoadLibrary() for the DLLs that this library stands for. Programs that also run on machines
 * without a cluster load clusapi.dll that way. */
#include <dlfcn.h>
#include <strings.h>

#include "clients/clusapi/runtime/encoding.h"
#include "clients/clusapi/runtime/last_error.h"

#define ORDINAL_MAX 0xFFFF

static const char module; /* A dummy whose address serves as this library's module handle. */

HMODULE WINAPI LoadLibraryA(LPCSTR lpLibFileName)
{
    static const char *const names[] = {"clusapi", "resutils", "kernel32", "advapi32"};
    const char *name = lpLibFileName;

    if (name == NULL)
        return fail_null(ERROR_INVALID_PARAMETER);
    while (strpbrk(name, "\\/") != NULL)
        name = strpbrk(name, "\\/") + 1;
    for (size_t i = 0; i < ARRAYSIZE(names); i++) {
        size_t len = strlen(names[i]);
        if (strncasecmp(name, names[i], len) == 0 &&
            (name[len] == '\0' || strcasecmp(name + len, ".dll") == 0))
            return (HMODULE)(uintptr_t)&module;
    }
    return fail_null(ERROR_MOD_NOT_FOUND);
}

HMODULE WINAPI LoadLibraryW(LPCWSTR lpLibFileName)
{
    char *name = encoding_narrow(lpLibFileName);
    HMODULE loaded = LoadLibraryA(name);

    free(name);
    return loaded;
}

HMODULE WINAPI LoadLibraryExA(LPCSTR lpLibFileName, HANDLE hFile, DWORD)
{
    return hFile == NULL ? LoadLibraryA(lpLibFileName) : fail_null(ERROR_INVALID_PARAMETER);
}

HMODULE WINAPI LoadLibraryExW(LPCWSTR lpLibFileName, HANDLE hFile, DWORD)
{
    return hFile == NULL ? LoadLibraryW(lpLibFileName) : fail_null(ERROR_INVALID_PARAMETER);
}

BOOL WINAPI FreeLibrary(HMODULE hLibModule)
{
    return hLibModule == &module ? TRUE : fail(ERROR_MOD_NOT_FOUND);
}

/* Find a symbol of this library; NULL if there is none. Ignore what dlsym() finds in dependencies
 * such as libc, since the Windows DLLs do not export those functions. */
static void *symbol_find(const char *name)
{
    Dl_info ours, found;

    if (dladdr(&module, &ours) == 0)
        return NULL;
    void *library = dlopen(ours.dli_fname, RTLD_LAZY | RTLD_NOLOAD);
    if (library == NULL)
        return NULL;
    void *symbol = dlsym(library, name);
    dlclose(library);
    if (symbol == NULL || dladdr(symbol, &found) == 0 || found.dli_fbase != ours.dli_fbase)
        return NULL;
    return symbol;
}

FARPROC WINAPI GetProcAddress(HMODULE hModule, LPCSTR lpProcName)
{
    FARPROC function = NULL;

    if (hModule != &module) {
        SetLastError(ERROR_MOD_NOT_FOUND);
        return NULL;
    }
    void *symbol = (uintptr_t)lpProcName > ORDINAL_MAX ? symbol_find(lpProcName) : NULL;
    if (symbol == NULL)
        SetLastError(ERROR_PROC_NOT_FOUND);
    memcpy(&function, &symbol, sizeof function); /* ISO C cannot cast data to function pointers. */
    return function;
}
