/* The cold start: the first host comes up after all hosts were down. Groups wait for their owners
 * (ClusterGroupWaitDelay), and some stay offline (ColdStartSetting,
 * IgnorePersistentStateOnStartup).
 *
 * After a power cut the state still shows hosts as Up, since no majority was left to declare them
 * down. But the state also shows that none of their leases was renewed in time. That is enough for
 * a cold start, and those hosts are *presumed down*: when their incarnations end, their groups wait
 * and are held back like the others. If one of them renews its lease after all, the cold start is
 * over.
 *
 * Invariant: the presumption ends no incarnation and starts nothing; it only delays or prevents
 * starts. So it is safe to base it on the stamps of the log, although they come from a wall
 * clock. */
#ifndef HOLDFAST_GROUPMGR_RULES_COLD_START_H
#define HOLDFAST_GROUPMGR_RULES_COLD_START_H

#include "groupmgr/state/record.h"

/* Return whether a cold start begins if the host `id` comes up now. */
bool cold_start_is_due(const struct cluster *c, uint32_t id);
/* Hold back the groups that must stay offline. Call this when the first host is up, before its
 * groups start. */
void cold_start_begin(struct cluster *c);
/* Note that `n` got a lease: it has come up, or a renewal was accepted. */
void cold_start_note_lease(struct cluster *c, const struct node_record *n);
/* Return whether the incarnation of `n` began before the cold start, and has had no lease since. */
bool host_is_presumed_down(const struct cluster *c, const struct node_record *n);
/* Return whether the owner of `g` is presumed down and still Up in the state. Such a group must not
 * leave its owner automatically: whether it is held back is decided when that incarnation ends. */
bool group_owner_is_presumed_down(const struct cluster *c, const struct group_record *g);
/* Decide whether `g`, which does not run, must stay offline until a client starts it. */
void cold_start_hold(struct cluster *c, struct group_record *g);

/* Begin the wait for owners, or end it if no other node is awaited. Call this when a node has come
 * up, gone down or been evicted. */
void cold_start_update_wait(struct cluster *c, bool cold_start);
/* End the wait for owners: place the groups that have no live owner. */
void cold_start_wait_due(struct cluster *c);

#endif
