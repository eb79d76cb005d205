/* Runs the actions of a resource's OCF agent, with the environment that agents know from Pacemaker,
 * and interprets their exit statuses. Blocks. */
#ifndef HOLDFAST_RESOURCES_OCF_ACTIONS_H
#define HOLDFAST_RESOURCES_OCF_ACTIONS_H

#include "resources/driver/driver.h"
#include "resources/schema/given_ocf.h"
#include "resources/types/ocf/metadata.h"

/* The exit statuses of OCF 1.1. */
enum {
    OCF_SUCCESS,
    OCF_ERR_GENERIC,
    OCF_ERR_ARGS,
    OCF_ERR_UNIMPLEMENTED,
    OCF_ERR_PERM,
    OCF_ERR_INSTALLED,
    OCF_ERR_CONFIGURED,
    OCF_NOT_RUNNING,
    OCF_RUNNING_PROMOTED,
    OCF_FAILED_PROMOTED,
    OCF_DEGRADED = 190,
    OCF_DEGRADED_PROMOTED,
};

/* An OCF resource and its agent. */
struct instance {
    struct driver *d;
    struct agent agent;
    struct metadata metadata;
    struct type type;     /* The resource type, derived from the agent's metadata. */
    enum role role;       /* The property Role; unset for a clone instance. */
    bool is_killed;       /* In the cleanup, after the guardian process has killed everything. */
    bool expects_demote;  /* The `pre demote` notification was sent; the demote follows. */
    bool role_is_dead;    /* In the cleanup: killing the processes has ended the promoted role. */
    bool was_up_to_date;  /* DRBD's disk was UpToDate at its last stop: see drbd_restart.h. */
    const char *override; /* NAME=VALUE that overrides the agent's other variables, or NULL. */
    const char *tools;    /* Directory of the substitutes for Pacemaker's tools; NULL: none. */
};

struct request {
    enum action action;
    const char *name; /* An action name to use instead of `action`, or NULL. */
    uint32_t limit_ms;
    uint32_t agent_ms;  /* The timeout passed to the agent; 0: `limit_ms`. */
    bool within_budget; /* Kill the action early if it would outlast the TerminateBudget. */
    bool recurring;     /* A recurring monitor operation; otherwise it is a probe. */
    const char *lists;  /* Clone notify variables to use instead of the driver's; or NULL. */
    uint32_t level;     /* OCF_CHECK_LEVEL; 0: not set. */
};

struct action_result {
    int status; /* Exit status; -1: the agent has not exited on its own. */
    /* The outcome if this action has failed: DRIVER_FAILED, DRIVER_NOT_HERE or DRIVER_NOWHERE. */
    enum driver_outcome outcome;
    uint32_t code;
    const char *text;    /* Action, status and the agent's reason. Valid during the call. */
    bool failed_to_exec; /* The agent's program could not be started. */
    bool overtaken;      /* The action was killed early because of `within_budget`. */
};

static inline bool result_runs_promoted(struct action_result e)
{
    return e.status == OCF_RUNNING_PROMOTED || e.status == OCF_DEGRADED_PROMOTED;
}

static inline bool result_is_running(struct action_result e)
{
    return e.status == OCF_SUCCESS || e.status == OCF_DEGRADED || result_runs_promoted(e);
}

static inline bool result_is_promoted(struct action_result e)
{
    return result_runs_promoted(e) || e.status == OCF_FAILED_PROMOTED;
}

struct action_result action_run(const struct instance *in, struct request request);
/* Replace this process by the agent's action `name`, as program_exec() does. */
int action_exec(const struct instance *in, const char *name, uint32_t time_ms);
/* Get a parameter's value as passed to the agent; "" if unset. Valid during the driver call. */
const char *get_agent_parameter(const struct instance *in, const char *name);

#endif
