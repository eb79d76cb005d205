/* Prints the notifications of a port, one a line, until it is ended:
 *
 *     subscriber 1    groups and nodes that are added and deleted, by a port of the first version
 *     subscriber 2    states, owners and deletions, by a port of the second version
 *     subscriber 3    the values of the key A\B, by a port of the first version
 *     subscriber 4    the writes to that key, by a port for batches
 *     subscriber 5    interfaces' states, and properties of groups and resources, as 1
 *
 * A line has the time of CLOCK_MONOTONIC in ns, a word for the change, the object's name and, for a
 * state, its number. The first line, with the word "ready", comes when the port is registered. */
#include <windows.h>

#include <ClusAPI.h>
#include <stdio.h>
#include <time.h>

static void line_print(const char *word, const WCHAR *name, DWORD number)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    printf("%lld %s %ls %u\n", now.tv_sec * 1000000000LL + now.tv_nsec, word,
           name[0] != L'\0' ? name : L"-", number);
    fflush(stdout);
}

static const char *first_version_word(DWORD filter)
{
    switch (filter) {
    case CLUSTER_CHANGE_GROUP_ADDED:
    case CLUSTER_CHANGE_NODE_ADDED:
        return "added";
    case CLUSTER_CHANGE_GROUP_DELETED:
    case CLUSTER_CHANGE_NODE_DELETED:
        return "deleted";
    case CLUSTER_CHANGE_CLUSTER_RECONNECT:
        return "reconnect";
    case CLUSTER_CHANGE_CLUSTER_STATE:
        return "unavailable";
    default:
        return "changed";
    }
}

static DWORD first_version_follow(HANDLE object, DWORD filters)
{
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0);
    DWORD code = RegisterClusterNotify(port, filters, object, 0);

    if (code == ERROR_SUCCESS)
        line_print("ready", L"", 0);
    while (code == ERROR_SUCCESS) {
        WCHAR name[256] = L"";
        DWORD length = ARRAYSIZE(name), filter = 0;
        DWORD_PTR key;

        code = GetClusterNotify(port, &key, &filter, name, &length, INFINITE);
        for (WCHAR *blank; (blank = wcschr(name, L' ')) != NULL;)
            *blank = L'_';
        line_print(first_version_word(filter), name, 0);
    }
    return code;
}

static DWORD batches_follow(HKEY key)
{
    HREGBATCHPORT port;
    LONG code = ClusterRegCreateBatchNotifyPort(key, &port);

    if (code == ERROR_SUCCESS)
        line_print("ready", L"", 0);
    while (code == ERROR_SUCCESS || code == ERROR_RETRY) {
        HREGBATCHNOTIFICATION batch;
        CLUSTER_BATCH_COMMAND command;

        code = ClusterRegGetBatchNotification(port, &batch);
        if (code != ERROR_SUCCESS) {
            line_print("lost", L"", 0);
            continue;
        }
        while (ClusterRegBatchReadCommand(batch, &command) == ERROR_SUCCESS)
            line_print(command.Command == CLUSREG_DELETE_KEY ? "deleted" : "changed",
                       command.wzName, 0);
        ClusterRegBatchCloseNotification(batch);
    }
    return (DWORD)code;
}

static const char *second_version_word(NOTIFY_FILTER_AND_TYPE what)
{
    if (what.dwObjectType == CLUSTER_OBJECT_TYPE_RESOURCE)
        return "resource-state";
    if (what.dwObjectType == CLUSTER_OBJECT_TYPE_GROUP)
        return what.FilterFlags == CLUSTER_CHANGE_GROUP_STATE_V2        ? "group-state"
               : what.FilterFlags == CLUSTER_CHANGE_GROUP_OWNER_NODE_V2 ? "owner"
                                                                        : "deleted";
    return what.FilterFlags == CLUSTER_CHANGE_CLUSTER_RECONNECT_V2 ? "reconnect" : "lost";
}

static DWORD second_version_follow(HCLUSTER cluster)
{
    /* The filter does not ask for lost notifications: they are told anyway. */
    NOTIFY_FILTER_AND_TYPE filters[] = {
        {CLUSTER_OBJECT_TYPE_CLUSTER, CLUSTER_CHANGE_CLUSTER_RECONNECT_V2},
        {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_STATE_V2 |
                                        CLUSTER_CHANGE_GROUP_DELETED_V2 |
                                        CLUSTER_CHANGE_GROUP_OWNER_NODE_V2},
        {CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_CHANGE_RESOURCE_STATE_V2}};
    HCHANGE port =
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, filters, ARRAYSIZE(filters), 0);
    DWORD code = port != NULL ? ERROR_SUCCESS : GetLastError();

    if (code == ERROR_SUCCESS)
        line_print("ready", L"", 0);
    while (code == ERROR_SUCCESS) {
        NOTIFY_FILTER_AND_TYPE what = {0};
        WCHAR name[256] = L"";
        DWORD buffer[64] = {0}, size = sizeof buffer, length = ARRAYSIZE(name);
        DWORD_PTR key;

        code = GetClusterNotifyV2(port, &key, &what, (BYTE *)buffer, &size, NULL, NULL, NULL, NULL,
                                  name, &length, NULL, NULL, INFINITE);
        line_print(second_version_word(what), name, buffer[0]);
    }
    return code;
}

static DWORD follow(HCLUSTER cluster, int way)
{
    HKEY key = NULL;

    if (way == 3 || way == 4)
        ClusterRegOpenKey(GetClusterKey(cluster, KEY_READ), L"A\\B", KEY_READ, &key);
    switch (way) {
    case 2:
        return second_version_follow(cluster);
    case 3:
        return first_version_follow(key, CLUSTER_CHANGE_REGISTRY_VALUE);
    case 4:
        return batches_follow(key);
    case 5:
        return first_version_follow(cluster, CLUSTER_CHANGE_NETINTERFACE_STATE |
                                                 CLUSTER_CHANGE_GROUP_PROPERTY |
                                                 CLUSTER_CHANGE_RESOURCE_PROPERTY);
    default:
        return first_version_follow(
            cluster, CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED |
                         CLUSTER_CHANGE_NODE_ADDED | CLUSTER_CHANGE_NODE_DELETED |
                         CLUSTER_CHANGE_CLUSTER_RECONNECT | CLUSTER_CHANGE_CLUSTER_STATE);
    }
}

int main(int argc, char **argv)
{
    HCLUSTER cluster = OpenClusterEx(NULL, GENERIC_READ, NULL);
    DWORD code = cluster != NULL ? follow(cluster, argc > 1 ? atoi(argv[1]) : 1) : GetLastError();

    fprintf(stderr, "subscriber: error %u\n", code);
    return 1;
}
