/* Reads attributes of resources, and walks resources and groups. */
#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/listing.h"
#include "clients/clusapi/resource_type.h"
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

uint32_t match_resource_criteria(struct session *s, const struct criteria *q,
                                 const struct value *resource, struct arena *a, bool *ret)
{
    const char *asked = NULL, *own = "";
    struct type t;

    *ret = q->class != NULL && q->class->rc == get_resource_class(value_text(resource, "type"));
    if (q->type == NULL)
        return ERROR_SUCCESS;
    uint32_t code = wide_to_utf8(q->type, NAME_BYTES_MAX, a, &asked);
    if (code == ERROR_SUCCESS)
        code = get_type_name(s, resource, a, &own);
    *ret = code == ERROR_SUCCESS &&
           (name_equal(asked, own) ||
            (type_look_up(s, asked, a, &t) == ERROR_SUCCESS && name_equal(t.name, own)));
    return code;
}

static BOOL resource_matches(HRESOURCE handle, const struct criteria *q)
{
    struct object *o = handle_get(handle, HANDLE_RESOURCE);
    const struct value *resource = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool is = false;
    uint32_t code = o != NULL ? object_fetch(o, &a, &resource) : ERROR_INVALID_HANDLE;

    if (code == ERROR_SUCCESS)
        code = match_resource_criteria(o->session, q, resource, &a, &is);
    if (code != ERROR_SUCCESS)
        SetLastError(code);
    handled_release(o);
    return is;
}

BOOL WINAPI ResUtilResourceTypesEqual(LPCWSTR lpszResourceTypeName, HRESOURCE hResource)
{
    return resource_matches(hResource, &(struct criteria){.type = lpszResourceTypeName});
}

BOOL WINAPI ResUtilIsResourceClassEqual(PCLUS_RESOURCE_CLASS_INFO prci, HRESOURCE hResource)
{
    return resource_matches(hResource, &(struct criteria){.class = prci});
}

BOOL WINAPI ResUtilResourcesEqual(HRESOURCE hSelf, HRESOURCE hResource)
{
    struct object *self = handle_get(hSelf, HANDLE_RESOURCE), *other = NULL;

    if (self != NULL)
        (void)object_get_argument(self, hResource, HANDLE_RESOURCE, &other);
    bool equal = other != NULL && other->id == self->id;
    handled_release(other);
    handled_release(self);
    return equal;
}

DWORD WINAPI ResUtilGetResourceName(HRESOURCE hResource, PWSTR pszResourceName,
                                    DWORD *pcchResourceNameInOut)
{
    const struct value *resource = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = pcchResourceNameInOut != NULL
                        ? object_read(hResource, HANDLE_RESOURCE, &a, &resource)
                        : ERROR_INVALID_PARAMETER;

    if (code == ERROR_SUCCESS) {
        code = wide_copy_out(value_text(resource, "name"), pszResourceName, pcchResourceNameInOut);
        *pcchResourceNameInOut += 1;
    }
    return code;
}

DWORD WINAPI ResUtilGetCoreClusterResources(HCLUSTER hCluster, HRESOURCE *name, HRESOURCE *address,
                                            HRESOURCE *quorum)
{
    HRESOURCE *all[] = {name, address, quorum};

    for (size_t i = 0; i < ARRAYSIZE(all); i++)
        if (all[i] != NULL)
            *all[i] = NULL;
    return handle_kind_of(hCluster) == HANDLE_CLUSTER ? ERROR_SUCCESS : ERROR_INVALID_HANDLE;
}

DWORD WINAPI ResUtilGetCoreClusterResourcesEx(HCLUSTER hCluster, HRESOURCE *name, HRESOURCE *quorum,
                                              DWORD)
{
    return ResUtilGetCoreClusterResources(hCluster, name, NULL, quorum);
}

/* ------------------------------------------------- iterating over objects */

struct walk {
    HCLUSTER cluster;
    enum handle_kind kind;
    void *self;
    DWORD access;
    /* Exactly one of the three callbacks is set. */
    LPRESOURCE_CALLBACK resource;
    LPRESOURCE_CALLBACK_EX resource_ex;
    LPGROUP_CALLBACK_EX group;
    void *parameter;
};

static uint32_t visit_object(const struct walk *w, const struct value *listed, struct arena *a)
{
    void *handle = object_open(w->cluster, w->kind, wide_from_utf8(value_text(listed, "name"), a),
                               w->access, NULL);

    if (handle == NULL) /* An object that was deleted meanwhile is left out. */
        return object_is_missing(w->kind, GetLastError()) ? ERROR_SUCCESS : GetLastError();
    uint32_t code = w->resource != NULL ? w->resource(w->self, handle, w->parameter)
                    : w->resource_ex != NULL
                        ? w->resource_ex(w->cluster, w->self, handle, w->parameter)
                        : w->group(w->cluster, w->self, handle, w->parameter);
    object_close(handle, w->kind);
    return code;
}

static uint32_t list_objects_to_visit(struct session *s, enum handle_kind kind, LPCWSTR type,
                                      struct arena *a, const struct value **ret)
{
    const char *name = NULL;
    struct type t;

    if (type == NULL)
        return list_objects(s, kind, LISTING_NAMES, a, ret);
    uint32_t code = wide_to_utf8(type, NAME_BYTES_MAX, a, &name);
    if (code == ERROR_SUCCESS)
        code = type_look_up(s, name, a, &t);
    if (code == ERROR_SUCCESS)
        code = list_resources_of_type(s, &t, a, ret);
    return code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND ? ERROR_SUCCESS : code;
}

static DWORD walk_objects(const struct walk *w, LPCWSTR type)
{
    struct object *cluster = handle_get(w->cluster, HANDLE_CLUSTER);
    struct object *self = handle_get(w->self, w->kind);
    const struct value *all = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = ERROR_INVALID_PARAMETER;

    if (w->resource != NULL || w->resource_ex != NULL || w->group != NULL)
        code = cluster != NULL ? list_objects_to_visit(cluster->session, w->kind, type, &a, &all)
                               : ERROR_INVALID_HANDLE;
    for (uint32_t i = 0; code == ERROR_SUCCESS && i < array_length(all); i++)
        if (self == NULL || value_number(&all->items[i], "id") != self->id)
            code = visit_object(w, &all->items[i], &a);
    handled_release(self);
    handled_release(cluster);
    return code == ERROR_NO_MORE_ITEMS ? ERROR_SUCCESS : code;
}

DWORD WINAPI ResUtilEnumResources(HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                  LPRESOURCE_CALLBACK pResCallBack, PVOID pParameter)
{
    HCLUSTER cluster =
        hSelf != NULL ? GetClusterFromResource(hSelf) : OpenClusterEx(NULL, MAXIMUM_ALLOWED, NULL);

    if (cluster == NULL)
        return GetLastError();
    DWORD code = walk_objects(&(struct walk){cluster, HANDLE_RESOURCE, hSelf, MAXIMUM_ALLOWED,
                                             .resource = pResCallBack, .parameter = pParameter},
                              lpszResTypeName);
    CloseCluster(cluster);
    return code;
}

DWORD WINAPI ResUtilEnumResourcesEx2(HCLUSTER hCluster, HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                     LPRESOURCE_CALLBACK_EX pResCallBack, PVOID pParameter,
                                     DWORD dwDesiredAccess)
{
    return walk_objects(&(struct walk){hCluster, HANDLE_RESOURCE, hSelf, dwDesiredAccess,
                                       .resource_ex = pResCallBack, .parameter = pParameter},
                        lpszResTypeName);
}

DWORD WINAPI ResUtilEnumResourcesEx(HCLUSTER hCluster, HRESOURCE hSelf, LPCWSTR lpszResTypeName,
                                    LPRESOURCE_CALLBACK_EX pResCallBack, PVOID pParameter)
{
    return ResUtilEnumResourcesEx2(hCluster, hSelf, lpszResTypeName, pResCallBack, pParameter,
                                   MAXIMUM_ALLOWED);
}

DWORD WINAPI ResUtilEnumGroups(HCLUSTER hCluster, HGROUP hSelf, LPGROUP_CALLBACK_EX pResCallBack,
                               PVOID pParameter)
{
    return walk_objects(&(struct walk){hCluster, HANDLE_GROUP, hSelf, MAXIMUM_ALLOWED,
                                       .group = pResCallBack, .parameter = pParameter},
                        NULL);
}
