/* The platform's way to reach a cluster. On Linux, that is sockets, addresses and logins (place.c);
 * in ClusAPI.dll it is client files (clients/clusapi/dll/place.c).
 *
 * `where` is the name that OpenCluster() was given; "" stands for NULL. Errors are reported to
 * reason.h. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_PLACE_H
#define HOLDFAST_CLIENTS_CLUSAPI_PLACE_H

#include "clients/clusapi/object.h"

[[nodiscard]] uint32_t place_open_session(const char *where, struct arena *a, struct session **ret);
[[nodiscard]] uint32_t place_node_state(const char *where, struct arena *a, DWORD *ret_state);
/* Return whether the unreachable name `where` should be looked up as a cluster or node name. */
bool place_may_be_alias(const char *where, struct arena *a);
const char *place_host_name(struct arena *a);
/* Connect to the node that has started this process as a service, and get its resource's name.
 * Returns ERROR_INVALID_HANDLE if the process is no such service. Reports no reason. */
[[nodiscard]] uint32_t place_connect_service(struct arena *a, struct client **ret,
                                             const char **ret_resource);

/* Compare two names of hosts, one of which may have a domain. */
static inline bool is_same_host(const char *a, const char *b)
{
    size_t len_a = strlen(a), len_b = strlen(b), len = len_a < len_b ? len_a : len_b;

    return len > 0 && strncasecmp(a, b, len) == 0 &&
           (len_a == len_b || a[len] == '.' || b[len] == '.');
}

#endif
