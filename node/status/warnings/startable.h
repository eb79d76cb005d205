/* Refuses settings with which no node could start a resource. The called node checks before it
 * proposes the command, and a dry run before each step. The state machine does not check, so that
 * old logs give the same state. Pure; any thread. */
#ifndef HOLDFAST_NODE_STATUS_WARNINGS_STARTABLE_H
#define HOLDFAST_NODE_STATUS_WARNINGS_STARTABLE_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

struct type;

/* Refuse `cmd`, of any kind, if it would leave a resource unable to start. Returns 0, or
 * ERROR_INVALID_PARAMETER and fills `ret`; ERROR_NOT_SUPPORTED for a new resource of an agent that
 * is known not to work. `c` is the state before `cmd`.
 *
 * Only new errors are refused, so stored ones can be corrected one by one. Required properties may
 * also be set one by one, but not removed while the resource runs or should be online. */
[[nodiscard]] uint32_t check_resource_can_start(const struct cluster *c, const struct command *cmd,
                                                struct reply *ret);

/* Explain why no node can start the resource `r` of type `t`, allocating in `a`; NULL: one can. */
const char *find_settings_error_preventing_start(const struct type *t, const struct resource *r,
                                                 struct arena *a);

#endif
