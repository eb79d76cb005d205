#include "world.h"

#include <stdarg.h>

HCLUSTER cluster;
HNODE n1, n2, n3;
WCHAR text[ROOM];
DWORD length, size;
union answer out;
struct list list;

DWORD *room(DWORD characters)
{
    text[0] = L'\0';
    length = characters;
    return &length;
}

DWORD *space(DWORD bytes)
{
    size = bytes;
    return &size;
}

/* --------------------------------------------------------- property lists */

void list_clear(void)
{
    list = (struct list){.size = sizeof(DWORD)};
}

static void value_add(DWORD syntax, const void *data, size_t bytes)
{
    DWORD *at = list.words + list.size / sizeof(DWORD);

    at[0] = syntax;
    at[1] = (DWORD)bytes;
    memcpy(at + 2, data, bytes);
    list.size += (DWORD)(sizeof(CLUSPROP_VALUE) + ALIGN_CLUSPROP(bytes));
}

void list_add(LPCWSTR name, DWORD syntax, const void *data, size_t bytes)
{
    value_add(CLUSPROP_SYNTAX_NAME, name, (wcslen(name) + 1) * sizeof *name);
    value_add(syntax, data, bytes);
    list.size += sizeof(CLUSPROP_SYNTAX); /* The end mark. */
    list.words[0]++;
}

void list_add_dword(LPCWSTR name, DWORD value)
{
    list_add(name, CLUSPROP_SYNTAX_LIST_VALUE_DWORD, &value, sizeof value);
}

void list_add_text(LPCWSTR name, LPCWSTR value)
{
    list_add(name, CLUSPROP_SYNTAX_LIST_VALUE_SZ, value, (wcslen(value) + 1) * sizeof *value);
}

void list_of_dword(LPCWSTR name, DWORD value)
{
    list_clear();
    list_add_dword(name, value);
}

void list_of_text(LPCWSTR name, LPCWSTR value)
{
    list_clear();
    list_add_text(name, value);
}

/* Find a value's data without ResUtil, so that the layout of the library's lists is judged, too. */
static const DWORD *out_find(LPCWSTR name, DWORD syntax)
{
    const DWORD *at = out.dwords + 1, *end = out.dwords + min(size, OUT_BYTES) / sizeof(DWORD);
    BOOL is_named = FALSE;

    while (at < end) {
        if (at[0] == CLUSPROP_SYNTAX_NAME)
            is_named = wcscmp((LPCWSTR)(at + 2), name) == 0;
        else if (is_named && at[0] == syntax)
            return at + 2;
        at += at[0] == CLUSPROP_SYNTAX_ENDMARK ? 1 : 2 + ALIGN_CLUSPROP(at[1]) / sizeof(DWORD);
    }
    return NULL;
}

LONGLONG out_dword(LPCWSTR name)
{
    const DWORD *value = out_find(name, CLUSPROP_SYNTAX_LIST_VALUE_DWORD);

    return value != NULL ? (LONGLONG)*value : -1;
}

LONGLONG out_large(LPCWSTR name)
{
    const DWORD *value = out_find(name, CLUSPROP_SYNTAX_LIST_VALUE_ULARGE_INTEGER);

    return value != NULL ? (LONGLONG)((ULONGLONG)value[1] << 32 | value[0]) : -1;
}

LONGLONG out_format(LPCWSTR name)
{
    const DWORD *value = out_find(name, CLUSPROP_SYNTAX_LIST_VALUE_WORD);

    return value != NULL ? (LONGLONG)LOWORD(*value) : -1;
}

LPCWSTR out_text(LPCWSTR name)
{
    return (LPCWSTR)out_find(name, CLUSPROP_SYNTAX_LIST_VALUE_SZ);
}

BOOL multi_has(LPCWSTR multi_sz, LPCWSTR name)
{
    while (*multi_sz != L'\0' && wcscmp(multi_sz, name) != 0)
        multi_sz += wcslen(multi_sz) + 1;
    return *multi_sz != L'\0';
}

/* ---------------------------------------------------------- control codes */

DWORD control(const void *object, DWORD code, void *in, DWORD in_size, void *to, DWORD to_size,
              DWORD *ret_size)
{
    void *handle = (void *)object;

    switch (CLUSCTL_GET_CONTROL_OBJECT(code)) {
    case CLUS_OBJECT_RESOURCE:
        return ClusterResourceControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    case CLUS_OBJECT_RESOURCE_TYPE:
        return ClusterResourceTypeControl(cluster, object, NULL, code, in, in_size, to, to_size,
                                          ret_size);
    case CLUS_OBJECT_GROUP:
        return ClusterGroupControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    case CLUS_OBJECT_NODE:
        return ClusterNodeControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    case CLUS_OBJECT_NETWORK:
        return ClusterNetworkControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    case CLUS_OBJECT_NETINTERFACE:
        return ClusterNetInterfaceControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    default:
        return ClusterControl(handle, NULL, code, in, in_size, to, to_size, ret_size);
    }
}

DWORD control_get(const void *object, DWORD code)
{
    memset(&out, 0, sizeof out);
    return control(object, code, NULL, 0, INTO_OUT);
}

DWORD control_put(const void *object, DWORD code)
{
    return control(object, code, LIST, NULL, 0, NULL);
}

LONGLONG dword_of(const void *object, DWORD code, LPCWSTR name)
{
    return control_get(object, code) == ERROR_SUCCESS ? out_dword(name) : -2;
}

LONGLONG large_of(const void *object, DWORD code, LPCWSTR name)
{
    return control_get(object, code) == ERROR_SUCCESS ? out_large(name) : -2;
}

DWORD dword_set(const void *object, DWORD code, LPCWSTR name, DWORD value)
{
    list_of_dword(name, value);
    return control_put(object, code);
}

DWORD text_set(const void *object, DWORD code, LPCWSTR name, LPCWSTR value)
{
    list_of_text(name, value);
    return control_put(object, code);
}

void id_get(const void *object, DWORD code, WCHAR *id)
{
    id[0] = L'\0';
    OK(control(object, code, NULL, 0, id, ROOM * sizeof *id, NULL));
}

/* ----------------------------------------------------------------- scenes */

HGROUP group_on(LPCWSTR name, HNODE node)
{
    HGROUP group = CreateClusterGroup(cluster, name);

    OK(MoveClusterGroup(group, node));
    return group;
}

HRESOURCE dummy_in(HGROUP group, LPCWSTR name)
{
    HRESOURCE dummy = CreateClusterResource(group, name, L"Dummy", 0);

    CHECK(dummy != NULL);
    return dummy;
}

void dummy_set(HRESOURCE dummy, LPCWSTR property, DWORD value)
{
    OK(dword_set(dummy, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, property, value));
}

int group_state(HGROUP group)
{
    return GetClusterGroupState(group, NULL, NULL);
}

int resource_state(HRESOURCE resource)
{
    return GetClusterResourceState(resource, NULL, NULL, NULL, NULL);
}

LPCWSTR owner_of(HGROUP group)
{
    GetClusterGroupState(group, INTO_TEXT);
    return text;
}

BOOL group_is(HGROUP group, CLUSTER_GROUP_STATE state, LPCWSTR node)
{
    return GetClusterGroupState(group, INTO_TEXT) == state && wcscmp(text, node) == 0;
}

void group_start(HGROUP group)
{
    BEGUN(OnlineClusterGroup(group, NULL));
    BECOMES(ClusterGroupOnline, group_state(group));
}

void group_stop(HGROUP group)
{
    BEGUN(OfflineClusterGroupEx(group, CLUSAPI_GROUP_OFFLINE_IGNORE_RESOURCE_STATUS, NULL, 0));
    BECOMES(ClusterGroupOffline, group_state(group));
}

void group_end(HGROUP group, ...)
{
    va_list resources;

    OK(DestroyClusterGroup(group));
    CHECK(CloseClusterGroup(group));
    va_start(resources, group);
    for (HRESOURCE r; (r = va_arg(resources, HRESOURCE)) != NULL;)
        CHECK(CloseClusterResource(r));
    va_end(resources);
}

HKEY key_begin(LPCWSTR name)
{
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS), key = NULL;

    OK(ClusterRegCreateKey(root, name, 0, KEY_ALL_ACCESS, NULL, &key, NULL));
    ClusterRegCloseKey(root);
    return key;
}

void key_end(HKEY key, LPCWSTR name)
{
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    HREGBATCH batch = NULL;

    OK(ClusterRegCloseKey(key));
    ClusterRegCreateBatch(root, &batch);
    ClusterRegBatchAddCommand(batch, CLUSREG_DELETE_KEY, name, 0, NULL, 0);
    OK(ClusterRegCloseBatch(batch, TRUE, NULL));
    ClusterRegCloseKey(root);
}
