/* A client outside the cluster's network: reads the state of group `web` over and over, at the
 * cluster that HOLDFAST_SOCKET names, until SIGTERM. Prints how often, and how long at most it
 * took until the next answer. Exit status 1 once a call fails. */
#include <windows.h>

#include <ClusAPI.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>

static volatile sig_atomic_t told_to_end;

static void on_term(int number)
{
    (void)number;
    told_to_end = 1;
}

static long now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(void)
{
    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP group = cluster != NULL ? OpenClusterGroup(cluster, L"web") : NULL;
    long last_ms = now_ms(), longest_ms = 0;
    unsigned calls = 0;

    signal(SIGTERM, on_term);
    while (group != NULL && !told_to_end) {
        if (GetClusterGroupState(group, NULL, NULL) == ClusterGroupStateUnknown)
            break;
        long ms = now_ms() - last_ms;
        longest_ms = ms > longest_ms ? ms : longest_ms;
        last_ms += ms;
        calls++;
        Sleep(20);
    }
    if (!told_to_end) {
        printf("error %u after %u calls\n", (unsigned)GetLastError(), calls);
        return 1;
    }
    printf("%u calls %ld ms\n", calls, longest_ms);
    CloseClusterGroup(group);
    CloseCluster(cluster);
    return 0;
}
