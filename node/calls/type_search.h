/* Finds a member of a family of types, such as an OCF agent, and gets its description from a node
 * that has it. If the state knows no running node with the type, all nodes look for it first: it
 * may have been installed a moment ago. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_TYPE_SEARCH_H
#define HOLDFAST_NODE_CALLS_TYPE_SEARCH_H

#include "node/types/type_names.h"

struct api;

/* Limits concurrent searches for readers. A search's questions can outlive a call with a short
 * timeout, so the limits for calls do not bound them. They share a connection with lease
 * renewals. */
enum { TYPE_SEARCHES_MAX = 128 };

/* `done` is called exactly once, later, and within `limit_ms`. `found` is borrowed during it. */
typedef void (*type_search_done)(const struct type_found *found, void *data);
void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data);

#endif
