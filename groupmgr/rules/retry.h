/* When a Failed resource is tried again, after restarts and failovers have not helped.
 *
 * A full retry comes after RetryPeriodOnFailure and resets all counters. From EARLY_RETRY_LEVEL on,
 * early retries come before it. They reset nothing. failure.c carries out both kinds.
 *
 * Invariants:
 * - After a failed start, the next try comes after as long as the resource has waited so far: at
 *   least 5 s, at most RetryPeriodOnFailure.
 * - A resource that failed while it ran, or that can start on no node, is retried early only when
 *   something that it lacked has come. So RestartThreshold still limits a service that crashes.
 * - The exception is the SuspendTimeout after the loss of its node, in which it is retried every
 *   5 s: its frozen predecessor may hold a lock that it needs.
 * - No early retry happens with RestartAction 0, with RetryPeriodOnFailure "never", in maintenance,
 *   or before RestartDelay is over.
 * - An early retry starts the resource on its owner. It stops nothing, preempts nothing, and gives
 *   way to a client's call.
 * - If that start fails, the group may fail over, within a FailoverThreshold that was set. A group
 *   in which something runs goes only to a node that is not known to fail (tried_nodes.h). */
#ifndef HOLDFAST_GROUPMGR_RULES_RETRY_H
#define HOLDFAST_GROUPMGR_RULES_RETRY_H

#include "groupmgr/state/record.h"

/* Note whether the failure of `r` is one of its start. Call it before `r` becomes Failed. */
void retry_note_failure(struct cluster *c, struct resource_record *r, enum cause cause);
/* Plan the next retry of `r`, which is Failed and has nothing else planned. */
void retry_plan(struct cluster *c, struct resource_record *r);
/* Return whether an early retry of `r` is so near that its group should not leave before it. */
bool retry_is_imminent(const struct cluster *c, const struct resource_record *r);

/* Note that `n` now has what `r` lacked there. */
void retry_on_startable(struct cluster *c, struct resource_record *r, const struct node_record *n);
/* Note that the interface `i` of `n` has got its link. */
void retries_on_link(struct cluster *c, const struct node_record *n, const struct net_interface *i);
/* Note that `n` can host groups again, because of `cause`. */
void retries_on_host(struct cluster *c, const struct node_record *n, enum cause cause);
/* Convert what lower levels have stored, when EARLY_RETRY_LEVEL has come into force. */
void retries_migrate(struct cluster *c);

#endif
