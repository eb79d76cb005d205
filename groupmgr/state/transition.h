/* Changes the states of nodes, groups and resources. No other file sets a state, except for an
 * object that is new or is read from a snapshot. Each change of a resource is checked against the
 * table of legal ones, and every change leaves an event. */
#ifndef HOLDFAST_GROUPMGR_STATE_TRANSITION_H
#define HOLDFAST_GROUPMGR_STATE_TRANSITION_H

#include "groupmgr/state/record.h"

void node_enter(struct cluster *c, struct node_record *n, enum node_state next, enum cause cause);
/* Record an event about node `n` without a change of state. `text` is copied and may be NULL. */
void node_note(struct cluster *c, struct node_record *n, enum cause cause, const char *text);
void resource_enter(struct cluster *c, struct resource_record *r, enum resource_state next,
                    enum cause cause);
/* Change the state of `r` as its node has reported. `text` is the driver's message; it is copied
 * and may be NULL. `code` is 0 if the start or stop followed the API call's driver options. */
void resource_enter_reported(struct cluster *c, struct resource_record *r, enum resource_state next,
                             uint32_t code, const char *text);
/* Clear the warning that `r` lost its saved VM state, because a client has asked to start `r`. */
void acknowledge_lost_state(struct cluster *c, struct resource_record *r);
/* Reset the restart backoff of `r` to its shortest delay. The caller calls digest_touch(). */
void resource_forget_failures(struct resource_record *r);
/* Change the state of `r` to Failed, and record why. `text` is copied and may be NULL. */
void resource_enter_failed(struct cluster *c, struct resource_record *r, enum cause cause,
                           uint32_t code, const char *text);
/* Change `r` to Online after a refused stop (CAUSE_STAYED_ONLINE), or to Offline after its service
 * ended by itself (CAUSE_ENDED_ITSELF). `text` is copied and may be NULL. */
void resource_enter_outcome(struct cluster *c, struct resource_record *r, enum cause cause,
                            uint32_t code, const char *text);
void resource_note(struct cluster *c, struct resource_record *r, enum cause cause);
/* Record an event about resource `r` with any cause and text, without a change of state. */
void resource_note_text(struct cluster *c, struct resource_record *r, enum cause cause,
                        const char *text);
void group_note(struct cluster *c, struct group_record *g, enum cause cause, const char *text);
void group_note_operation(struct cluster *c, struct group_record *g, const struct operation *op,
                          enum cause cause, uint32_t code);
/* Record an event about the group's new owner, with the decision that led to it. */
void group_note_owner(struct cluster *c, struct group_record *g, enum cause cause,
                      const char *text);
/* Record an event that no node can take the group, with the reason for each node
 * (group.nowhere). */
void record_no_node_event(struct cluster *c, struct group_record *g);
struct why make_change_reason(const struct cluster *c, enum cause cause);
/* Set the group's state by group_state_of(), and record an event if its state or its operation has
 * changed. */
void group_update_state(struct cluster *c, struct group_record *g);
/* Schedule the rules (group_settle()) to run for `g` before the command ends, because of
 * `cause`. */
void group_touch(struct cluster *c, struct group_record *g, enum cause cause);
/* Remove the group's operation without an event. */
void operation_clear(struct group_record *g);
/* Allow automatic starts of a group that was kept offline after a full cluster restart
 * (group.held). Call this when a client has asked for the start, or when `g` runs. */
void group_release_hold(struct cluster *c, struct group_record *g);
/* Clear the group's `preempted` flag once the group is being started again, or is no longer desired
 * online. */
void update_preempted_flag(struct cluster *c, struct group_record *g);
/* Forget the Raft log lag that node `n` reported, because that run of its daemon has ended. */
void log_lag_forget(struct node_record *n);
/* Give the group a new fencing token: the index of the present command in the low TOKEN_INDEX_BITS,
 * the number of recoveries in the bits above. Invariant: the token is higher than all earlier
 * tokens, even those that are not in this log. Such tokens can exist: a recovered cluster continues
 * from the end of one node's log, and the other nodes may already have used later indices. */
void assign_fencing_token(struct cluster *c, struct group_record *g);

#endif
