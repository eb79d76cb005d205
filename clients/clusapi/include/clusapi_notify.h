/* Notification ports: queues that notify a program of changes. Included by ClusAPI.h.
 *
 * A port reports every change that is made after the registration has returned, in the cluster's
 * order. If its node fails, it goes on with another node and catches up. If it cannot catch up, it
 * says so, even if its filter does not ask for that: docs/api/c.md. Closing a handle drops the
 * registrations that were made with it. */
#ifndef HOLDFAST_CLUSAPI_NOTIFY_H
#define HOLDFAST_CLUSAPI_NOTIFY_H

#include "clusapi_filters.h"

typedef struct _NOTIFY_FILTER_AND_TYPE {
    DWORD dwObjectType; /* A value of enum CLUSTER_OBJECT_TYPE. */
    LONGLONG FilterFlags;
} NOTIFY_FILTER_AND_TYPE, *PNOTIFY_FILTER_AND_TYPE;

typedef struct _CLUSTER_MEMBERSHIP_INFO {
    BOOL HasQuorum;
    DWORD UpnodesSize;
    BYTE Upnodes[1]; /* The ids of the nodes that are not down. */
} CLUSTER_MEMBERSHIP_INFO, *PCLUSTER_MEMBERSHIP_INFO;

/* Make a port if hChange is INVALID_HANDLE_VALUE, or add to the port hChange. The filter covers all
 * objects of the cluster. hCluster INVALID_HANDLE_VALUE makes a port without a registration. */
HCHANGE WINAPI CreateClusterNotifyPort(HCHANGE hChange, HCLUSTER hCluster, DWORD dwFilter,
                                       DWORD_PTR dwNotifyKey);

/* Add one object or registry key to a port. If the filter has the object's state, the port reports
 * that state at once. Flags for other kinds of objects give ERROR_INVALID_PARAMETER. */
DWORD WINAPI RegisterClusterNotify(HCHANGE hChange, DWORD dwFilterType, HANDLE hObject,
                                   DWORD_PTR dwNotifyKey);

/* Dequeue the next notification, or return WAIT_TIMEOUT. After ERROR_MORE_DATA, the notification
 * stays queued. A call without a name buffer still dequeues it. */
DWORD WINAPI GetClusterNotify(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey, LPDWORD lpdwFilterType,
                              LPWSTR lpszName, LPDWORD lpcchName, DWORD dwMilliseconds);

/* Close a port. Threads that wait for it return ERROR_INVALID_HANDLE. */
BOOL WINAPI CloseClusterNotifyPort(HCHANGE hChange);

#if CLUSAPI_VERSION >= CLUSAPI_VERSION_WINDOWS8
/* Version 2 notification ports work like version 1, and also report IDs and new values. */
HCHANGE WINAPI CreateClusterNotifyPortV2(HCHANGE hChange, HCLUSTER hCluster,
                                         NOTIFY_FILTER_AND_TYPE *Filters, DWORD dwFilterCount,
                                         DWORD_PTR dwNotifyKey);
DWORD WINAPI RegisterClusterNotifyV2(HCHANGE hChange, NOTIFY_FILTER_AND_TYPE Filter, HANDLE hObject,
                                     DWORD_PTR dwNotifyKey);

/* Unlike Windows: a change of the nodes that have a type is not reported. */
DWORD WINAPI RegisterClusterResourceTypeNotifyV2(HCHANGE hChange, HCLUSTER hCluster, LONGLONG Flags,
                                                 LPCWSTR resTypeName, DWORD_PTR dwNotifyKey);

/* A call with sizes and without any buffer gives ERROR_MORE_DATA, and keeps the notification.
 * Unlike Windows: properties, owners and dependencies in the buffer are read just after the change,
 * and may be newer than it. States are those of the change. */
DWORD WINAPI GetClusterNotifyV2(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey,
                                PNOTIFY_FILTER_AND_TYPE pFilterAndType, BYTE *buffer,
                                LPDWORD lpbBufferSize, LPWSTR lpszObjectId, LPDWORD lpcchObjectId,
                                LPWSTR lpszParentId, LPDWORD lpcchParentId, LPWSTR lpszName,
                                LPDWORD lpcchName, LPWSTR lpszType, LPDWORD lpcchType,
                                DWORD dwMilliseconds);

/* Get an event that is set while the port has notifications. Close it with CloseHandle. */
DWORD WINAPI GetNotifyEventHandle(HCHANGE hChange, LPHANDLE lphTargetEvent);
#endif

#ifdef __cplusplus
/* An overload for programs written for 32-bit Windows, whose notification key is a DWORD. */
extern "C++" template <typename = void>
inline DWORD GetClusterNotify(HCHANGE port, DWORD *key, LPDWORD filter, LPWSTR name, LPDWORD length,
                              DWORD milliseconds)
{
    DWORD_PTR whole = 0;
    DWORD code = GetClusterNotify(port, &whole, filter, name, length, milliseconds);

    if (code == ERROR_SUCCESS && key != nullptr)
        *key = static_cast<DWORD>(whole);
    return code;
}
#endif

#endif
