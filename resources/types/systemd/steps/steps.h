/* Finds the steps of a job: the services that systemd starts because of a timer's trigger, besides
 * the timer's own service. step_gate.h confines them. Changes nothing.
 *
 * Mounts, sockets, systemd's own units, and daemons that are enabled or that other units use are no
 * steps, and neither is what they pull in. They are states of the node, and to reach one twice is
 * harmless. An OnFailure= unit that other units use too is left to the node as well. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_STEPS_H
#define HOLDFAST_RESOURCES_SYSTEMD_STEPS_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* The values are stored in a file, which a newer driver may read. */
enum step_kind {
    STEP_NONE = 0,
    STEP_PULLED = 'p',  /* A one-shot service that the trigger pulls in. */
    STEP_FOLLOWS = 'f', /* OnSuccess= or OnFailure= starts it, or a unit that pulls it in. */
    /* A service that only the job uses, and that may never exit, or a unit that it pulls in. Its
     * start is confined, but a run neither waits for it nor stops it. */
    STEP_BACKGROUND = 'b',
};

struct step {
    struct step *next;
    struct service unit;
    enum step_kind kind;
    bool joins_job_slice; /* One cleanup record covers all such steps. */
};

struct job_plan {
    struct step *steps;
    bool timer_pulls_service; /* The timer has Requires= or Wants= on its own service. */
    const char *fault;        /* Why the job cannot be confined, with the remedy; or NULL. */
};

/* Make the plan for `timer` and its `service`, in the arena of the call. Returns 0 or -errno. */
int job_plan_make(struct driver *d, struct manager *m, const struct service *timer,
                  const struct service *service, struct job_plan *ret);
/* Set the fault of `plan` if one of the administrator's services pulls in a step too. systemd does
 * not name such a service as long as it is not loaded. Returns 0 or -ETIMEDOUT. */
int job_plan_check_unloaded_units(struct driver *d, struct manager *m,
                                  const struct service *service, struct job_plan *plan);

#endif
