/* Refuses settings with which no node could start a resource. The called node checks before it
 * proposes the command, and a dry run before each step. The state machine does not check, so that
 * old logs give the same state. Pure; any thread. */
#ifndef HOLDFAST_NODE_EXPLAIN_STARTABLE_H
#define HOLDFAST_NODE_EXPLAIN_STARTABLE_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

struct type;

/* Check `cmd`, of any kind, against the state before it. Returns 0, or ERROR_INVALID_PARAMETER and
 * fills `ret`; ERROR_NOT_SUPPORTED for a new resource of an agent that is known not to work.
 *
 * Only a new fault is refused, so a resource that was stored with faults can be corrected step by
 * step. A resource may also get its required properties one by one. It may not lose one while it
 * runs or should be online. */
uint32_t startable_check(const struct cluster *c, const struct command *cmd, struct reply *ret);

/* Get why no node can start `r` of type `t`, in `a`; NULL: its settings allow a start. */
const char *startable_fault(const struct type *t, const struct resource *r, struct arena *a);

#endif
