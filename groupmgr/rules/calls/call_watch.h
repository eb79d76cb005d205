/* Finds the open calls that a change of a resource concerns, and keeps its fault for them. Also
 * declares what the files call_*.c share. call_outcome.h decides the calls. */
#ifndef HOLDFAST_GROUPMGR_RULES_CALL_WATCH_H
#define HOLDFAST_GROUPMGR_RULES_CALL_WATCH_H

#include "groupmgr/state/outcome_store.h"

/* Note a report that finishes the start or the stop of `r`, before it is applied. Events cannot
 * carry what the report's code says, since they are part of the state of the lower levels. */
void outcomes_note_report(struct cluster *c, const struct resource_record *r,
                          const struct report *report, const char *text);
/* Note a fault in the stop of `r` for the calls that stop the providers of its group. */
void outcomes_note_dependent(struct cluster *c, const struct resource_record *r,
                             enum fault_kind kind, uint32_t code, const char *text);
/* Abort the call for the set of `member`, once its operation has finished: the member's part is
 * about to be dropped because of `cause`. */
void outcomes_note_dropped_part(struct cluster *c, const struct group_record *member,
                                enum cause cause);

/* ------------------------------------------- for call_*.c and stop_proof.c */

static inline bool call_is_offline(const struct outcome *o)
{
    return outcome_operation_kind(o) == OPERATION_OFFLINE;
}

static inline bool call_is_online(const struct outcome *o)
{
    return outcome_operation_kind(o) == OPERATION_ONLINE;
}

static inline bool is_drain(const struct outcome *o)
{
    return o->call == COMMAND_NODE_PAUSE;
}

/* Return whether `o` is a call for the whole group, for `r`, or for something that `r` depends on.
 */
bool outcome_affects_resource(const struct outcome *o, const struct resource *r);
/* Return whether the result of `o` depends on the state of `r`. */
bool outcome_depends_on(const struct outcome *o, const struct resource *r);
/* Schedule a check of `o` before the command ends. */
void outcome_schedule_check(struct cluster *c, struct outcome_record *o);
/* Record a fault of `r` in `o`, if it is more severe than the recorded one. */
void outcome_record_fault(struct outcome_record *o, enum fault_kind kind, const struct resource *r,
                          uint32_t node, uint32_t code, const char *text);
/* Return whether `r` stops on `node` because the call wants it to. Its group may have another owner
 * by now, and a failover may have replaced the call's operation. */
bool resource_stops_for_call(const struct outcome_record *o, const struct resource *r,
                             uint32_t node);
/* Walk the open outcomes to which a change of `g` matters: those of `g` and of its set, then the
 * drain that has moved or stopped it. Start with NULL; NULL is the end. */
struct outcome_record *outcome_next_for_group(const struct cluster *c, const struct group *g,
                                              const struct outcome_record *after);
/* Return whether `o` is a drain of the node that `g` is or was drained from. An earlier call may
 * have begun that move. */
bool drain_has_moved(const struct outcome *o, const struct group *g);

/* Apply the event at `position` of the present command to the open outcomes that it concerns. */
void outcomes_apply_event(struct cluster *c, unsigned position);

/* Give `o` its result. A fault that nothing fixes comes before any other result, except that of a
 * lost owner. */
void outcome_decide(struct cluster *c, struct outcome_record *record, enum outcome_result result,
                    uint32_t code);
/* COMPAT(level 4): a set has no operation, so its call is decided by its members alone. */
void outcome_decide_for_set(struct cluster *c, struct outcome_record *o);

/* Return whether the group's owner is the call's target, if it has one, and not its source. */
bool outcome_has_right_owner(const struct outcome *o);
/* Return whether the cluster is about to start or stop something of `g` that matters to `o`. */
bool outcome_awaits_group(const struct outcome *o, const struct group_record *g);
bool outcome_awaits_group_or_set(const struct outcome *o, const struct group_record *g);
/* Return whether the set now, or the group at the point `at`, has the state that `o` requested. */
bool outcome_set_is_as_requested(const struct outcome *o, const struct group *set);
bool outcome_group_is_as_requested(const struct outcome *o, const struct group_record *g,
                                   const struct group_moment *at);

#endif
