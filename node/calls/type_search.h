/* Finds a member of a family of types, such as an OCF agent, and gets its description from a node
 * that has it. If the state knows no running node with the type, all nodes look for it first: it
 * may have been installed a moment ago. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_TYPE_SEARCH_H
#define HOLDFAST_NODE_CALLS_TYPE_SEARCH_H

#include "groupmgr/groupmgr.h"

struct api;
struct type;

/* Searches that readers may have under way. The questions of a search outlive a call that has
 * little time, so the limits for calls do not bound them. They share a connection with the renewals
 * of the lease. */
enum { TYPE_SEARCHES_MAX = 128 };

struct type_found {
    const char *name;        /* As the nodes spell it; NULL: no node is known to have the type. */
    struct blob description; /* Empty if it is not to be had. */
    const char *why;         /* Why there is no description. */
};

/* `done` is called exactly once, later, and within `limit_ms`. `found` is borrowed during it. */
typedef void (*type_search_done)(const struct type_found *found, void *data);
void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data);

/* type_names.c */

/* Get `name` as it is spelled in `set`, or in any set of a node or any description that the state
 * keeps; NULL if it is not there. An exact match comes before one without case. */
const char *type_spelling_in(const struct type_set *set, const char *name);
const char *type_spelling(const struct cluster *c, const char *name);
/* Read the description of member `name` of its family into `a`. The result has at least the
 * family's properties, and takes no others than it lists. NULL if `description` is none. */
const struct type *member_read(const char *name, struct blob description, struct arena *a);
/* Like member_read(), for the description that the state keeps. */
const struct type *member_kept(const struct cluster *c, const char *name, struct arena *a);

#endif
