/* Names and descriptions of the members of type families, such as OCF agents. */
#ifndef HOLDFAST_NODE_TYPES_TYPE_NAMES_H
#define HOLDFAST_NODE_TYPES_TYPE_NAMES_H

#include "groupmgr/groupmgr.h"

struct type;

/* The result of a search for a member: node/calls/type_search.h. */
struct type_found {
    const char *name;        /* As the nodes spell it; NULL: no node is known to have the type. */
    struct blob description; /* Empty if it is not available. */
    const char *why;         /* Why there is no description. */
};

/* Get `name` as it is spelled in `set`, or in any set of a node or any description that the state
 * keeps; NULL if it is not there. An exact match comes before one without case. */
const char *type_spelling_in(const struct type_set *set, const char *name);
const char *type_spelling(const struct cluster *c, const char *name);
/* Read the description of member `name` of its family into `a`. The result has at least the
 * family's properties, and takes no others than it lists. NULL if `description` is invalid. */
const struct type *member_read(const char *name, struct blob description, struct arena *a);
/* Like member_read(), for the description that the state keeps. */
const struct type *family_member_from_state(const struct cluster *c, const char *name,
                                            struct arena *a);

#endif
