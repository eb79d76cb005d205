/* Basic Windows functions: the last error, sleep, ticks and local memory. Part of windows.h. Any
 * thread. */
#ifndef HOLDFAST_WINDOWS_BASE_H
#define HOLDFAST_WINDOWS_BASE_H

#include "windows_types.h"

#define WAIT_OBJECT_0 0
#define WAIT_FAILED 0xFFFFFFFFU

#define LMEM_FIXED 0x0000U
#define LMEM_ZEROINIT 0x0040U
#define LPTR (LMEM_FIXED | LMEM_ZEROINIT)

HOLDFAST_EXPORTS_BEGIN

/* Each thread has a last error of its own. A call that succeeds does not change it. */
DWORD WINAPI GetLastError(void);
void WINAPI SetLastError(DWORD dwErrCode);

/* Sleep forever if the time is INFINITE. A signal does not interrupt the sleep. */
void WINAPI Sleep(DWORD dwMilliseconds);

/* Milliseconds since the machine booted. */
ULONGLONG WINAPI GetTickCount64(void);
DWORD WINAPI GetTickCount(void);

/* Allocate memory. uFlags is LMEM_FIXED or LPTR (zeroed); other flags give ERROR_INVALID_PARAMETER,
 * because movable memory does not exist here. If memory runs out, returns NULL with
 * ERROR_NOT_ENOUGH_MEMORY. */
HLOCAL WINAPI LocalAlloc(UINT uFlags, SIZE_T uBytes);
HLOCAL WINAPI LocalFree(HLOCAL hMem); /* Free the memory, if any. Always returns NULL. */

int WINAPI lstrlenW(LPCWSTR lpString); /* Returns 0 for a NULL string. */
#define lstrlen lstrlenW

HOLDFAST_EXPORTS_END

#endif
