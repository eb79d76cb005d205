/* Warnings about resource settings that the cluster accepts. Calls and dry runs show them. Pure;
 * any thread. Texts are in `a`; NULL: there is nothing to say. */
#ifndef HOLDFAST_NODE_EXPLAIN_SETTINGS_WARNINGS_H
#define HOLDFAST_NODE_EXPLAIN_SETTINGS_WARNINGS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

/* Get the warning for `cmd`, which creates or sets a resource: it names a disk, address, guest or
 * unit of another group, or a value with which the resource cannot start. `c` is the state just
 * before or just after `cmd`. */
const char *settings_warning_of_settings(const struct cluster *c, const struct command *cmd,
                                         struct arena *a);

/* Get why no node can start `r`, as far as its properties show. */
const char *settings_warning_of_start(const struct resource *r, struct arena *a);

/* Get the warning that a restart of the resource `name` stops several copies at once. */
const char *settings_warning_of_restart(const struct cluster *c, const char *name, struct arena *a);

/* Get the warning about what a deletion of `r` leaves behind on the nodes. */
const char *settings_warning_of_deletion(const struct resource *r, struct arena *a);

/* Get the property `name` of `cmd`; NULL if the command does not set it. */
const struct property *settings_property(const struct command *cmd, const char *name);

#endif
