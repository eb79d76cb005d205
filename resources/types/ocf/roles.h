/* The roles and notifications of an agent that runs as a copy (resources/schema/copy.h). Blocks.
 *
 * Invariant: a HOLD_ROLE stands while the copy may be promoted. It is dropped in four cases only:
 * the agent says that the service runs unpromoted; it says "not running" after the guardian has
 * killed all processes; the resource is gone after a stop; or the service had processes, the
 * guardian has killed them after its last recovery, and the agent does not find it running. */
#ifndef HOLDFAST_RESOURCES_OCF_ROLES_H
#define HOLDFAST_RESOURCES_OCF_ROLES_H

#include "resources/types/ocf/actions.h"

/* Return whether the resource has to be demoted before its stop. */
bool role_is_held(const struct instance *in);
/* Update the HOLD_ROLE of a promotable copy from the result of a monitor action. */
void role_update(const struct instance *in, struct action_result monitor);
/* Whether the guardian's kill removes the role. The HOLD_UNDO keeps this for clean-ups. */
enum role_reach {
    ROLE_BEYOND_KILL,  /* The last good check has found no process below the guardian. */
    ROLE_IN_PROCESSES, /* The last good check has found processes there. */
    ROLE_GIVEN_UP,     /* The copy had processes, has failed, and has not recovered in time. */
};
enum role_reach role_reach(const struct instance *in);
void role_set_reach(const struct instance *in, enum role_reach reach);
/* Get the time that is left to demote after lease expiry; UINT32_MAX: no such limit applies. */
uint32_t role_time_left_ms(const struct instance *in);

/* Refuse a copy that its agent or its properties do not allow. */
enum driver_outcome copy_check_properties(const struct instance *in);
/* Warn of an adopted promotable copy, or else of a node that is not named like its machine. */
void copy_warn(const struct instance *in, bool is_adopted);
/* Promote, demote or notify a copy: act() of struct driver_ops. */
enum driver_outcome copy_act(struct instance *in, enum copy_action action);
/* Give a failed copy its own notification before `action`, a demote or a stop. The cluster learns
 * of a failure only after the stop, and some agents cannot stop a crashed server without this. Does
 * nothing after lease expiry. */
void copy_notify_recovery(struct instance *in, enum action action);
/* Call this before a demote. It gives a copy its own `pre demote`, unless that was the copy's last
 * notification: mysql and mariadb become read-only there, and not in their demote. After lease
 * expiry it takes at most half of the time that is left to demote. */
void copy_notify_demote(struct instance *in);

#endif
