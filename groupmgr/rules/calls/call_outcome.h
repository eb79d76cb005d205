/* Decides how each call of a client finished (outcomes.h). These rules only watch: they read the
 * events and the state that the other rules have made, and change nothing but outcomes.
 *
 * A call is done if the state that it asked for is reached and lasts, and if every resource stopped
 * and started in the way that it was instructed. A failure on the way does not count if a restart
 * or a failover fixes it. So an outcome stays open for longer than the call's operation runs: until
 * the recovery is over, until services that cannot report when they are ready have stayed Online
 * for a while (the proof), until each resource is usable or says why not (base/usability.h), and
 * after an offline until nothing may still run on a lost node.
 *
 * Invariant: an open outcome is checked in every command after which it could be decided. Each
 * condition in this file depends only on the group, on the nodes and on the time; every change of a
 * group or a node leaves an event, and the end of a proof is a deadline of the cluster. A notice
 * schedules the check itself. */
#ifndef HOLDFAST_GROUPMGR_RULES_CALL_OUTCOME_H
#define HOLDFAST_GROUPMGR_RULES_CALL_OUTCOME_H

#include "groupmgr/state/outcomes.h"
#include "groupmgr/state/record.h"

/* Process the current command's events from position `first`, and decide the results of API calls
 * where possible. Call this after all groups are settled. */
void finish_completed_calls(struct cluster *c, unsigned first);
/* Start tracking the result of `cmd`, just applied with the reply `code`, if this kind of API call
 * has an outcome. Call this before finish_completed_calls() for the command's events. */
void track_call_outcome(struct cluster *c, const struct command *cmd, uint32_t code);

#endif
