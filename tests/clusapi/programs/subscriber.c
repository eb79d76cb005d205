/* Prints the notifications of a port, one a line, until it is ended:
 *
 *     subscriber 1    groups that are added and deleted, by a port of the first version
 *     subscriber 2    states, owners and deletions, by a port of the second version
 *
 * A line has the time of CLOCK_MONOTONIC in ns, a word for the change, the object's name and, for a
 * state, its number. The first line, with the word "ready", comes when the port is registered. */
#include <windows.h>

#include <ClusAPI.h>

static void line_print(const char *word, const WCHAR *name, DWORD number)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    printf("%lld %s %ls %u\n", now.tv_sec * 1000000000LL + now.tv_nsec, word,
           name[0] != L'\0' ? name : L"-", number);
    fflush(stdout);
}

static DWORD first_version_follow(HCLUSTER cluster)
{
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED |
                                    CLUSTER_CHANGE_CLUSTER_RECONNECT | CLUSTER_CHANGE_CLUSTER_STATE,
                                0);
    DWORD code = port != NULL ? ERROR_SUCCESS : GetLastError();

    for (const char *word = "ready"; code == ERROR_SUCCESS; word = NULL) {
        WCHAR name[256] = L"";
        DWORD length = ARRAYSIZE(name), filter = 0;
        DWORD_PTR key;

        if (word == NULL)
            code = GetClusterNotify(port, &key, &filter, name, &length, INFINITE);
        line_print(word != NULL                                 ? word
                   : filter == CLUSTER_CHANGE_GROUP_ADDED       ? "added"
                   : filter == CLUSTER_CHANGE_GROUP_DELETED     ? "deleted"
                   : filter == CLUSTER_CHANGE_CLUSTER_RECONNECT ? "reconnect"
                                                                : "unavailable",
                   name, 0);
    }
    return code;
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

int main(int argc, char **argv)
{
    HCLUSTER cluster = OpenClusterEx(NULL, GENERIC_READ, NULL);
    DWORD code = cluster == NULL                         ? GetLastError()
                 : argc > 1 && strcmp(argv[1], "2") == 0 ? second_version_follow(cluster)
                                                         : first_version_follow(cluster);

    fprintf(stderr, "subscriber: error %u\n", code);
    return 1;
}
