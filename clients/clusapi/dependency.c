/* The API's calls for dependencies between resources. */
#include "clients/clusapi/object.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

/* Size cap for a dependency expression; the cluster itself enforces a lower limit. */
enum { EXPRESSION_BYTES_MAX = 1 << 20 };

static DWORD add_or_remove_dependency(const char *method, HRESOURCE resource, HRESOURCE provider)
{
    struct change change = {.call.method = method, .provider = provider};

    return provider != NULL ? object_change(resource, HANDLE_RESOURCE, &change)
                            : (DWORD)ERROR_INVALID_HANDLE;
}

DWORD WINAPI AddClusterResourceDependency(HRESOURCE hResource, HRESOURCE hDependsOn)
{
    return add_or_remove_dependency("resource.depend", hResource, hDependsOn);
}

DWORD WINAPI RemoveClusterResourceDependency(HRESOURCE hResource, HRESOURCE hDependsOn)
{
    return add_or_remove_dependency("resource.undepend", hResource, hDependsOn);
}

BOOL WINAPI CanResourceBeDependent(HRESOURCE hResource, HRESOURCE hResourceDependent)
{
    struct object *resource = handle_get(hResource, HANDLE_RESOURCE), *provider = NULL;
    uint32_t code = ERROR_INVALID_HANDLE;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (resource != NULL && hResourceDependent != NULL)
        code = object_get_argument(resource, hResourceDependent, HANDLE_RESOURCE, &provider);
    if (code == ERROR_SUCCESS)
        code = object_dry_run(resource, &(struct call){.method = "resource.depend",
                                                       .on = object_reference(provider, &a)});
    if (code != ERROR_SUCCESS)
        SetLastError(code);
    handled_release(provider);
    handled_release(resource);
    return code == ERROR_SUCCESS;
}

DWORD WINAPI SetClusterResourceDependencyExpression(HRESOURCE hResource,
                                                    LPCWSTR lpszDependencyExpression)
{
    const char *expression = "";
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct call_params more = {0};
    struct change change = {.call = {.method = "resource.dependencies", .more = &more}};
    uint32_t code = ERROR_INVALID_PARAMETER;

    if (lpszDependencyExpression == NULL ||
        wide_to_utf8(lpszDependencyExpression, EXPRESSION_BYTES_MAX, &a, &expression) == 0) {
        sink_str(params_add(&more, "expression"), expression);
        code = object_change(hResource, HANDLE_RESOURCE, &change);
    }
    params_release(&more);
    return code;
}

DWORD WINAPI GetClusterResourceDependencyExpression(HRESOURCE hResource,
                                                    LPWSTR lpszDependencyExpression,
                                                    LPDWORD lpcchDependencyExpression)
{
    const struct value *resource = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = lpcchDependencyExpression != NULL
                        ? object_read(hResource, HANDLE_RESOURCE, &a, &resource)
                        : ERROR_INVALID_PARAMETER;

    if (code == ERROR_SUCCESS)
        code = wide_copy_out(value_text(resource, "expression"), lpszDependencyExpression,
                             lpcchDependencyExpression);
    return code;
}
