/* The roles and notifications of an agent that runs as a clone (resources/schema/copy.h). Blocks.
 *
 * Invariant: a HOLD_ROLE exists while the copy may be promoted. It is dropped in four cases only:
 * the agent says that the service runs unpromoted; it says "not running" after the guardian has
 * killed all processes; the resource is gone after a stop; or the service had processes, the
 * guardian has killed them after its last recovery, and the agent does not find it running. */
#ifndef HOLDFAST_RESOURCES_OCF_ROLES_H
#define HOLDFAST_RESOURCES_OCF_ROLES_H

#include "resources/types/ocf/actions.h"

/* Return whether the resource has to be demoted before its stop. */
bool resource_is_promoted(const struct instance *in);
/* Record whether the clone instance is promoted (HOLD_ROLE), from a monitor action's result. */
void update_role_record(const struct instance *in, struct action_result monitor);
/* Whether killing the resource's processes ends its promoted role. Saved in the HOLD_UNDO. */
enum role_reach {
    ROLE_BEYOND_KILL,  /* The last successful health check found no service process. */
    ROLE_IN_PROCESSES, /* The last successful health check found service processes. */
    ROLE_GIVEN_UP,     /* The copy had processes, has failed, and has not recovered in time. */
};
enum role_reach role_reach(const struct instance *in);
void record_whether_kill_demotes(const struct instance *in, enum role_reach reach);
/* Get the time that is left to demote after lease expiry; UINT32_MAX: no such limit applies. */
uint32_t demote_time_left_ms(const struct instance *in);

/* Refuse to run as a copy (clone instance) if the agent or the properties do not allow it. */
enum driver_outcome ocf_clone_check_properties(const struct instance *in);
/* Warn if a promotable clone instance was found running, or if node and host name differ. */
void ocf_clone_warn_after_start(const struct instance *in, bool is_adopted);
/* Promote, demote or notify a clone instance. Implements act() of struct driver_ops. */
enum driver_outcome ocf_clone_run_action(struct instance *in, enum copy_action action);
/* Send a failed copy a local pre-notification for `action`, a demote or a stop. The cluster learns
 * of a failure only after the stop, and some agents cannot stop a crashed server without this. Does
 * nothing after lease expiry. */
void ocf_notify_recovery(struct instance *in, enum action action);
/* Send a copy a local `pre demote` before its demote, unless that was its last notification: mysql
 * and mariadb become read-only there, and not in their demote. After lease expiry this takes at
 * most half of the time that is left to demote. */
void ocf_notify_pre_demote(struct instance *in);

#endif
