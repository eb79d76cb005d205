/* Services that an operator may have started manually. In maintenance an operator may repair a
 * service and start it. If its resource is Online, the driver notices that. If the resource has
 * failed, is stopped, or waits for another resource or group, no driver runs, and the cluster
 * cannot know. Nor does a driver notice a service that was started with other properties.
 *
 * Invariant: such a resource is started or probed on its owner before its group leaves that node,
 * or counts as offline. Both take over what runs. A *probe* is a start that starts nothing, and the
 * resource stops after it. It is OnlinePending meanwhile, so its providers and the move wait for
 * it. group_change_owner() checks the invariant. It cannot hold for an owner that is lost, or stops
 * without quorum, and it does not cover the resources that resource_needs_probe() leaves out. */
#ifndef HOLDFAST_GROUPMGR_RULES_MANUAL_STARTS_H
#define HOLDFAST_GROUPMGR_RULES_MANUAL_STARTS_H

#include "groupmgr/state/record.h"

/* Note the resources of `g`, and of the groups that wait for it, that an operator may start now
 * without the cluster's knowledge. */
void note_possible_manual_starts(struct cluster *c, struct group_record *g);
/* Note `r`, whose offline has ended its maintenance: the operator may go on working on it. */
void note_offline_after_maintenance(struct cluster *c, struct resource_record *r);
/* Return whether `r` is to be probed before it counts as stopped, provided that its node is up. */
bool resource_needs_probe(const struct resource_record *r);
/* Return whether an operator may have started a service of `g`, even one that cannot be probed now.
 */
bool group_may_run_manually(const struct group_record *g);
/* Return whether `g` has to be probed before it leaves its owner. */
bool group_needs_probe(const struct group_record *g);
/* Probe the groups that no drain has taken off `n`, which is about to stop. */
void probe_groups_of_leaving_node(struct cluster *c, struct node_record *n);
/* Begin the probes that an offline of `r` needs, for `r` and its marked dependents. A forced
 * offline forgets their manual starts instead: it is the way out if no probe succeeds. */
void probe_for_offline(struct cluster *c, struct resource_record *r, bool is_forced);
/* Begin the probes that the running move or offline of `g` needs. */
void begin_due_probes(struct cluster *c, struct group_record *g);
/* Handle the report that the probe of `r` has taken nothing over. The arguments are those of
 * resource_fails(). */
void resource_on_probe_failed(struct cluster *c, struct resource_record *r, enum cause cause,
                              uint32_t code, const char *text);
/* Return whether a probe has left open whether a service of `g` runs. A rule that would probe it
 * again at once, and for ever, must wait for the operator instead. */
bool group_probe_has_failed(const struct group_record *g);

#endif
