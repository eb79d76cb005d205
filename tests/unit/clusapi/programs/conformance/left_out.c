/* The functions that exist only so that programs link. */
#include "world.h"

static void of_clusapi(void)
{
    FAILS(120, CreateCluster(NULL, NULL, NULL));
    FAILS(120, AddClusterNode(cluster, L"n4", NULL, NULL));
    GIVES(120, DestroyCluster(cluster, NULL, NULL, FALSE));
    GIVES(120, SetClusterName(cluster, L"x"));
    GIVES(120, SetClusterNetworkPriorityOrder(cluster, 0, NULL));
    GIVES(120, ClusterUpgradeFunctionalLevel(cluster, FALSE, NULL, NULL));
    GIVES(120, BackupClusterDatabase(cluster, L"x"));
    GIVES(120, RestoreClusterDatabase(L"x", FALSE, NULL));
    GIVES(120, SetClusterServiceAccountPassword(L"x", L"x", 0, NULL, &size));
    GIVES(120, ClusterRegGetKeySecurity(NULL, 0, NULL, &size));
    GIVES(120, ClusterRegSetKeySecurity(NULL, 0, NULL));
    GIVES(120, ClusterResourceControlAsUser(NULL, NULL, 0, NULL, 0, INTO_OUT));
    GIVES(120, ClusterResourceTypeControlAsUser(cluster, L"Dummy", NULL, 0, NULL, 0, INTO_OUT));
    GIVES(120, AddResourceToClusterSharedVolumes(NULL));
    GIVES(120, RemoveResourceFromClusterSharedVolumes(NULL));
    GIVES(120, IsFileOnClusterSharedVolume(L"x", &(BOOL){FALSE}));
    FAILS(120, ClusterIsPathOnSharedVolume(L"x"));
    FAILS(120, ClusterGetVolumePathName(L"x", text, ROOM));
    FAILS(120, ClusterGetVolumeNameForVolumeMountPoint(L"x", text, ROOM));
    GIVES(120, ClusterPrepareSharedVolumeForBackup(L"x", INTO_TEXT, out.text, space(ROOM)));
    GIVES(120, ClusterClearBackupStateForSharedVolume(L"x"));
    GIVES(120, ClusterAddGroupToGroupSet(NULL, NULL));
    GIVES(120, ClusterRemoveGroupFromGroupSet(NULL));
}

void left_out_checks(void)
{
    of_clusapi();
    GIVES(120, ResUtilStartResourceService(L"x", NULL));
    GIVES(120, ResUtilVerifyResourceService(L"x"));
    GIVES(120, ResUtilStopResourceService(L"x"));
    GIVES(120, ResUtilVerifyService(NULL));
    GIVES(120, ResUtilStopService(NULL));
    GIVES(120, ResUtilSetResourceServiceEnvironment(L"x", NULL, NULL, NULL));
    GIVES(120, ResUtilRemoveResourceServiceEnvironment(L"x", NULL, NULL));
    GIVES(120, ResUtilSetResourceServiceStartParameters(L"x", NULL, NULL, NULL, NULL));
    GIVES(120, ResUtilSetResourceServiceStartParametersEx(L"x", NULL, NULL, 0, NULL, NULL));
    GIVES(120, ResUtilTerminateServiceProcessFromResDll(0, FALSE, NULL, NULL, NULL));
    FAILS(120, ResUtilGetEnvironmentWithNetName(NULL));
    GIVES(120, ResUtilFreeEnvironment(NULL));
    GIVES(120, ResUtilFindDependentDiskResourceDriveLetter(cluster, NULL, INTO_TEXT));
}
