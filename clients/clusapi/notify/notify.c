/* The API's calls for notification ports. */
#include "base/text.h"
#include "clients/clusapi/notify/filter.h"
#include "clients/clusapi/notify/port.h"
#include "clients/clusapi/resource_type.h"
#include "clients/clusapi/wide.h"

/* Register `filters` for the whole cluster, in `port` or in a new port. */
static HCHANGE port_create(HCHANGE port, enum port_version version, HCLUSTER cluster,
                           const NOTIFY_FILTER_AND_TYPE *filters, DWORD count, DWORD_PTR key)
{
    bool is_new = port == INVALID_HANDLE_VALUE;
    uint32_t code = ERROR_SUCCESS;

    if (cluster == INVALID_HANDLE_VALUE)
        return is_new ? port_open(version) : handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    if (handle_kind_of(cluster) != HANDLE_CLUSTER ||
        (!is_new && handle_kind_of(port) != HANDLE_PORT))
        return handle_or_error(ERROR_INVALID_HANDLE, NULL);
    if (filters == NULL && count > 0)
        return handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    /* Validate all filters first, so that a bad one leaves an existing port unchanged. */
    for (DWORD i = 0; version == PORT_V2 && i < count; i++)
        if (((uint64_t)filters[i].FilterFlags &
             ~filter_get_valid_flags(version, filters[i].dwObjectType)) != 0)
            return handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    if (is_new)
        port = port_open(version);
    for (DWORD i = 0; code == ERROR_SUCCESS && i < count; i++)
        if (filters[i].FilterFlags != 0)
            code = port_register(port, version, cluster, filters[i].dwObjectType, NULL,
                                 (uint64_t)filters[i].FilterFlags, key);
    if (code != ERROR_SUCCESS && is_new)
        port_close(port, HANDLE_PORT);
    return handle_or_error(code, port);
}

BOOL WINAPI CloseClusterNotifyPort(HCHANGE hChange)
{
    if (port_close(hChange, HANDLE_PORT))
        return TRUE;
    SetLastError(ERROR_INVALID_HANDLE);
    return FALSE;
}

/* The caller's output parameters for a notification. Each pointer may be NULL. */
struct outputs {
    DWORD_PTR *key;
    DWORD *filter;
    NOTIFY_FILTER_AND_TYPE *filter_and_type;
    BYTE *buffer;
    DWORD *buffer_size;
    struct {
        WCHAR *buffer;
        DWORD *length;
    } texts[4]; /* The object's ID, name, parent's ID and type. */
};

/* Fill in all outputs even if one buffer is too small, so that one call returns all sizes. */
static uint32_t copy_notification_to_caller(const struct notification *n, void *data)
{
    const struct outputs *w = data;
    const char *texts[] = {n->id, n->name, n->parent_id, n->type_name};
    uint32_t code = ERROR_SUCCESS;

    if (w->key != NULL)
        *w->key = n->key;
    if (w->filter != NULL)
        *w->filter = (DWORD)n->flag;
    if (w->filter_and_type != NULL)
        *w->filter_and_type = (NOTIFY_FILTER_AND_TYPE){n->type, (LONGLONG)n->flag};
    if (w->buffer_size != NULL)
        code = bytes_copy_out(n->buffer.data, n->buffer.len, w->buffer, *w->buffer_size,
                              w->buffer_size);
    for (size_t i = 0; i < ARRAYSIZE(texts); i++) {
        uint32_t text_code = wide_copy_out(texts[i], w->texts[i].buffer, w->texts[i].length);

        code = code != ERROR_SUCCESS ? code : text_code;
    }
    return code;
}

static bool caller_wants_only_sizes(const struct outputs *w)
{
    bool has_size = w->buffer_size != NULL, has_buffer = w->buffer != NULL;

    for (size_t i = 0; i < ARRAYSIZE(w->texts); i++) {
        has_size |= w->texts[i].length != NULL;
        has_buffer |= w->texts[i].buffer != NULL;
    }
    return has_size && !has_buffer;
}

/* Fill in the sizes, and keep the notification for the call that will bring the buffers. */
static uint32_t report_notification_sizes(const struct notification *n, void *data)
{
    copy_notification_to_caller(n, data);
    return ERROR_MORE_DATA;
}

/* --------------------------------------------------------- version 1 ports */

HCHANGE WINAPI CreateClusterNotifyPort(HCHANGE hChange, HCLUSTER hCluster, DWORD dwFilter,
                                       DWORD_PTR dwNotifyKey)
{
    const NOTIFY_FILTER_AND_TYPE filter = {.FilterFlags = dwFilter};

    return port_create(hChange, PORT_V1, hCluster, &filter, 1, dwNotifyKey);
}

DWORD WINAPI RegisterClusterNotify(HCHANGE hChange, DWORD dwFilterType, HANDLE hObject,
                                   DWORD_PTR dwNotifyKey)
{
    return port_register(hChange, PORT_V1, hObject, 0, NULL, dwFilterType, dwNotifyKey);
}

DWORD WINAPI GetClusterNotify(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey, LPDWORD lpdwFilterType,
                              LPWSTR lpszName, LPDWORD lpcchName, DWORD dwMilliseconds)
{
    struct outputs w = {
        .key = lpdwNotifyKey, .filter = lpdwFilterType, .texts[1] = {lpszName, lpcchName}};

    return port_read(hChange, PORT_V1, dwMilliseconds, copy_notification_to_caller, &w);
}

/* --------------------------------------------------------- version 2 ports */

HCHANGE WINAPI CreateClusterNotifyPortV2(HCHANGE hChange, HCLUSTER hCluster,
                                         NOTIFY_FILTER_AND_TYPE *Filters, DWORD dwFilterCount,
                                         DWORD_PTR dwNotifyKey)
{
    return port_create(hChange, PORT_V2, hCluster, Filters, dwFilterCount, dwNotifyKey);
}

DWORD WINAPI RegisterClusterNotifyV2(HCHANGE hChange, NOTIFY_FILTER_AND_TYPE Filter, HANDLE hObject,
                                     DWORD_PTR dwNotifyKey)
{
    return port_register(hChange, PORT_V2, hObject, Filter.dwObjectType, NULL,
                         (uint64_t)Filter.FilterFlags, dwNotifyKey);
}

DWORD WINAPI RegisterClusterResourceTypeNotifyV2(HCHANGE hChange, HCLUSTER hCluster, LONGLONG Flags,
                                                 LPCWSTR resTypeName, DWORD_PTR dwNotifyKey)
{
    struct object *cluster = handle_get(hCluster, HANDLE_CLUSTER);
    const char *name = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct type t;

    uint32_t code = cluster != NULL ? wide_to_utf8(resTypeName, NAME_BYTES_MAX, &a, &name)
                                    : ERROR_INVALID_HANDLE;
    if (code == ERROR_SUCCESS)
        code = type_look_up(cluster->session, name, &a, &t);
    if (code == ERROR_SUCCESS)
        code = port_register(hChange, PORT_V2, hCluster, CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, t.name,
                             (uint64_t)Flags, dwNotifyKey);
    handled_release(cluster);
    return code;
}

DWORD WINAPI GetClusterNotifyV2(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey,
                                PNOTIFY_FILTER_AND_TYPE pFilterAndType, BYTE *buffer,
                                LPDWORD lpbBufferSize, LPWSTR lpszObjectId, LPDWORD lpcchObjectId,
                                LPWSTR lpszParentId, LPDWORD lpcchParentId, LPWSTR lpszName,
                                LPDWORD lpcchName, LPWSTR lpszType, LPDWORD lpcchType,
                                DWORD dwMilliseconds)
{
    struct outputs w = {.key = lpdwNotifyKey,
                        .filter_and_type = pFilterAndType,
                        .buffer = buffer,
                        .buffer_size = lpbBufferSize,
                        .texts = {{lpszObjectId, lpcchObjectId},
                                  {lpszName, lpcchName},
                                  {lpszParentId, lpcchParentId},
                                  {lpszType, lpcchType}}};

    return port_read(
        hChange, PORT_V2, dwMilliseconds,
        caller_wants_only_sizes(&w) ? report_notification_sizes : copy_notification_to_caller, &w);
}

DWORD WINAPI GetNotifyEventHandle(HCHANGE hChange, LPHANDLE lphTargetEvent)
{
    return lphTargetEvent != NULL ? port_event_new(hChange, lphTargetEvent)
                                  : ERROR_INVALID_PARAMETER;
}

/* ------------------------------------------------ batches; see registry/batch.c */

LONG WINAPI ClusterRegCreateBatchNotifyPort(HKEY hKey, HREGBATCHPORT *phBatchNotifyPort)
{
    if (phBatchNotifyPort == NULL)
        return ERROR_INVALID_PARAMETER;
    if (handle_kind_of(hKey) != HANDLE_KEY)
        return ERROR_INVALID_HANDLE;
    void *port = port_open(PORT_OF_BATCHES);
    uint32_t code = port_register(port, PORT_OF_BATCHES, hKey, CLUSTER_OBJECT_TYPE_REGISTRY, NULL,
                                  PORT_BATCHES, 0);
    if (code == ERROR_SUCCESS)
        *phBatchNotifyPort = port;
    else
        port_close(port, HANDLE_BATCH_PORT);
    return (LONG)code;
}

LONG WINAPI ClusterRegCloseBatchNotifyPort(HREGBATCHPORT hBatchNotifyPort)
{
    return port_close(hBatchNotifyPort, HANDLE_BATCH_PORT) ? ERROR_SUCCESS : ERROR_INVALID_HANDLE;
}
