/* Looks up the names and metadata of agent resource types, such as OCF agents. */
#ifndef HOLDFAST_NODE_SERVICES_TYPE_NAMES_H
#define HOLDFAST_NODE_SERVICES_TYPE_NAMES_H

#include "groupmgr/groupmgr.h"

struct type;

/* The result of searching for an agent type (node/calls/type_search.h). */
struct type_found {
    const char *name;        /* The type's exact name; NULL: no node has reported it. */
    struct blob description; /* The agent's metadata; empty if it is not available. */
    const char *why;         /* Why there is no description. */
};

/* Get the type `name` as spelled in `set`, or in any node's types or stored description; NULL if it
 * is not there. An exact match is preferred to a case-insensitive one. */
const char *canonical_type_name_in_set(const struct type_set *set, const char *name);
const char *canonical_type_name(const struct cluster *c, const char *name);
/* Parse the description of agent type `name` into the arena. The type has at least its family's
 * properties, and accepts only listed properties. NULL if `description` is invalid. */
const struct type *parse_agent_type_metadata(const char *name, struct blob description,
                                             struct arena *a);
/* Parse the metadata that the cluster state stores for the agent type `name`. */
const struct type *load_agent_type_from_state(const struct cluster *c, const char *name,
                                              struct arena *a);

#endif
