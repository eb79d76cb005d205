/* Finds the cluster that a program names: by an address, a socket or a login, or by the name of the
 * cluster or of one of its nodes. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_LOCATE_H
#define HOLDFAST_CLIENTS_CLUSAPI_LOCATE_H

#include "clients/clusapi/object.h"

/* Open a session with the cluster of `name`, as OpenCluster() takes it. */
[[nodiscard]] uint32_t locate_cluster(LPCWSTR name, struct session **ret);
/* Get the NODE_CLUSTER_STATE of the node `name`, which is resolved as for OpenCluster(). */
[[nodiscard]] uint32_t get_node_cluster_state(LPCWSTR name, DWORD *ret_state);

#endif
