/* The calling conventions, basic types, constants and macros of Windows. Part of windows.h. */
#ifndef HOLDFAST_WINDOWS_TYPES_H
#define HOLDFAST_WINDOWS_TYPES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* ------------------------------------------------- calling conventions etc. */

#define WINAPI
#define APIENTRY
#define CALLBACK
#define PASCAL
#ifndef __stdcall
#define __stdcall
#endif
#define _stdcall
#ifndef __cdecl
#define __cdecl
#endif
#define _cdecl
#ifndef __fastcall
#define __fastcall
#endif
#define STDAPICALLTYPE
#define WINAPIV
#define NTAPI
#define STDMETHODCALLTYPE
#define FAR
#define IN
#define OUT
#define OPTIONAL
#define CONST const
#define VOID void
#define UNALIGNED
#define FORCEINLINE static inline
#ifndef __forceinline
#define __forceinline inline
#endif
#ifndef __declspec
#define __declspec(attribute)
#endif
#define DECLSPEC_IMPORT
#ifndef __pragma
#define __pragma(text)
#endif
#define DECLSPEC_NORETURN __attribute__((noreturn))
#ifdef __cplusplus
#define EXTERN_C extern "C"
#else
#define EXTERN_C extern
#endif

/* -------------------------------------------------------------------- types */

/* These are macros, because programs write `unsigned __int64`. */
#ifndef __int64
#define __int8 char
#define __int16 short
#define __int32 int
#define __int64 long long
#endif

typedef char CHAR, *PCHAR, *LPSTR, *PSTR;
typedef const char *LPCSTR, *PCSTR;
typedef unsigned char UCHAR, *PUCHAR, BYTE, *PBYTE, *LPBYTE, BOOLEAN, *PBOOLEAN;
typedef wchar_t WCHAR, TCHAR, *PWCHAR, *LPWSTR, *PWSTR, *LPTSTR, *PTSTR;
typedef const wchar_t *LPCWSTR, *PCWSTR, *LPCTSTR, *PCTSTR;
typedef short SHORT, *PSHORT;
typedef unsigned short USHORT, *PUSHORT, WORD, *PWORD, *LPWORD;
typedef int INT, *PINT, *LPINT, BOOL, *PBOOL, *LPBOOL, LONG, *PLONG, *LPLONG, HRESULT;
typedef unsigned int UINT, *PUINT, ULONG, *PULONG, DWORD, *PDWORD, *LPDWORD;
typedef int32_t INT32, LONG32;
typedef uint32_t UINT32, ULONG32, DWORD32;
typedef long long LONGLONG, *PLONGLONG, INT64, LONG64;
typedef unsigned long long ULONGLONG, *PULONGLONG, UINT64, ULONG64, DWORD64, DWORDLONG;
typedef intptr_t INT_PTR, LONG_PTR;
typedef uintptr_t UINT_PTR, ULONG_PTR, DWORD_PTR, *PDWORD_PTR;
typedef size_t SIZE_T, *PSIZE_T;
typedef ptrdiff_t SSIZE_T;
typedef void *PVOID, *LPVOID, *HANDLE, **PHANDLE, **LPHANDLE, *HLOCAL, *HMODULE, *HINSTANCE;
typedef const void *LPCVOID, *PCVOID;
typedef DWORD REGSAM, ACCESS_MASK, SECURITY_INFORMATION, LCID;
typedef WORD LANGID;
typedef PVOID PSECURITY_DESCRIPTOR;
typedef struct HKEY__ *HKEY, **PHKEY;
typedef struct SC_HANDLE__ *SC_HANDLE, **LPSC_HANDLE;
typedef void *PSID, *HGLOBAL;
typedef signed char INT8;
typedef unsigned char UINT8;
typedef short INT16;
typedef unsigned short UINT16;
typedef float FLOAT;
typedef int errno_t;
typedef size_t rsize_t;
typedef LONG LSTATUS, NTSTATUS;
typedef const BYTE *LPCBYTE;
typedef CHAR *LPCH, *PCH;
typedef const CHAR *LPCCH, *PCCH;
typedef WCHAR *LPWCH, *PWCH, *PTCHAR, *PZZWSTR;
typedef const WCHAR *LPCWCH, *PCWCH, *PCZZWSTR;
typedef INT32 *PINT32, *PLONG32;
typedef UINT32 *PUINT32, *PULONG32, *PDWORD32;
typedef LONGLONG *PINT64, *PLONG64;
typedef ULONGLONG *PUINT64, *PULONG64, *PDWORD64, *PDWORDLONG;
typedef INT_PTR *PINT_PTR, *PLONG_PTR;
typedef UINT_PTR *PUINT_PTR, *PULONG_PTR;
typedef SECURITY_INFORMATION *PSECURITY_INFORMATION;
typedef DWORD(WINAPI *LPTHREAD_START_ROUTINE)(LPVOID lpThreadParameter);
typedef LPTHREAD_START_ROUTINE PTHREAD_START_ROUTINE;

typedef union _LARGE_INTEGER {
    __extension__ struct {
        DWORD LowPart;
        LONG HighPart;
    };
    struct {
        DWORD LowPart;
        LONG HighPart;
    } u;
    LONGLONG QuadPart;
} LARGE_INTEGER, *PLARGE_INTEGER;

typedef union _ULARGE_INTEGER {
    __extension__ struct {
        DWORD LowPart;
        DWORD HighPart;
    };
    struct {
        DWORD LowPart;
        DWORD HighPart;
    } u;
    ULONGLONG QuadPart;
} ULARGE_INTEGER, *PULARGE_INTEGER;

typedef struct _FILETIME {
    DWORD dwLowDateTime; /* 100 ns since 1601-01-01 UTC. */
    DWORD dwHighDateTime;
} FILETIME, *PFILETIME, *LPFILETIME;

typedef struct _SYSTEMTIME {
    WORD wYear, wMonth, wDayOfWeek, wDay, wHour, wMinute, wSecond, wMilliseconds;
} SYSTEMTIME, *PSYSTEMTIME, *LPSYSTEMTIME;

typedef struct _GUID {
    DWORD Data1;
    WORD Data2;
    WORD Data3;
    BYTE Data4[8];
} GUID, *LPGUID;
typedef const GUID *LPCGUID;

typedef struct _SECURITY_ATTRIBUTES {
    DWORD nLength;
    LPVOID lpSecurityDescriptor;
    BOOL bInheritHandle;
} SECURITY_ATTRIBUTES, *PSECURITY_ATTRIBUTES, *LPSECURITY_ATTRIBUTES;

typedef WORD SECURITY_DESCRIPTOR_CONTROL;
typedef struct _SECURITY_DESCRIPTOR_RELATIVE {
    BYTE Revision;
    BYTE Sbz1;
    SECURITY_DESCRIPTOR_CONTROL Control;
    DWORD Owner; /* Byte offsets from the start of this structure; 0: the part is absent. */
    DWORD Group;
    DWORD Sacl;
    DWORD Dacl;
} SECURITY_DESCRIPTOR_RELATIVE, *PISECURITY_DESCRIPTOR_RELATIVE;

/* ---------------------------------------------------------------- constants */

#ifndef TRUE
#define TRUE 1
#endif
#ifndef FALSE
#define FALSE 0
#endif
#define INFINITE 0xFFFFFFFFU
#define MAX_PATH 260
#define MAXDWORD 0xFFFFFFFFU
#define INVALID_HANDLE_VALUE ((HANDLE)(LONG_PTR) - 1)
#define MAXBYTE 0xFF
#define MAXWORD 0xFFFF
#define ANYSIZE_ARRAY 1
#define UNICODE_NULL ((WCHAR)0)

#define GENERIC_READ 0x80000000U
#define GENERIC_WRITE 0x40000000U
#define GENERIC_EXECUTE 0x20000000U
#define GENERIC_ALL 0x10000000U
#define MAXIMUM_ALLOWED 0x02000000U
/* DELETE is left out: many programs and libraries have an enumerator of that name. */
#define READ_CONTROL 0x00020000U
#define WRITE_DAC 0x00040000U
#define WRITE_OWNER 0x00080000U
#define STANDARD_RIGHTS_REQUIRED 0x000F0000U
#define STANDARD_RIGHTS_ALL 0x001F0000U

/* ------------------------------------------------------------------- macros */

#define __TEXT(literal) L##literal
#define TEXT(literal) __TEXT(literal)
#ifndef FIELD_OFFSET
#define FIELD_OFFSET(type, field) ((LONG)offsetof(type, field))
#endif
#ifndef CONTAINING_RECORD
#define CONTAINING_RECORD(address, type, field) \
    ((type *)(void *)((char *)(address) - offsetof(type, field)))
#endif
#define RTL_FIELD_SIZE(type, field) (sizeof(((type *)0)->field))
#define RTL_NUMBER_OF(array) (sizeof(array) / sizeof((array)[0]))
#define IsEqualGUID(a, b) (memcmp(HOLDFAST_GUID_ADDRESS(a), HOLDFAST_GUID_ADDRESS(b), 16) == 0)
#ifdef __cplusplus
#define HOLDFAST_GUID_ADDRESS(guid) (&(guid))
#else
#define HOLDFAST_GUID_ADDRESS(guid) (guid)
#endif
#define UNREFERENCED_PARAMETER(parameter) ((void)(parameter))
#define LOWORD(value) ((WORD)((DWORD_PTR)(value) & 0xFFFF))
#define HIWORD(value) ((WORD)(((DWORD_PTR)(value) >> 16) & 0xFFFF))
#define LOBYTE(value) ((BYTE)((DWORD_PTR)(value) & 0xFF))
#define HIBYTE(value) ((BYTE)(((DWORD_PTR)(value) >> 8) & 0xFF))
#define MAKELONG(low, high) ((LONG)(((WORD)(low)) | ((DWORD)((WORD)(high))) << 16))
#define MAKEWORD(low, high) ((WORD)(((BYTE)(low)) | ((WORD)((BYTE)(high))) << 8))
#ifndef ARRAYSIZE
#define ARRAYSIZE(array) (sizeof(array) / sizeof((array)[0]))
#endif
#ifndef _countof
#define _countof(array) (sizeof(array) / sizeof((array)[0]))
#endif
#if !defined(NOMINMAX) && !defined(__cplusplus)
#ifndef min
#define min(a, b) ((a) < (b) ? (a) : (b))
#endif
#ifndef max
#define max(a, b) ((a) > (b) ? (a) : (b))
#endif
#endif
#define ZeroMemory(to, size) memset((to), 0, (size))
#define FillMemory(to, size, byte) memset((to), (byte), (size))
#define CopyMemory(to, from, size) memcpy((to), (from), (size))
#define MoveMemory(to, from, size) memmove((to), (from), (size))
#define RtlZeroMemory ZeroMemory
#define RtlCopyMemory CopyMemory
#define RtlMoveMemory MoveMemory
#define RtlFillMemory FillMemory

/* These two macros enclose the declarations of the library's exported functions. */
/* clang-format off */
#ifdef __cplusplus
#define HOLDFAST_EXPORTS_BEGIN _Pragma("GCC visibility push(default)") extern "C" {
#define HOLDFAST_EXPORTS_END } _Pragma("GCC visibility pop")
#else
#define HOLDFAST_EXPORTS_BEGIN _Pragma("GCC visibility push(default)")
#define HOLDFAST_EXPORTS_END _Pragma("GCC visibility pop")
#endif
/* clang-format on */

#endif
