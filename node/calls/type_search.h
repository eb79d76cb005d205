/* Finds a member of a family of types, such as an OCF agent, and gets its description from a node
 * that has it. If the state knows no running node with the type, all nodes look for it first: it
 * may have been installed a moment ago. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_TYPE_SEARCH_H
#define HOLDFAST_NODE_CALLS_TYPE_SEARCH_H

#include "node/types/type_names.h"

struct api;

/* Searches that readers may have under way. The questions of a search outlive a call that has
 * little time, so the limits for calls do not bound them. They share a connection with the renewals
 * of the lease. */
enum { TYPE_SEARCHES_MAX = 128 };

/* `done` is called exactly once, later, and within `limit_ms`. `found` is borrowed during it. */
typedef void (*type_search_done)(const struct type_found *found, void *data);
void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data);

#endif
