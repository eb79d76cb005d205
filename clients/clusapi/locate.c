#include "clients/clusapi/locate.h"

#include <libgen.h>
#include <unistd.h>

#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"
#include "clients/common/request.h"

#include <ClusAPI.h>

enum { WHERE_BYTES_MAX = 4000 };

/* Where to connect. */
struct target {
    struct address_list addresses;
    struct login_choice login;
};

static uint32_t login_target(const char *name, struct target *ret)
{
    char *why = NULL;
    uint32_t code = login_choose(name, &ret->login, &ret->addresses, &why);

    reason_report(code, "login", why);
    free(why);
    return code;
}

/* Get the nodes that `where` lists. If it is "", get this machine's node, or those of the user's
 * only login. */
static uint32_t target_of(const char *where, struct arena *a, struct target *ret)
{
    *ret = (struct target){0};
    if (where[0] == '\0')
        where = secure_getenv("HOLDFAST_SOCKET");
    if (where == NULL || where[0] == '\0') {
        if (login_is_default(SOCKET_DEFAULT) && login_target(NULL, ret) == ERROR_SUCCESS)
            return ERROR_SUCCESS;
        where = SOCKET_DEFAULT;
    }
    if (where[0] == '/')
        where = arena_printf(a, "unix:%s", where);
    return login_named_in(where) != NULL ? login_target(login_named_in(where), ret)
                                         : address_list_parse(where, PORT_DEFAULT, &ret->addresses);
}

static uint32_t where_open(const char *where, struct arena *a, struct session **ret)
{
    struct target t;
    uint32_t code = target_of(where, a, &t);

    return code != ERROR_SUCCESS ? code : session_open_with(&t.login, &t.addresses, ret);
}

/* Convert a name; NULL becomes "". Windows programs may put two backslashes before a computer. */
static uint32_t where_of(LPCWSTR name, struct arena *a, const char **ret)
{
    *ret = "";
    return name == NULL ? ERROR_SUCCESS
                        : wide_to_utf8(name + wcsspn(name, L"\\"), WHERE_BYTES_MAX, a, ret);
}

static bool is_bare_name(const char *where)
{
    return where[0] != '\0' && strpbrk(where, ":/,") == NULL;
}

/* Compare two names of hosts, one of which may have a domain. */
static bool is_same_host(const char *a, const char *b)
{
    size_t len_a = strlen(a), len_b = strlen(b), len = len_a < len_b ? len_a : len_b;

    return len > 0 && strncasecmp(a, b, len) == 0 &&
           (len_a == len_b || a[len] == '.' || b[len] == '.');
}

static bool is_this_machine(const char *where)
{
    char host[HOST_NAME_MAX + 1] = "";

    gethostname(host, sizeof host - 1);
    return is_same_host(where, host) || name_equal(where, "localhost") || strcmp(where, ".") == 0;
}

/* Return whether `name` is that of the cluster of `s`, or of a node there: then *ret_node is the
 * node, and otherwise NULL. */
static bool session_has_name(struct session *s, const char *name, struct arena *a,
                             const struct value **ret_node)
{
    static const struct call call = {.method = "cluster.status", .stale = true};
    const struct value *status = NULL;

    *ret_node = NULL;
    if (session_call(s, &call, a, &status) != ERROR_SUCCESS)
        return false;
    const struct value *nodes = value_get(status, "nodes");
    *ret_node = tree_find_named(nodes, name);
    for (uint32_t i = 0; *ret_node == NULL && i < answer_count(nodes); i++)
        if (is_same_host(name, tree_text_at(&nodes->items[i], "name")))
            *ret_node = &nodes->items[i];
    return *ret_node != NULL || is_same_host(name, tree_text_at(status, "name"));
}

/* Look for `name` in the clusters that the user reaches without DNS: this machine's, and that of a
 * login with this name. */
static bool known_open(const char *name, struct arena *a, struct session **ret,
                       const struct value **ret_node)
{
    const char *places[] = {"", arena_printf(a, LOGIN_PREFIX "%s", name)};

    for (size_t i = 0; i < ARRAYSIZE(places); i++) {
        struct session *s = NULL;

        if (where_open(places[i], a, &s) == ERROR_SUCCESS &&
            session_has_name(s, name, a, ret_node)) {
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
    struct arena a = {0};
    uint32_t code = where_of(name, &a, &where);

    /* A host comes first: another cluster may have a node with the same name as one of ours. */
    if (code == ERROR_SUCCESS)
        code = where_open(where, &a, ret);
    if (code != ERROR_SUCCESS && is_bare_name(where)) {
        if (known_open(where, &a, ret, &node))
            code = ERROR_SUCCESS;
        else if (is_this_machine(where))
            code = where_open("", &a, ret);
    }
    arena_release(&a);
    return code;
}

/* Get the state of a node on this machine whose socket does not answer. A graceful stop removes the
 * socket, but leaves the configuration, and a data directory in which the socket may have been. */
static DWORD silent_state(const char *socket, struct arena *a)
{
    const char *log = arena_printf(a, "%s/raft", dirname(arena_printf(a, "%s", socket)));
    bool is_node = strcmp(socket, SOCKET_DEFAULT) == 0
                       ? !login_is_default(socket)
                       : access(socket, F_OK) == 0 || access(log, F_OK) == 0;

    return is_node ? ClusterStateNotRunning : ClusterStateNotConfigured;
}

static uint32_t where_state(const char *where, struct arena *a, DWORD *ret_state)
{
    struct session *s = NULL;
    struct target t;
    uint32_t code = target_of(where, a, &t);

    if (code != ERROR_SUCCESS)
        return code;
    code = session_open_with(&t.login, &t.addresses, &s);
    session_release(s);
    /* A node that denies access is running. If one on another machine does not answer, the network
     * may be down instead. */
    if (code == ERROR_SUCCESS || code == ERROR_ACCESS_DENIED)
        *ret_state = ClusterStateRunning;
    else if (t.addresses.items[0].is_unix)
        *ret_state = silent_state(t.addresses.items[0].host, a);
    else if (where[0] == '\0')
        *ret_state = ClusterStateNotConfigured;
    else
        return code;
    return ERROR_SUCCESS;
}

uint32_t locate_node_state(LPCWSTR name, DWORD *ret_state)
{
    const struct value *node = NULL;
    struct session *s = NULL;
    const char *where;
    struct arena a = {0};
    uint32_t code = where_of(name, &a, &where);

    if (code == ERROR_SUCCESS)
        code = where_state(where, &a, ret_state);
    if (code != ERROR_SUCCESS && is_bare_name(where)) {
        if (is_this_machine(where)) {
            code = where_state("", &a, ret_state);
        } else if (known_open(where, &a, &s, &node)) {
            *ret_state = node != NULL && value_number(node, "state_code") == ClusterNodeDown
                             ? ClusterStateNotRunning
                             : ClusterStateRunning;
            code = ERROR_SUCCESS;
        }
    }
    session_release(s);
    arena_release(&a);
    return code;
}
