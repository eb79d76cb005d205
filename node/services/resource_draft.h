/* A resource that may not exist yet, for questions about its storage. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_RESOURCE_DRAFT_H
#define HOLDFAST_NODE_SERVICES_RESOURCE_DRAFT_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Get the resource that `params` names. If it does not exist, build a draft from the keys `type`,
 * `group`, `properties` (no lists) and `providers` (each described in the same way). NULL:
 * `params` describe no resource.
 *
 * A draft has the id 0, and borrows from `c` and the arena. It and its group are whole records,
 * so that no query reads beyond them. Neither is in the state, and a new group has no owner. */
const struct resource *resource_draft(const struct cluster *c, const struct value *params,
                                      struct arena *a);

#endif
