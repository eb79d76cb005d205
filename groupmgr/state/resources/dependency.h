/* Evaluates the dependency expressions of resources. */
#ifndef HOLDFAST_GROUPMGR_STATE_DEPENDENCY_H
#define HOLDFAST_GROUPMGR_STATE_DEPENDENCY_H

#include "groupmgr/state/record.h"

/* Return whether `r` is Online and has no stop planned. */
bool resource_stays_online(const struct resource_record *r);
/* True if resources that depend on `p` may go on running: `p` is Online with no stop planned, or
 * `p` is in maintenance. Maintenance does not affect other resources. */
bool resource_supports_dependents(const struct resource_record *p);
/* True if the dependency expression of `r` is true. The function `holds` gives the value of each
 * provider. */
bool resource_dependencies_hold(const struct resource_record *r,
                                bool (*holds)(const struct resource_record *));
/* Get what is wrong with the form of the dependency expression of `r`; NULL: nothing. */
const char *resource_expression_fault(const struct resource_record *r);
/* Mark `r` and, recursively, all resources that would lose the providers they need if `r`
 * stopped. */
void mark_lost_dependents(struct cluster *c, struct resource_record *r);
/* Mark `r` and the providers that must be online for it. Among alternatives, choose the first one
 * that is Online. If none is Online, choose the first one that fits the owner. Also mark those that
 * do not fit it: `r` needs them after a failover. */
void mark_needed_providers(struct cluster *c, struct resource_record *r);

#endif
