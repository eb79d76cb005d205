/* Finds a resource agent, such as an OCF agent, and gets its metadata from a node that has it. If
 * the cluster state knows no running node with the agent, all nodes look for it first: it may have
 * been installed a moment ago. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_TYPE_SEARCH_H
#define HOLDFAST_NODE_CALLS_TYPE_SEARCH_H

#include "node/services/type_names.h"

struct api;

/* Limits concurrent type searches for type.get and dry runs. A search's peer calls can outlive the
 * API call, so the API limits do not bound them; and they share a connection with lease
 * renewals. */
enum { TYPE_SEARCHES_MAX = 128 };

/* `done` is called exactly once, later, and within `limit_ms`. `found` is borrowed during it. */
typedef void (*type_search_done)(const struct type_found *found, void *data);
void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data);

#endif
