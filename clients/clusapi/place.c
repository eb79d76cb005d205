#include "clients/clusapi/place.h"

#include <libgen.h>
#include <unistd.h>

#include "clients/clusapi/reason.h"
#include "clients/clusapi/session.h"

#include <ClusAPI.h>

/* Where to connect. */
struct target {
    struct address_list addresses;
    struct login_choice login;
};

static uint32_t resolve_saved_login(const char *name, struct target *ret)
{
    char *why = NULL;
    uint32_t code = login_choose(name, &ret->login, &ret->addresses, &why);

    record_error_message(code, "login", why);
    free(why);
    return code;
}

/* Get the node addresses that `where` lists. For "", get this machine's node, or the nodes of the
 * user's only saved login. */
static uint32_t resolve_target(const char *where, struct arena *a, struct target *ret)
{
    *ret = (struct target){0};
    if (where[0] == '\0')
        where = secure_getenv("HOLDFAST_SOCKET");
    if (where == NULL || where[0] == '\0') {
        if (client_should_default_to_login(SOCKET_DEFAULT) &&
            resolve_saved_login(NULL, ret) == ERROR_SUCCESS)
            return ERROR_SUCCESS;
        where = SOCKET_DEFAULT;
    }
    if (where[0] == '/')
        where = arena_printf(a, "unix:%s", where);
    return login_parse_name(where) != NULL
               ? resolve_saved_login(login_parse_name(where), ret)
               : address_list_parse(where, PORT_DEFAULT, &ret->addresses);
}

uint32_t place_open_session(const char *where, struct arena *a, struct session **ret)
{
    struct target t;
    uint32_t code = resolve_target(where, a, &t);

    return code != ERROR_SUCCESS ? code : session_open_with(&t.login, &t.addresses, ret);
}

/* The local socket does not answer: decide whether the node is stopped or was never configured. A
 * graceful stop removes the socket, so also look for the configuration or the Raft directory. */
static DWORD unreachable_node_state(const char *socket, struct arena *a)
{
    const char *log = arena_printf(a, "%s/raft", dirname(arena_printf(a, "%s", socket)));
    bool is_node = strcmp(socket, SOCKET_DEFAULT) == 0
                       ? !client_should_default_to_login(socket)
                       : access(socket, F_OK) == 0 || access(log, F_OK) == 0;

    return is_node ? ClusterStateNotRunning : ClusterStateNotConfigured;
}

uint32_t place_node_state(const char *where, struct arena *a, DWORD *ret_state)
{
    struct session *s = NULL;
    struct target t;
    uint32_t code = resolve_target(where, a, &t);

    if (code != ERROR_SUCCESS)
        return code;
    code = session_open_with(&t.login, &t.addresses, &s);
    session_release(s);
    /* A node that denies access is running. If one on another machine does not answer, the network
     * may be down instead. */
    if (code == ERROR_SUCCESS || code == ERROR_ACCESS_DENIED)
        *ret_state = ClusterStateRunning;
    else if (t.addresses.items[0].is_unix)
        *ret_state = unreachable_node_state(t.addresses.items[0].host, a);
    else if (where[0] == '\0')
        *ret_state = ClusterStateNotConfigured;
    else
        return code;
    return ERROR_SUCCESS;
}

/* Always true on Linux: a name that failed as a host name may still name a cluster or a node. */
bool place_may_be_alias(const char *, struct arena *)
{
    return true;
}

const char *place_host_name(struct arena *a)
{
    char *host = arena_alloc(a, HOST_NAME_MAX + 1);

    gethostname(host, HOST_NAME_MAX);
    return host;
}

uint32_t place_connect_service(struct arena *a, struct client **ret, const char **ret_resource)
{
    const char *socket = secure_getenv("HOLDFAST_NODE_SOCKET");
    struct address address;

    *ret_resource = secure_getenv("HOLDFAST_RESOURCE");
    if (socket == NULL || *ret_resource == NULL ||
        address_parse(arena_printf(a, "unix:%s", socket), 0, &address) != 0)
        return ERROR_INVALID_HANDLE;
    return client_open(&address, SESSION_CALL_MS, ret, NULL);
}
