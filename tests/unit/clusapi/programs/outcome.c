/* Takes a group online or offline, and prints the outcome and its code: outcome VERB GROUP */
#include <windows.h>

#include <clusapi.h>
#include <stdio.h>

int wmain(int argc, wchar_t **argv)
{
    static const char *const words[] = {[HoldfastResultDone] = "done",
                                        [HoldfastResultFailed] = "failed",
                                        [HoldfastResultCancelled] = "cancelled",
                                        [HoldfastResultAborted] = "aborted"};
    HOLDFAST_OUTCOME outcome;

    if (argc != 3)
        return 2;
    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP group = OpenClusterGroup(cluster, argv[2]);
    DWORD code = wcscmp(argv[1], L"online") == 0 ? OnlineClusterGroup(group, NULL)
                                                 : OfflineClusterGroupEx(group, 0, NULL, 0);
    DWORD waited =
        HoldfastWaitForOperation(cluster, HoldfastGetLastOperation(), INFINITE, &outcome);

    CloseClusterGroup(group);
    CloseCluster(cluster);
    if (waited != ERROR_SUCCESS || (code != ERROR_IO_PENDING && code != outcome.Code)) {
        fprintf(stderr, "the call gave %u, and the wait %u\n", (unsigned)code, (unsigned)waited);
        return 1;
    }
    printf("%s %u\n", words[outcome.Result], (unsigned)outcome.Code);
    return 0;
}
