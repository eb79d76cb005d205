/* The environment of a process: environment variables, the host name, its id. */
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "clients/clusapi/runtime/last_error.h"
#include "clients/clusapi/runtime/units.h"

/* Copy the narrow `text` to `to` in width `w`, if it fits with its NUL. Returns its length. */
static DWORD text_copy_out(enum width w, const char *text, void *to, DWORD size)
{
    [[gnu::cleanup(bytes_release)]] struct bytes units = BYTES_INIT;

    text_append_narrow_string(w, &units, text);
    size_t len = units.len / w;
    if (to != NULL && len < size)
        text_write_chars(w, to, 0, units.data, len);
    return (DWORD)len;
}

/* Find the "name=value" whose name is the `len` bytes at `name`; NULL if there is none. */
static const char *variable_find(const char *name, size_t len)
{
    const char *in_other_case = NULL;

    for (char **entry = environ; len > 0 && entry != NULL && *entry != NULL; entry++) {
        if (strncasecmp(*entry, name, len) != 0 || (*entry)[len] != '=')
            continue;
        if (strncmp(*entry, name, len) == 0)
            return *entry;
        if (in_other_case == NULL)
            in_other_case = *entry;
    }
    return in_other_case;
}

static DWORD variable_get(enum width w, const char *name, void *to, DWORD size)
{
    const char *entry = name == NULL ? NULL : variable_find(name, strlen(name));

    if (entry == NULL)
        return (DWORD)fail(ERROR_ENVVAR_NOT_FOUND);
    DWORD len = text_copy_out(w, entry + strlen(name) + 1, to, size);
    if (len == 0)
        SetLastError(ERROR_SUCCESS);
    return to != NULL && len < size ? len : len + 1;
}

DWORD WINAPI GetEnvironmentVariableA(LPCSTR lpName, LPSTR lpBuffer, DWORD nSize)
{
    return variable_get(NARROW, lpName, lpBuffer, nSize);
}

DWORD WINAPI GetEnvironmentVariableW(LPCWSTR lpName, LPWSTR lpBuffer, DWORD nSize)
{
    char *name = encoding_narrow(lpName);
    DWORD len = variable_get(WIDE, name, lpBuffer, nSize);

    free(name);
    return len;
}

BOOL WINAPI SetEnvironmentVariableA(LPCSTR lpName, LPCSTR lpValue)
{
    if (lpName == NULL)
        return fail(ERROR_INVALID_PARAMETER);
    const char *entry = variable_find(lpName, strlen(lpName));
    char *name = xstrndup(entry != NULL ? entry : lpName, strlen(lpName));
    int rc = lpValue == NULL ? unsetenv(name) : setenv(name, lpValue, 1);
    DWORD code = rc == 0 ? ERROR_SUCCESS : error_from_errno(errno);

    free(name);
    return rc == 0 ? TRUE : fail(code);
}

BOOL WINAPI SetEnvironmentVariableW(LPCWSTR lpName, LPCWSTR lpValue)
{
    char *name = encoding_narrow(lpName);
    char *value = encoding_narrow(lpValue);
    BOOL done = SetEnvironmentVariableA(name, value);

    free(value);
    free(name);
    return done;
}

static DWORD expand_variables(enum width w, const char *at, void *to, DWORD size)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (at == NULL)
        return (DWORD)fail(ERROR_INVALID_PARAMETER);
    while (*at != '\0') {
        size_t len = strcspn(at + 1, "%"); /* The length of a variable name that begins here. */
        const char *entry = *at == '%' && at[1 + len] == '%' ? variable_find(at + 1, len) : NULL;
        if (entry != NULL)
            text_append_narrow_string(NARROW, &text, entry + len + 1);
        else
            bytes_append(&text, at, len + 1);
        at += len + 1 + (entry != NULL);
    }
    text_append_char(NARROW, &text, 0);
    DWORD len = text_copy_out(w, (const char *)text.data, to, size);
    return len + 1;
}

DWORD WINAPI ExpandEnvironmentStringsA(LPCSTR lpSrc, LPSTR lpDst, DWORD nSize)
{
    return expand_variables(NARROW, lpSrc, lpDst, nSize);
}

DWORD WINAPI ExpandEnvironmentStringsW(LPCWSTR lpSrc, LPWSTR lpDst, DWORD nSize)
{
    char *source = encoding_narrow(lpSrc);
    DWORD size = expand_variables(WIDE, source, lpDst, nSize);

    free(source);
    return size;
}

static BOOL computer_name_get(enum width w, COMPUTER_NAME_FORMAT format, void *to, DWORD *size,
                              DWORD too_small)
{
    char host[HOST_NAME_MAX + 1] = "";
    const char *name = host;

    if (size == NULL || (unsigned)format >= ComputerNameMax)
        return fail(ERROR_INVALID_PARAMETER);
    if (gethostname(host, sizeof host) != 0)
        return fail(error_from_errno(errno));
    char *dot = strchrnul(host, '.');
    if (format == ComputerNameDnsHostname || format == ComputerNamePhysicalDnsHostname)
        *dot = '\0';
    if (format == ComputerNameDnsDomain || format == ComputerNamePhysicalDnsDomain)
        name = dot + (*dot == '.');
    DWORD len = text_copy_out(w, name, to, *size);
    bool fits = to != NULL && len < *size;
    *size = fits ? len : len + 1;
    return fits ? TRUE : fail(too_small);
}

BOOL WINAPI GetComputerNameW(LPWSTR lpBuffer, LPDWORD nSize)
{
    return computer_name_get(WIDE, ComputerNameNetBIOS, lpBuffer, nSize, ERROR_BUFFER_OVERFLOW);
}

BOOL WINAPI GetComputerNameA(LPSTR lpBuffer, LPDWORD nSize)
{
    return computer_name_get(NARROW, ComputerNameNetBIOS, lpBuffer, nSize, ERROR_BUFFER_OVERFLOW);
}

BOOL WINAPI GetComputerNameExW(COMPUTER_NAME_FORMAT NameType, LPWSTR lpBuffer, LPDWORD nSize)
{
    return computer_name_get(WIDE, NameType, lpBuffer, nSize, ERROR_MORE_DATA);
}

BOOL WINAPI GetComputerNameExA(COMPUTER_NAME_FORMAT NameType, LPSTR lpBuffer, LPDWORD nSize)
{
    return computer_name_get(NARROW, NameType, lpBuffer, nSize, ERROR_MORE_DATA);
}

static DWORD temp_path_get(enum width w, void *to, DWORD size)
{
    const char *directory = getenv("TMPDIR");
    [[gnu::cleanup(bytes_release)]] struct bytes path = BYTES_INIT;

    if (directory == NULL || directory[0] == '\0')
        directory = "/tmp";
    text_append_narrow_string(NARROW, &path, directory);
    if (directory[strlen(directory) - 1] != '/')
        text_append_char(NARROW, &path, '/');
    text_append_char(NARROW, &path, '\0');
    DWORD len = text_copy_out(w, (const char *)path.data, to, size);
    return to != NULL && len < size ? len : len + 1;
}

DWORD WINAPI GetTempPathW(DWORD nBufferLength, LPWSTR lpBuffer)
{
    return temp_path_get(WIDE, lpBuffer, nBufferLength);
}

DWORD WINAPI GetTempPathA(DWORD nBufferLength, LPSTR lpBuffer)
{
    return temp_path_get(NARROW, lpBuffer, nBufferLength);
}

DWORD WINAPI GetCurrentProcessId(void)
{
    return (DWORD)getpid();
}

void WINAPI ExitProcess(UINT uExitCode)
{
    exit((int)uExitCode);
}

void WINAPI OutputDebugStringW(LPCWSTR lpOutputString)
{
    if (lpOutputString != NULL && getenv("HOLDFAST_DEBUG_OUTPUT") != NULL)
        fwprintf_s(stderr, L"%s", lpOutputString);
}

void WINAPI OutputDebugStringA(LPCSTR lpOutputString)
{
    if (lpOutputString != NULL && getenv("HOLDFAST_DEBUG_OUTPUT") != NULL)
        fprintf_s(stderr, "%s", lpOutputString);
}
