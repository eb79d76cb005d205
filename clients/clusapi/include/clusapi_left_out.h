/* Functions of Windows that have no counterpart here. They exist so that programs which mention
 * them compile and link, and they fail with ERROR_CALL_NOT_IMPLEMENTED (120). Included by
 * ClusAPI.h. */
#ifndef HOLDFAST_CLUSAPI_LEFT_OUT_H
#define HOLDFAST_CLUSAPI_LEFT_OUT_H

typedef struct CLUSTER_SET_PASSWORD_STATUS {
    DWORD NodeId;
    BOOLEAN SetAttempted;
    DWORD ReturnStatus;
} CLUSTER_SET_PASSWORD_STATUS, *PCLUSTER_SET_PASSWORD_STATUS;

typedef struct _CLUSTER_IP_ENTRY {
    PCWSTR lpszIpAddress;
    DWORD dwPrefixLength;
} CLUSTER_IP_ENTRY, *PCLUSTER_IP_ENTRY;

typedef struct _CREATE_CLUSTER_CONFIG {
    DWORD dwVersion;
    PCWSTR lpszClusterName;
    DWORD cNodes;
    PCWSTR *ppszNodeNames;
    DWORD cIpEntries;
    PCLUSTER_IP_ENTRY pIpEntries;
    BOOLEAN fEmptyCluster;
} CREATE_CLUSTER_CONFIG, *PCREATE_CLUSTER_CONFIG;

/* Setup callbacks are never called, so no constants are defined for the phases. */
typedef int CLUSTER_SETUP_PHASE, CLUSTER_SETUP_PHASE_TYPE, CLUSTER_SETUP_PHASE_SEVERITY,
    CLUSTER_UPGRADE_PHASE;
typedef BOOL(WINAPI *PCLUSTER_SETUP_PROGRESS_CALLBACK)(PVOID, CLUSTER_SETUP_PHASE,
                                                       CLUSTER_SETUP_PHASE_TYPE,
                                                       CLUSTER_SETUP_PHASE_SEVERITY, DWORD, PCWSTR,
                                                       DWORD);
typedef BOOL(WINAPI *PCLUSTER_UPGRADE_PROGRESS_CALLBACK)(PVOID, CLUSTER_UPGRADE_PHASE);

/* Left out: a node is set up on its own machine, by `holdfast cluster create` or `node join`. */
HCLUSTER WINAPI CreateCluster(PCREATE_CLUSTER_CONFIG, PCLUSTER_SETUP_PROGRESS_CALLBACK, PVOID);
HNODE WINAPI AddClusterNode(HCLUSTER, PCWSTR, PCLUSTER_SETUP_PROGRESS_CALLBACK, PVOID);
DWORD WINAPI DestroyCluster(HCLUSTER, PCLUSTER_SETUP_PROGRESS_CALLBACK, PVOID, BOOL);

/* Left out: the cluster's name and each node's address are in the nodes' configuration files. */
DWORD WINAPI SetClusterName(HCLUSTER, LPCWSTR);
DWORD WINAPI SetClusterNetworkPriorityOrder(HCLUSTER, DWORD, HNETWORK[]);

/* Left out: upgrades end with `holdfast cluster update-level`. */
DWORD WINAPI ClusterUpgradeFunctionalLevel(HCLUSTER, BOOL, PCLUSTER_UPGRADE_PROGRESS_CALLBACK,
                                           PVOID);

/* Left out: Windows has dropped them, too. */
DWORD WINAPI BackupClusterDatabase(HCLUSTER, LPCWSTR);
DWORD WINAPI RestoreClusterDatabase(LPCWSTR, BOOL, LPCWSTR);

/* Left out: there are no Windows accounts; see ClusterSetAccountAccess. */
DWORD WINAPI SetClusterServiceAccountPassword(LPCWSTR, LPCWSTR, DWORD, PCLUSTER_SET_PASSWORD_STATUS,
                                              LPDWORD);
LONG WINAPI ClusterRegGetKeySecurity(HKEY, SECURITY_INFORMATION, PSECURITY_DESCRIPTOR, LPDWORD);
LONG WINAPI ClusterRegSetKeySecurity(HKEY, SECURITY_INFORMATION, PSECURITY_DESCRIPTOR);
DWORD WINAPI ClusterResourceControlAsUser(HRESOURCE, HNODE, DWORD, LPVOID, DWORD, LPVOID, DWORD,
                                          LPDWORD);
DWORD WINAPI ClusterResourceTypeControlAsUser(HCLUSTER, LPCWSTR, HNODE, DWORD, LPVOID, DWORD,
                                              LPVOID, DWORD, LPDWORD);

/* Left out: there are no shared volumes. */
DWORD WINAPI AddResourceToClusterSharedVolumes(HRESOURCE);
DWORD WINAPI RemoveResourceFromClusterSharedVolumes(HRESOURCE);
DWORD WINAPI IsFileOnClusterSharedVolume(LPCWSTR, PBOOL);
BOOL WINAPI ClusterIsPathOnSharedVolume(LPCWSTR);
BOOL WINAPI ClusterGetVolumePathName(LPCWSTR, LPWSTR, DWORD);
BOOL WINAPI ClusterGetVolumeNameForVolumeMountPoint(LPCWSTR, LPWSTR, DWORD);
DWORD WINAPI ClusterPrepareSharedVolumeForBackup(LPCWSTR, LPWSTR, LPDWORD, LPWSTR, LPDWORD);
DWORD WINAPI ClusterClearBackupStateForSharedVolume(LPCWSTR);

/* Left out: a set's members are its copies. Order other groups with AddClusterGroupDependency. */
DWORD WINAPI ClusterAddGroupToGroupSet(HGROUPSET, HGROUP);
DWORD WINAPI ClusterRemoveGroupFromGroupSet(HGROUP);

#endif
