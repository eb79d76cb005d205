/* A resource that may not exist yet, for questions about its storage. Pure. */
#ifndef HOLDFAST_NODE_TYPES_RESOURCE_DRAFT_H
#define HOLDFAST_NODE_TYPES_RESOURCE_DRAFT_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Get the resource `name` of `params`. If there is none, get a draft of their `type` and `group`,
 * with the texts among their `properties`, and with their `providers`, which are described in the
 * same way. NULL: `params` describe no resource.
 *
 * A draft has the id 0, and borrows from `c` and `a`. Neither it nor its group is part of the
 * state: pass them only to functions that read their fields. */
const struct resource *resource_draft(const struct cluster *c, const struct value *params,
                                      struct arena *a);

#endif
