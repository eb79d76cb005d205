/* Functions of <resapi.h> that fail with ERROR_CALL_NOT_IMPLEMENTED (120), as those of
 * clusapi_left_out.h do. Included by resapi.h. */
#ifndef HOLDFAST_RESAPI_LEFT_OUT_H
#define HOLDFAST_RESAPI_LEFT_OUT_H

typedef PVOID RESID;
typedef HANDLE RESOURCE_HANDLE;
typedef VOID (*PLOG_EVENT_ROUTINE)(RESOURCE_HANDLE, int, LPCWSTR, ...);

/* Left out: resource DLLs run Windows services with them. The type Generic Service runs a unit of
 * systemd. */
DWORD WINAPI ResUtilStartResourceService(LPCWSTR, SC_HANDLE *);
DWORD WINAPI ResUtilVerifyResourceService(LPCWSTR);
DWORD WINAPI ResUtilStopResourceService(LPCWSTR);
DWORD WINAPI ResUtilVerifyService(SC_HANDLE);
DWORD WINAPI ResUtilStopService(SC_HANDLE);
DWORD WINAPI ResUtilSetResourceServiceEnvironment(LPCWSTR, HRESOURCE, PLOG_EVENT_ROUTINE,
                                                  RESOURCE_HANDLE);
DWORD WINAPI ResUtilRemoveResourceServiceEnvironment(LPCWSTR, PLOG_EVENT_ROUTINE, RESOURCE_HANDLE);
DWORD WINAPI ResUtilSetResourceServiceStartParameters(LPCWSTR, SC_HANDLE, SC_HANDLE *,
                                                      PLOG_EVENT_ROUTINE, RESOURCE_HANDLE);
DWORD WINAPI ResUtilSetResourceServiceStartParametersEx(LPCWSTR, SC_HANDLE, SC_HANDLE *, DWORD,
                                                        PLOG_EVENT_ROUTINE, RESOURCE_HANDLE);
DWORD WINAPI ResUtilTerminateServiceProcessFromResDll(DWORD, BOOL, PDWORD, PLOG_EVENT_ROUTINE,
                                                      RESOURCE_HANDLE);
LPVOID WINAPI ResUtilGetEnvironmentWithNetName(HRESOURCE);
DWORD WINAPI ResUtilFreeEnvironment(LPVOID);

/* Left out: there are no drive letters. */
DWORD WINAPI ResUtilFindDependentDiskResourceDriveLetter(HCLUSTER, HRESOURCE, LPWSTR, DWORD *);

#endif
