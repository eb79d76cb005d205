/* Warnings about resource settings that the cluster accepts. API calls and dry runs show them.
 * Pure; any thread. Texts are allocated in the arena `a`; NULL: there is no warning. */
#ifndef HOLDFAST_NODE_STATUS_WARNINGS_SETTINGS_WARNINGS_H
#define HOLDFAST_NODE_STATUS_WARNINGS_SETTINGS_WARNINGS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Get the warning for `cmd`, which creates or sets a resource: it names a disk, IP, VM or systemd
 * unit of another group, or a value with which the resource cannot start. `c` is the state just
 * before or just after `cmd`. */
const char *get_warning_for_resource_settings(const struct cluster *c, const struct command *cmd,
                                              struct arena *a);

const char *explain_unstartable_settings(const struct resource *r, struct arena *a);

const char *get_warning_for_resource_restart(const struct cluster *c, const char *name,
                                             struct arena *a);

const char *get_warning_for_resource_deletion(const struct resource *r, struct arena *a);

const struct property *find_command_property(const struct command *cmd, const char *name);

#endif
