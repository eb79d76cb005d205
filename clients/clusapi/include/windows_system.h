/* Memory, time, the environment, the name of the computer, libraries. Part of windows.h.
 *
 * Any thread. On failure a function returns FALSE, 0 or NULL, and GetLastError() gives the reason.
 * Names without W or A stand for the wide function. */
#ifndef HOLDFAST_WINDOWS_SYSTEM_H
#define HOLDFAST_WINDOWS_SYSTEM_H

#include "windows_base.h"

#define LMEM_MOVEABLE 0x0002U
#define GMEM_FIXED LMEM_FIXED
#define GMEM_MOVEABLE LMEM_MOVEABLE
#define GMEM_ZEROINIT LMEM_ZEROINIT
#define GPTR LPTR
#define HEAP_NO_SERIALIZE 0x01U
#define HEAP_ZERO_MEMORY 0x08U
#define HEAP_REALLOC_IN_PLACE_ONLY 0x10U

/* The limit is 15 on Windows. Programs size buffers by it, and Linux host names have up to 64. */
#ifndef MAX_COMPUTERNAME_LENGTH
#define MAX_COMPUTERNAME_LENGTH 64
#endif

typedef enum _COMPUTER_NAME_FORMAT {
    ComputerNameNetBIOS,
    ComputerNameDnsHostname,
    ComputerNameDnsDomain,
    ComputerNameDnsFullyQualified,
    ComputerNamePhysicalNetBIOS,
    ComputerNamePhysicalDnsHostname,
    ComputerNamePhysicalDnsDomain,
    ComputerNamePhysicalDnsFullyQualified,
    ComputerNameMax
} COMPUTER_NAME_FORMAT;

HOLDFAST_EXPORTS_BEGIN

/* ------------------------------------------------------------------- memory */

/* All memory comes from malloc(). A block that cannot be resized stays as it is. Without
 * LMEM_MOVEABLE a block keeps its address, so it can hardly grow. Added bytes are zero. */
HLOCAL WINAPI LocalReAlloc(HLOCAL hMem, SIZE_T uBytes, UINT uFlags);
SIZE_T WINAPI LocalSize(HLOCAL hMem); /* The usable size; at least what was requested. */
HGLOBAL WINAPI GlobalAlloc(UINT uFlags, SIZE_T dwBytes);
HGLOBAL WINAPI GlobalReAlloc(HGLOBAL hMem, SIZE_T dwBytes, UINT uFlags);
HGLOBAL WINAPI GlobalFree(HGLOBAL hMem);

HANDLE WINAPI GetProcessHeap(void); /* The only heap. */
LPVOID WINAPI HeapAlloc(HANDLE hHeap, DWORD dwFlags, SIZE_T dwBytes);
LPVOID WINAPI HeapReAlloc(HANDLE hHeap, DWORD dwFlags, LPVOID lpMem, SIZE_T dwBytes);
BOOL WINAPI HeapFree(HANDLE hHeap, DWORD dwFlags, LPVOID lpMem);

PVOID WINAPI SecureZeroMemory(PVOID ptr, SIZE_T cnt); /* Is never optimized away. */
#define RtlSecureZeroMemory SecureZeroMemory

/* --------------------------------------------------------------------- time */

void WINAPI GetSystemTime(LPSYSTEMTIME lpSystemTime);
void WINAPI GetLocalTime(LPSYSTEMTIME lpSystemTime);
void WINAPI GetSystemTimeAsFileTime(LPFILETIME lpSystemTimeAsFileTime);
/* ERROR_INVALID_PARAMETER for a time of 2^63 or more, or for a date that does not exist. */
BOOL WINAPI FileTimeToSystemTime(const FILETIME *lpFileTime, LPSYSTEMTIME lpSystemTime);
BOOL WINAPI SystemTimeToFileTime(const SYSTEMTIME *lpSystemTime, LPFILETIME lpFileTime);
/* Convert UTC to local time. Like Windows, use the current UTC offset, whatever the date. */
BOOL WINAPI FileTimeToLocalFileTime(const FILETIME *lpFileTime, LPFILETIME lpLocalFileTime);
LONG WINAPI CompareFileTime(const FILETIME *lpFileTime1, const FILETIME *lpFileTime2);
BOOL WINAPI QueryPerformanceCounter(LARGE_INTEGER *lpPerformanceCount);
BOOL WINAPI QueryPerformanceFrequency(LARGE_INTEGER *lpFrequency);

/* -------------------------------------------------------------- environment */

/* The environment is that of getenv(): no thread may change it while another reads it. A name that
 * is not found as it is written is looked up without regard to case.
 *
 * Returns the length of the value; if that does not fit, the size needed with the NUL. Returns 0
 * with ERROR_ENVVAR_NOT_FOUND, or with ERROR_SUCCESS for an empty value. */
DWORD WINAPI GetEnvironmentVariableW(LPCWSTR lpName, LPWSTR lpBuffer, DWORD nSize);
DWORD WINAPI GetEnvironmentVariableA(LPCSTR lpName, LPSTR lpBuffer, DWORD nSize);
BOOL WINAPI SetEnvironmentVariableW(LPCWSTR lpName, LPCWSTR lpValue); /* NULL removes it. */
BOOL WINAPI SetEnvironmentVariableA(LPCSTR lpName, LPCSTR lpValue);
/* Replace each %NAME% that is set. Returns the size of the result with its NUL; if that is more
 * than nSize, nothing is written. */
DWORD WINAPI ExpandEnvironmentStringsW(LPCWSTR lpSrc, LPWSTR lpDst, DWORD nSize);
DWORD WINAPI ExpandEnvironmentStringsA(LPCSTR lpSrc, LPSTR lpDst, DWORD nSize);
#define GetEnvironmentVariable GetEnvironmentVariableW
#define SetEnvironmentVariable SetEnvironmentVariableW
#define ExpandEnvironmentStrings ExpandEnvironmentStringsW

/* Get the host name, which is the default name of a node. The formats of DNS split it at its first
 * dot; no resolver is asked. *nSize becomes the length. If the name does not fit, *nSize becomes
 * the size needed, and the error is ERROR_BUFFER_OVERFLOW, or ERROR_MORE_DATA with Ex. */
BOOL WINAPI GetComputerNameW(LPWSTR lpBuffer, LPDWORD nSize);
BOOL WINAPI GetComputerNameA(LPSTR lpBuffer, LPDWORD nSize);
BOOL WINAPI GetComputerNameExW(COMPUTER_NAME_FORMAT NameType, LPWSTR lpBuffer, LPDWORD nSize);
BOOL WINAPI GetComputerNameExA(COMPUTER_NAME_FORMAT NameType, LPSTR lpBuffer, LPDWORD nSize);
#define GetComputerName GetComputerNameW
#define GetComputerNameEx GetComputerNameExW

/* Get $TMPDIR, or /tmp, with a slash at its end. Returns as GetEnvironmentVariable does. */
DWORD WINAPI GetTempPathW(DWORD nBufferLength, LPWSTR lpBuffer);
DWORD WINAPI GetTempPathA(DWORD nBufferLength, LPSTR lpBuffer);
#define GetTempPath GetTempPathW

/* ---------------------------------------------------------------- libraries */

typedef void(WINAPI *FARPROC)(void); /* Compilers allow casting this to any function pointer. */
#define LOAD_WITH_ALTERED_SEARCH_PATH 0x008U
#define LOAD_LIBRARY_SEARCH_SYSTEM32 0x800U

/* Get a handle of this library, for the names clusapi, resutils, kernel32 and advapi32: in any
 * case, with or without a path and ".dll". Others give ERROR_MOD_NOT_FOUND. Flags mean nothing. */
HMODULE WINAPI LoadLibraryW(LPCWSTR lpLibFileName);
HMODULE WINAPI LoadLibraryA(LPCSTR lpLibFileName);
HMODULE WINAPI LoadLibraryExW(LPCWSTR lpLibFileName, HANDLE hFile, DWORD dwFlags);
HMODULE WINAPI LoadLibraryExA(LPCSTR lpLibFileName, HANDLE hFile, DWORD dwFlags);
#define LoadLibrary LoadLibraryW
#define LoadLibraryEx LoadLibraryExW
BOOL WINAPI FreeLibrary(HMODULE hLibModule);
/* ERROR_PROC_NOT_FOUND for a function that this library lacks, and for an ordinal. */
FARPROC WINAPI GetProcAddress(HMODULE hModule, LPCSTR lpProcName);

/* ------------------------------------------------------------------ process */

DWORD WINAPI GetCurrentProcessId(void);
DECLSPEC_NORETURN void WINAPI ExitProcess(UINT uExitCode);

/* Write to stderr if HOLDFAST_DEBUG_OUTPUT is set; Windows also hides debug output by default. */
void WINAPI OutputDebugStringW(LPCWSTR lpOutputString);
void WINAPI OutputDebugStringA(LPCSTR lpOutputString);
#define OutputDebugString OutputDebugStringW

#define CTRL_C_EVENT 0        /* SIGINT. */
#define CTRL_BREAK_EVENT 1    /* SIGQUIT. */
#define CTRL_CLOSE_EVENT 2    /* SIGHUP. */
#define CTRL_LOGOFF_EVENT 5   /* Never sent on Linux. */
#define CTRL_SHUTDOWN_EVENT 6 /* SIGTERM. */
typedef BOOL(WINAPI *PHANDLER_ROUTINE)(DWORD CtrlType);

/* Add or remove a handler of the signals above, up to 32. On a signal, a new thread calls the
 * handlers, the newest first, until one returns TRUE. Then the signal terminates the process,
 * unless it is SIGINT or SIGQUIT and a handler returned TRUE. A NULL handler switches the ignoring
 * of SIGINT. Other signals that the process ignores, as under nohup, stay ignored. */
BOOL WINAPI SetConsoleCtrlHandler(PHANDLER_ROUTINE HandlerRoutine, BOOL Add);

HOLDFAST_EXPORTS_END

#endif
