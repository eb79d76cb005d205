/* Evaluates the dependency expressions of resources. */
#ifndef HOLDFAST_GROUPMGR_STATE_DEPENDENCY_H
#define HOLDFAST_GROUPMGR_STATE_DEPENDENCY_H

#include "groupmgr/state/record.h"

bool resource_stays_online(const struct resource_record *r);
/* True if resources that depend on `p` may go on running: `p` is Online with no stop planned, or
 * `p` is in maintenance. Maintenance does not affect other resources. */
bool resource_supports_dependents(const struct resource_record *p);
/* True if the dependency expression of `r` is true. The function `holds` gives the value of each
 * provider. */
bool resource_dependencies_hold(const struct resource_record *r,
                                bool (*holds)(const struct resource_record *));
const char *validate_dependency_expression(const struct resource_record *r);
/* Mark `r` and, recursively, all resources that would lose the providers they need if `r`
 * stopped. */
void mark_lost_dependents(struct cluster *c, struct resource_record *r);
/* Like mark_lost_dependents(), but also mark those that an operator may have started manually. */
void mark_dependents_that_may_run(struct cluster *c, struct resource_record *r);
/* Mark `r` and the providers that must be online for `r`. In an "or" dependency choose the first
 * Online provider, else the first that can run on the owner. Also mark the providers that cannot
 * run on the owner: `r` needs them after a failover. */
void mark_needed_providers(struct cluster *c, struct resource_record *r);

#endif
