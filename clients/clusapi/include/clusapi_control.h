/* Control functions: they read and change the properties of objects, and carry a program's own
 * codes to a resource's handler. Included by ClusAPI.h.
 *
 * The bits of a control code:
 *
 *     31-24 kind of object   23 global   22 modifies   21 user's own   20 internal
 *     19-2 function          1-0 access */
#ifndef HOLDFAST_CLUSAPI_CONTROL_H
#define HOLDFAST_CLUSAPI_CONTROL_H

#include "clusapi_control_codes.h"

#define CLUS_ACCESS_ANY 0
#define CLUS_ACCESS_READ 0x01
#define CLUS_ACCESS_WRITE 0x02
#define CLUS_NO_MODIFY 0
#define CLUS_MODIFY 0x01
#define CLUS_NOT_GLOBAL 0
#define CLUS_GLOBAL 0x01

#define CLUSCTL_ACCESS_SHIFT 0
#define CLUSCTL_FUNCTION_SHIFT 2
#define CLCTL_INTERNAL_SHIFT 20
#define CLCTL_USER_SHIFT 21
#define CLCTL_MODIFY_SHIFT 22
#define CLCTL_GLOBAL_SHIFT 23
#define CLUSCTL_OBJECT_SHIFT 24

#define CLCTL_INTERNAL_MASK (1 << CLCTL_INTERNAL_SHIFT)
#define CLCTL_USER_MASK (1 << CLCTL_USER_SHIFT)
#define CLCTL_MODIFY_MASK (1 << CLCTL_MODIFY_SHIFT)
#define CLCTL_GLOBAL_MASK (1 << CLCTL_GLOBAL_SHIFT)
#define CLUSCTL_CONTROL_CODE_MASK 0x3FFFFF
#define CLUSCTL_OBJECT_MASK 0xFF
#define CLUSCTL_ACCESS_MODE_MASK 0x03
#define CLCTL_CLUSTER_BASE 0
#define CLCTL_USER_BASE CLCTL_USER_MASK

typedef enum CLUSTER_CONTROL_OBJECT {
    CLUS_OBJECT_INVALID = 0,
    CLUS_OBJECT_RESOURCE = 1,
    CLUS_OBJECT_RESOURCE_TYPE = 2,
    CLUS_OBJECT_GROUP = 3,
    CLUS_OBJECT_NODE = 4,
    CLUS_OBJECT_NETWORK = 5,
    CLUS_OBJECT_NETINTERFACE = 6,
    CLUS_OBJECT_CLUSTER = 7,
    CLUS_OBJECT_GROUPSET = 8,
    CLUS_OBJECT_USER = 128,
} CLUSTER_CONTROL_OBJECT;

#define CLCTL_EXTERNAL_CODE(function, access, modify) \
    ((access) | (function) << CLUSCTL_FUNCTION_SHIFT | (modify) << CLCTL_MODIFY_SHIFT)
#define CLCTL_INTERNAL_CODE(function, access, modify) \
    (CLCTL_EXTERNAL_CODE(function, access, modify) | CLCTL_INTERNAL_MASK)
#define CLUSCTL_OBJECT_CODE(object, code) ((int)((DWORD)(object) << CLUSCTL_OBJECT_SHIFT) | (code))
#define CLUSCTL_RESOURCE_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_RESOURCE, code)
#define CLUSCTL_RESOURCE_TYPE_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_RESOURCE_TYPE, code)
#define CLUSCTL_GROUP_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_GROUP, code)
#define CLUSCTL_NODE_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_NODE, code)
#define CLUSCTL_NETWORK_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_NETWORK, code)
#define CLUSCTL_NETINTERFACE_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_NETINTERFACE, code)
#define CLUSCTL_CLUSTER_CODE(code) CLUSCTL_OBJECT_CODE(CLUS_OBJECT_CLUSTER, code)
#define CLUSCTL_USER_CODE(function, object) \
    CLUSCTL_OBJECT_CODE(object, CLCTL_USER_MASK | (function) << CLUSCTL_FUNCTION_SHIFT)

#define CLUSCTL_GET_CONTROL_FUNCTION(code) ((code) & CLUSCTL_CONTROL_CODE_MASK)
#define CLUSCTL_GET_ACCESS_MODE(code) ((code) & CLUSCTL_ACCESS_MODE_MASK)
#define CLUSCTL_GET_CONTROL_OBJECT(code) (((code) >> CLUSCTL_OBJECT_SHIFT) & CLUSCTL_OBJECT_MASK)
#define CLUSCTL_GET_USER(code) (((code) >> CLCTL_USER_SHIFT) & 1)

/* ------------------------------------------------- output of control codes */

typedef enum CLUS_CHARACTERISTICS {
    CLUS_CHAR_UNKNOWN = 0,
    CLUS_CHAR_QUORUM = 0x1,
    CLUS_CHAR_DELETE_REQUIRES_ALL_NODES = 0x2,
    CLUS_CHAR_LOCAL_QUORUM = 0x4,
    CLUS_CHAR_LOCAL_QUORUM_DEBUG = 0x8,
    CLUS_CHAR_REQUIRES_STATE_CHANGE_REASON = 0x10,
    CLUS_CHAR_BROADCAST_DELETE = 0x20,
    CLUS_CHAR_SINGLE_CLUSTER_INSTANCE = 0x40,
    CLUS_CHAR_SINGLE_GROUP_INSTANCE = 0x80,
} CLUS_CHARACTERISTICS;

typedef enum CLUS_FLAGS { CLUS_FLAG_CORE = 1 } CLUS_FLAGS;

typedef enum CLUS_RESSUBCLASS { CLUS_RESSUBCLASS_SHARED = (int)0x80000000 } CLUS_RESSUBCLASS;

typedef struct GROUP_FAILURE_INFO {
    DWORD dwFailoverAttemptsRemaining;
    DWORD dwFailoverPeriodRemaining; /* Seconds left of the group's FailoverPeriod. */
} GROUP_FAILURE_INFO, *PGROUP_FAILURE_INFO;

typedef struct RESOURCE_FAILURE_INFO {
    DWORD dwRestartAttemptsRemaining;
    DWORD dwRestartPeriodRemaining; /* Seconds left of the resource's RestartPeriod. */
} RESOURCE_FAILURE_INFO, *PRESOURCE_FAILURE_INFO;

typedef struct _CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT {
    ULONGLONG GetTickCount64; /* Client's uptime at the last move; 0 if it has rebooted since. */
    SYSTEMTIME GetSystemTime;
    DWORD NodeId;
} CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT, *PCLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT;

typedef struct CLUS_MAINTENANCE_MODE_INFO {
    BOOL InMaintenance;
} CLUS_MAINTENANCE_MODE_INFO, *PCLUS_MAINTENANCE_MODE_INFO;

/* ----------------------------------------------------------------- functions
 * All sizes count bytes. *lpBytesReturned is the size of the answer, also with ERROR_MORE_DATA. If
 * lpOutBuffer is NULL, a call that succeeds only gives that size. A list of properties is set whole
 * or not at all. Any node serves any code, so hHostNode only has to be a node of the cluster. */

DWORD WINAPI ClusterControl(HCLUSTER hCluster, HNODE hHostNode, DWORD dwControlCode,
                            LPVOID lpInBuffer, DWORD nInBufferSize, LPVOID lpOutBuffer,
                            DWORD nOutBufferSize, LPDWORD lpBytesReturned);
DWORD WINAPI ClusterGroupControl(HGROUP hGroup, HNODE hHostNode, DWORD dwControlCode,
                                 LPVOID lpInBuffer, DWORD nInBufferSize, LPVOID lpOutBuffer,
                                 DWORD nOutBufferSize, LPDWORD lpBytesReturned);
DWORD WINAPI ClusterNodeControl(HNODE hNode, HNODE hHostNode, DWORD dwControlCode,
                                LPVOID lpInBuffer, DWORD nInBufferSize, LPVOID lpOutBuffer,
                                DWORD nOutBufferSize, LPDWORD lpBytesReturned);
DWORD WINAPI ClusterNetworkControl(HNETWORK hNetwork, HNODE hHostNode, DWORD dwControlCode,
                                   LPVOID lpInBuffer, DWORD nInBufferSize, LPVOID lpOutBuffer,
                                   DWORD nOutBufferSize, LPDWORD lpBytesReturned);
DWORD WINAPI ClusterNetInterfaceControl(HNETINTERFACE hNetInterface, HNODE hHostNode,
                                        DWORD dwControlCode, LPVOID lpInBuffer, DWORD nInBufferSize,
                                        LPVOID lpOutBuffer, DWORD nOutBufferSize,
                                        LPDWORD lpBytesReturned);

/* Unlike Windows: a user-defined code needs full access, and goes only to the resource's owner;
 * another hHostNode fails with 5015. An unknown private property fails with 87. */
DWORD WINAPI ClusterResourceControl(HRESOURCE hResource, HNODE hHostNode, DWORD dwControlCode,
                                    LPVOID lpInBuffer, DWORD cbInBufferSize, LPVOID lpOutBuffer,
                                    DWORD cbOutBufferSize, LPDWORD lpBytesReturned);

/* Unlike Windows: a user-defined code fails with 1. Only types created by CreateClusterResourceType
 * have writable common properties. */
DWORD WINAPI ClusterResourceTypeControl(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                        HNODE hHostNode, DWORD dwControlCode, LPVOID lpInBuffer,
                                        DWORD nInBufferSize, LPVOID lpOutBuffer,
                                        DWORD nOutBufferSize, LPDWORD lpBytesReturned);

#endif
