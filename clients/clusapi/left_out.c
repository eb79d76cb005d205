/* The unimplemented functions of clusapi_left_out.h and resapi_left_out.h. A call may pass more
 * arguments than the callee reads, so each is an alias of one of two stubs without parameters. This
 * file therefore must not see their declarations. */
#include "base/error.h"

#include <windows.h>

static DWORD return_not_implemented(void)
{
    return ERROR_CALL_NOT_IMPLEMENTED;
}

/* A stub for unimplemented functions that return a handle or BOOL: its 0 means NULL or FALSE. */
static DWORD_PTR set_not_implemented_error(void)
{
    SetLastError(ERROR_CALL_NOT_IMPLEMENTED);
    return 0;
}

#define BY_CODE(name) DWORD name(void) __attribute__((alias("return_not_implemented")))
#define BY_LAST_ERROR(name) DWORD_PTR name(void) __attribute__((alias("set_not_implemented_error")))

#pragma GCC visibility push(default)

BY_LAST_ERROR(CreateCluster);
BY_LAST_ERROR(AddClusterNode);
BY_CODE(DestroyCluster);
BY_CODE(SetClusterName);
BY_CODE(SetClusterNetworkPriorityOrder);
BY_CODE(ClusterUpgradeFunctionalLevel);
BY_CODE(BackupClusterDatabase);
BY_CODE(RestoreClusterDatabase);
BY_CODE(SetClusterServiceAccountPassword);
BY_CODE(ClusterRegGetKeySecurity);
BY_CODE(ClusterRegSetKeySecurity);
BY_CODE(ClusterResourceControlAsUser);
BY_CODE(ClusterResourceTypeControlAsUser);
BY_CODE(AddResourceToClusterSharedVolumes);
BY_CODE(RemoveResourceFromClusterSharedVolumes);
BY_CODE(IsFileOnClusterSharedVolume);
BY_LAST_ERROR(ClusterIsPathOnSharedVolume);
BY_LAST_ERROR(ClusterGetVolumePathName);
BY_LAST_ERROR(ClusterGetVolumeNameForVolumeMountPoint);
BY_CODE(ClusterPrepareSharedVolumeForBackup);
BY_CODE(ClusterClearBackupStateForSharedVolume);
BY_CODE(ClusterAddGroupToGroupSet);
BY_CODE(ClusterRemoveGroupFromGroupSet);

BY_CODE(ResUtilStartResourceService);
BY_CODE(ResUtilVerifyResourceService);
BY_CODE(ResUtilStopResourceService);
BY_CODE(ResUtilVerifyService);
BY_CODE(ResUtilStopService);
BY_CODE(ResUtilSetResourceServiceEnvironment);
BY_CODE(ResUtilRemoveResourceServiceEnvironment);
BY_CODE(ResUtilSetResourceServiceStartParameters);
BY_CODE(ResUtilSetResourceServiceStartParametersEx);
BY_CODE(ResUtilTerminateServiceProcessFromResDll);
BY_LAST_ERROR(ResUtilGetEnvironmentWithNetName);
BY_CODE(ResUtilFreeEnvironment);
BY_CODE(ResUtilFindDependentDiskResourceDriveLetter);

#pragma GCC visibility pop
