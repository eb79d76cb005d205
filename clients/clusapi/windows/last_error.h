/* For functions that report a failure through GetLastError(). */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_WINDOWS_LAST_ERROR_H
#define HOLDFAST_CLIENTS_CLUSAPI_WINDOWS_LAST_ERROR_H

#include <windows.h>

/* Set the last error. Returns FALSE, which is 0. */
static inline BOOL fail(DWORD code)
{
    SetLastError(code);
    return FALSE;
}

/* Set the last error. Returns NULL. */
static inline void *fail_null(DWORD code)
{
    SetLastError(code);
    return NULL;
}

#endif
