/* The cluster's registry: a small tree of keys and values that all nodes share. Included by
 * ClusAPI.h.
 *
 * A change is in force on all nodes when its call returns. The keys of objects show their
 * properties as values; docs/api/c.md has the tree. Texts are made of WCHARs. A key that was opened
 * without write access refuses changes with ERROR_ACCESS_DENIED. */
#ifndef HOLDFAST_CLUSAPI_REGISTRY_H
#define HOLDFAST_CLUSAPI_REGISTRY_H

typedef struct _CLUSTER_BATCH_COMMAND {
    CLUSTER_REG_COMMAND Command;
    DWORD dwOptions; /* The registry value's type, such as REG_SZ. */
    LPCWSTR wzName;
    BYTE CONST *lpData;
    DWORD cbData;
} CLUSTER_BATCH_COMMAND;

typedef struct _CLUSTER_READ_BATCH_COMMAND {
    CLUSTER_REG_COMMAND Command; /* CLUSREG_READ_VALUE or CLUSREG_READ_ERROR. */
    DWORD dwOptions;             /* The registry value's type, or the read's error code. */
    LPCWSTR wzSubkeyName;
    LPCWSTR wzValueName;
    BYTE CONST *lpData;
    DWORD cbData;
} CLUSTER_READ_BATCH_COMMAND;

#define CLUSREG_DATABASE_SYNC_WRITE_TO_ALL_NODES 1
#define CLUSREG_DATABASE_ISOLATE_READ 2

/* Open the root, or the key of an object. Close it with ClusterRegCloseKey. */
HKEY WINAPI GetClusterKey(HCLUSTER hCluster, REGSAM samDesired);
HKEY WINAPI GetClusterGroupKey(HGROUP hGroup, REGSAM samDesired);
HKEY WINAPI GetClusterResourceKey(HRESOURCE hResource, REGSAM samDesired);
HKEY WINAPI GetClusterNodeKey(HNODE hNode, REGSAM samDesired);
HKEY WINAPI GetClusterNetworkKey(HNETWORK hNetwork, REGSAM samDesired);
HKEY WINAPI GetClusterNetInterfaceKey(HNETINTERFACE hNetInterface, REGSAM samDesired);
HKEY WINAPI GetClusterResourceTypeKey(HCLUSTER hCluster, LPCWSTR lpszTypeName, REGSAM samDesired);

/* Unlike Windows: lpSecurityAttributes is ignored. Cluster permissions apply to every key. */
LONG WINAPI ClusterRegCreateKey(HKEY hKey, LPCWSTR lpszSubKey, DWORD dwOptions, REGSAM samDesired,
                                LPSECURITY_ATTRIBUTES lpSecurityAttributes, PHKEY phkResult,
                                LPDWORD lpdwDisposition);

LONG WINAPI ClusterRegOpenKey(HKEY hKey, LPCWSTR lpszSubKey, REGSAM samDesired, PHKEY phkResult);
LONG WINAPI ClusterRegCloseKey(HKEY hKey);
/* Delete a key with its values. ERROR_ACCESS_DENIED if it has subkeys. */
LONG WINAPI ClusterRegDeleteKey(HKEY hKey, LPCWSTR lpszSubKey);
LONG WINAPI ClusterRegEnumKey(HKEY hKey, DWORD dwIndex, LPWSTR lpszName, LPDWORD lpcchName,
                              PFILETIME lpftLastWriteTime);
LONG WINAPI ClusterRegQueryInfoKey(HKEY hKey, LPDWORD lpcSubKeys, LPDWORD lpcchMaxSubKeyLen,
                                   LPDWORD lpcValues, LPDWORD lpcchMaxValueNameLen,
                                   LPDWORD lpcbMaxValueLen, LPDWORD lpcbSecurityDescriptor,
                                   PFILETIME lpftLastWriteTime);

/* Unlike Windows: a value that is a property of an object is checked as that property, and cannot
 * be deleted. */
DWORD WINAPI ClusterRegSetValue(HKEY hKey, LPCWSTR lpszValueName, DWORD dwType, CONST BYTE *lpData,
                                DWORD cbData);
DWORD WINAPI ClusterRegDeleteValue(HKEY hKey, LPCWSTR lpszValueName);

LONG WINAPI ClusterRegQueryValue(HKEY hKey, LPCWSTR lpszValueName, LPDWORD lpdwValueType,
                                 LPBYTE lpData, LPDWORD lpcbData);
DWORD WINAPI ClusterRegEnumValue(HKEY hKey, DWORD dwIndex, LPWSTR lpszValueName,
                                 LPDWORD lpcchValueName, LPDWORD lpdwType, LPBYTE lpData,
                                 LPDWORD lpcbData);
/* Wait until the connected node has applied all changes. Every read does that anyway. */
LONG WINAPI ClusterRegSyncDatabase(HCLUSTER hCluster, DWORD flags);

/* A batch is applied whole or not at all. Names of keys are relative to hKey. Values belong to the
 * key of the last CLUSREG_CREATE_KEY, or to hKey. */
LONG WINAPI ClusterRegCreateBatch(HKEY hKey, HREGBATCH *pHREGBATCH);
LONG WINAPI ClusterRegBatchAddCommand(HREGBATCH hRegBatch, CLUSTER_REG_COMMAND dwCommand,
                                      LPCWSTR wzName, DWORD dwOptions, VOID CONST *lpData,
                                      DWORD cbData);

/* Apply or drop a batch. *failedCommandNumber counts from 0; it is -1 if no command is at fault.
 * Unlike Windows: a command on an object's property fails with 50. */
LONG WINAPI ClusterRegCloseBatch(HREGBATCH hRegBatch, BOOL bCommit, INT *failedCommandNumber);
LONG WINAPI ClusterRegCloseBatchEx(HREGBATCH hRegBatch, DWORD flags, INT *failedCommandNumber);

/* A read batch reads several values at one instant. What a reply's commands point to is valid until
 * the reply is closed. */
LONG WINAPI ClusterRegCreateReadBatch(HKEY hKey, HREGREADBATCH *phRegReadBatch);
LONG WINAPI ClusterRegReadBatchAddCommand(HREGREADBATCH hRegReadBatch, LPCWSTR wzSubkeyName,
                                          LPCWSTR wzValueName);
LONG WINAPI ClusterRegCloseReadBatch(HREGREADBATCH hRegReadBatch,
                                     HREGREADBATCHREPLY *phRegReadBatchReply);
LONG WINAPI ClusterRegCloseReadBatchEx(HREGREADBATCH hRegReadBatch, DWORD flags,
                                       HREGREADBATCHREPLY *phRegReadBatchReply);
LONG WINAPI ClusterRegReadBatchReplyNextCommand(HREGREADBATCHREPLY hRegReadBatchReply,
                                                CLUSTER_READ_BATCH_COMMAND *pBatchCommand);
LONG WINAPI ClusterRegCloseReadBatchReply(HREGREADBATCHREPLY hRegReadBatchReply);

/* A batch port reports what was written at or below a key, as the commands of a batch. */
LONG WINAPI ClusterRegCreateBatchNotifyPort(HKEY hKey, HREGBATCHPORT *phBatchNotifyPort);
LONG WINAPI ClusterRegCloseBatchNotifyPort(HREGBATCHPORT hBatchNotifyPort);
LONG WINAPI ClusterRegBatchReadCommand(HREGBATCHNOTIFICATION hBatchNotification,
                                       CLUSTER_BATCH_COMMAND *pBatchCommand);
LONG WINAPI ClusterRegBatchCloseNotification(HREGBATCHNOTIFICATION hBatchNotification);

/* Wait for the next batch. Unlike Windows: former values (CLUSREG_VALUE_DELETED) are not reported.
 * 1237 means that batches were missed; the port stays usable. */
LONG WINAPI ClusterRegGetBatchNotification(HREGBATCHPORT hBatchNotify,
                                           HREGBATCHNOTIFICATION *phBatchNotification);

#endif
