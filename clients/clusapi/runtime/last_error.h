/* For functions that report a failure through GetLastError(). */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_LAST_ERROR_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_LAST_ERROR_H

#include <windows.h>

static inline BOOL fail(DWORD code)
{
    SetLastError(code);
    return FALSE;
}

static inline void *fail_null(DWORD code)
{
    SetLastError(code);
    return NULL;
}

#endif
