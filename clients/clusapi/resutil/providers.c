/* Looks for a resource that another one depends on. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/properties.h"
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

/* Find the nearest dependency of the resource `self` that matches `q`. All are in its group. */
static uint32_t find_dependency(const struct object *self, const struct criteria *q, bool recurses,
                                struct arena *a, const struct value **ret)
{
    const struct value *resource = NULL, *group = NULL;
    uint32_t code = object_fetch(self, a, &resource), seen = 0;

    if (code == ERROR_SUCCESS)
        code =
            object_look_up(self->session, HANDLE_GROUP, value_text(resource, "group"), a, &group);
    const struct value *all = value_get(group, "resources");
    const struct value **queue = arena_alloc(a, (array_length(all) + 1) * sizeof(void *));
    bool *is_queued = arena_alloc(a, array_length(all) + 1), found = false;

    queue[seen++] = resource;
    for (uint32_t next = 0; code == ERROR_SUCCESS && next < seen && (recurses || next == 0);
         next++) {
        const struct value *names = value_get(queue[next], "providers");

        for (uint32_t i = 0; code == ERROR_SUCCESS && i < array_length(names); i++) {
            *ret = tree_find_named(all, reply_string_at(names, i));
            if (*ret == NULL || is_queued[*ret - all->items])
                continue;
            is_queued[*ret - all->items] = true;
            queue[seen++] = *ret;
            code = match_resource_criteria(self->session, q, *ret, a, &found);
            if (found)
                return ERROR_SUCCESS;
        }
    }
    return code != ERROR_SUCCESS ? code : ERROR_RESOURCE_NOT_PRESENT;
}

static HRESOURCE open_dependency(HANDLE handle, const struct criteria *q, bool recurses,
                                 DWORD access)
{
    struct object *self = handle_get(handle, HANDLE_RESOURCE);
    const struct value *provider = NULL;
    HRESOURCE opened = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code =
        self != NULL ? find_dependency(self, q, recurses, &a, &provider) : ERROR_INVALID_HANDLE;

    if (code == ERROR_SUCCESS) {
        HCLUSTER cluster = GetClusterFromResource(handle);

        opened = OpenClusterResourceEx(cluster, wide_from_utf8(value_text(provider, "name"), &a),
                                       access, NULL);
        CloseCluster(cluster);
    }
    handled_release(self);
    return handle_or_error(code, opened);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyEx(HANDLE self, LPCWSTR type, DWORD access)
{
    return open_dependency(self, &(struct criteria){.type = type}, false, access);
}

HRESOURCE WINAPI ResUtilGetResourceDependency(HANDLE self, LPCWSTR type)
{
    return ResUtilGetResourceDependencyEx(self, type, MAXIMUM_ALLOWED);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByNameEx(HCLUSTER, HANDLE self, LPCWSTR type,
                                                      BOOL recurses, DWORD access)
{
    return open_dependency(self, &(struct criteria){.type = type}, recurses, access);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByName(HCLUSTER cluster, HANDLE self, LPCWSTR type,
                                                    BOOL recurses)
{
    return ResUtilGetResourceDependencyByNameEx(cluster, self, type, recurses, MAXIMUM_ALLOWED);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByClassEx(HCLUSTER, HANDLE self,
                                                       PCLUS_RESOURCE_CLASS_INFO class,
                                                       BOOL recurses, DWORD access)
{
    return open_dependency(self, &(struct criteria){.class = class}, recurses, access);
}

HRESOURCE WINAPI ResUtilGetResourceDependencyByClass(HCLUSTER cluster, HANDLE self,
                                                     PCLUS_RESOURCE_CLASS_INFO class, BOOL recurses)
{
    return ResUtilGetResourceDependencyByClassEx(cluster, self, class, recurses, MAXIMUM_ALLOWED);
}

HRESOURCE WINAPI ResUtilGetResourceNameDependencyEx(LPCWSTR name, LPCWSTR type, DWORD access)
{
    HCLUSTER cluster = OpenClusterEx(NULL, GENERIC_READ, NULL);
    HRESOURCE self =
        cluster != NULL ? OpenClusterResourceEx(cluster, name, GENERIC_READ, NULL) : NULL;
    HRESOURCE provider = self != NULL ? ResUtilGetResourceDependencyEx(self, type, access) : NULL;

    if (self != NULL)
        CloseClusterResource(self);
    if (cluster != NULL)
        CloseCluster(cluster);
    return provider;
}

HRESOURCE WINAPI ResUtilGetResourceNameDependency(LPCWSTR name, LPCWSTR type)
{
    return ResUtilGetResourceNameDependencyEx(name, type, MAXIMUM_ALLOWED);
}

/* -------------------------------------------------- properties of providers */

struct text_output {
    const char *property;
    WCHAR *buffer;
    DWORD *length;
    const char *fallback; /* The property to take if the first is empty; may be NULL. */
};

/* Copy private properties of the resource's nearest dependency of the type `type`. */
static uint32_t copy_dependency_properties(HRESOURCE handle, LPCWSTR type,
                                           const struct text_output *texts, size_t count)
{
    struct object *self = handle_get(handle, HANDLE_RESOURCE);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct subject of = {.kind = HANDLE_RESOURCE, .arena = &a};
    struct proplist_builder list;

    if (self == NULL)
        return ERROR_INVALID_HANDLE;
    of.session = self->session;
    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = find_dependency(self, &(struct criteria){.type = type}, true, &a, &of.answer);
    if (code == ERROR_SUCCESS)
        code = properties_get(&of, PROPERTIES_PRIVATE, &list);
    struct proplist properties = wide_list_of(&list);
    for (size_t i = 0; (code == ERROR_SUCCESS || code == ERROR_MORE_DATA) && i < count; i++) {
        const char *text = "";

        (void)proplist_find_sz(&properties, texts[i].property, &a, &text);
        if (text[0] == '\0' && texts[i].fallback != NULL)
            (void)proplist_find_sz(&properties, texts[i].fallback, &a, &text);
        uint32_t text_code = wide_copy_out(text, texts[i].buffer, texts[i].length);
        code = text_code != ERROR_SUCCESS ? text_code : code;
    }
    proplist_builder_release(&list);
    handled_release(self);
    return code;
}

DWORD WINAPI ResUtilGetResourceDependentIPAddressProps(HRESOURCE hResource, LPWSTR pszAddress,
                                                       DWORD *pcchAddress, LPWSTR pszSubnetMask,
                                                       DWORD *pcchSubnetMask, LPWSTR pszNetwork,
                                                       DWORD *pcchNetwork)
{
    const struct text_output texts[] = {{"Address", pszAddress, pcchAddress, NULL},
                                        {"SubnetMask", pszSubnetMask, pcchSubnetMask, NULL},
                                        {"Network", pszNetwork, pcchNetwork, NULL}};

    return copy_dependency_properties(hResource, CLUS_RESTYPE_NAME_IPADDR, texts, ARRAYSIZE(texts));
}

BOOL WINAPI GetClusterResourceNetworkName(HRESOURCE hResource, LPWSTR lpBuffer, LPDWORD nSize)
{
    uint32_t code =
        copy_dependency_properties(hResource, CLUS_RESTYPE_NAME_NETNAME,
                                   &(struct text_output){"Name", lpBuffer, nSize, "DnsName"}, 1);

    if (code != ERROR_SUCCESS)
        SetLastError(code == ERROR_RESOURCE_NOT_PRESENT ? ERROR_DEPENDENCY_NOT_FOUND : code);
    return code == ERROR_SUCCESS;
}
