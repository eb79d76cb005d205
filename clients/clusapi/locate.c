#include "clients/clusapi/locate.h"

#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/place.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

enum { WHERE_BYTES_MAX = 4000 };

/* Convert a name to UTF-8, without the backslashes that may precede a host; NULL becomes "". */
static uint32_t name_to_utf8(LPCWSTR name, struct arena *a, const char **ret)
{
    *ret = "";
    return name == NULL ? ERROR_SUCCESS
                        : wide_to_utf8(name + wcsspn(name, L"\\"), WHERE_BYTES_MAX, a, ret);
}

static bool is_bare_name(const char *where)
{
    return where[0] != '\0' && strpbrk(where, ":/,") == NULL;
}

static bool is_this_machine(const char *where, struct arena *a)
{
    return is_same_host(where, place_host_name(a)) || name_equal(where, "localhost") ||
           strcmp(where, ".") == 0;
}

/* Return whether `name` is the name of the session's cluster or of one of its nodes. *ret_node gets
 * that node, or NULL. */
static bool name_matches_cluster_or_node(struct session *s, const char *name, struct arena *a,
                                         const struct value **ret_node)
{
    static const struct call call = {.method = "cluster.status", .stale = true};
    const struct value *status = NULL;

    *ret_node = NULL;
    if (session_call(s, &call, a, &status) != ERROR_SUCCESS)
        return false;
    const struct value *nodes = value_get(status, "nodes");
    *ret_node = tree_find_named(nodes, name);
    for (uint32_t i = 0; *ret_node == NULL && i < array_length(nodes); i++)
        if (is_same_host(name, value_text(&nodes->items[i], "name")))
            *ret_node = &nodes->items[i];
    return *ret_node != NULL || is_same_host(name, value_text(status, "name"));
}

/* Look for `name` in the clusters that the user reaches without DNS: this machine's cluster, and
 * the cluster of a saved login with this name. */
static bool open_local_or_saved_cluster(const char *name, struct arena *a, struct session **ret,
                                        const struct value **ret_node)
{
    const char *places[] = {"", arena_printf(a, LOGIN_PREFIX "%s", name)};

    for (size_t i = 0; i < ARRAYSIZE(places); i++) {
        struct session *s = NULL;

        if (place_open_session(places[i], a, &s) == ERROR_SUCCESS &&
            name_matches_cluster_or_node(s, name, a, ret_node)) {
            *ret = s;
            return true;
        }
        session_release(s);
    }
    return false;
}

uint32_t locate_cluster(LPCWSTR name, struct session **ret)
{
    const struct value *node;
    const char *where;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = name_to_utf8(name, &a, &where);

    /* Try the name as a host first: another cluster may have a node with the same name as a node of
     * the local cluster. */
    if (code == ERROR_SUCCESS)
        code = place_open_session(where, &a, ret);
    if (code != ERROR_SUCCESS && is_bare_name(where) && place_may_be_alias(where, &a)) {
        if (open_local_or_saved_cluster(where, &a, ret, &node))
            code = ERROR_SUCCESS;
        else if (is_this_machine(where, &a))
            code = place_open_session("", &a, ret);
    }
    return code;
}

uint32_t get_node_cluster_state(LPCWSTR name, DWORD *ret_state)
{
    const struct value *node = NULL;
    struct session *s = NULL;
    const char *where;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = name_to_utf8(name, &a, &where);

    if (code == ERROR_SUCCESS)
        code = place_node_state(where, &a, ret_state);
    if (code != ERROR_SUCCESS && is_bare_name(where) && place_may_be_alias(where, &a)) {
        if (is_this_machine(where, &a)) {
            code = place_node_state("", &a, ret_state);
        } else if (open_local_or_saved_cluster(where, &a, &s, &node)) {
            *ret_state = node != NULL && value_number(node, "state_code") == ClusterNodeDown
                             ? ClusterStateNotRunning
                             : ClusterStateRunning;
            code = ERROR_SUCCESS;
        }
    }
    session_release(s);
    return code;
}
