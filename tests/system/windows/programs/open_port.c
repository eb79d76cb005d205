/* Keeps a notification port open until the standard input ends. */
#include <windows.h>

#include <ClusAPI.h>
#include <stdio.h>

int main(void)
{
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, OpenCluster(NULL),
                                           CLUSTER_CHANGE_GROUP_ADDED, 0);

    puts(port != NULL ? "open" : "failed");
    fflush(stdout);
    getchar();
    return !CloseClusterNotifyPort(port);
}
