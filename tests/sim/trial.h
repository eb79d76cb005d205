/* A trial: a new cluster with default settings runs a few services (services.h), and meets two to
 * four faults or acts of its operator. Most faults stay until nothing changes any more. Then all
 * is healed, and in the aftershock each service is killed once.
 *
 * The oracles of oracle.c watch a trial, too. Its own oracles know what the history did, and ask
 * the cluster only what an operator can. */
#ifndef HOLDFAST_SIM_TRIAL_H
#define HOLDFAST_SIM_TRIAL_H

#include "base/value.h"
#include "tests/sim/schedule.h"
#include "tests/sim/services.h"

enum {
    FAILOVER_S_MAX = 30, /* For a service that could run. */
    OUTAGE_S_MAX = 360,  /* For one that has failed, and for a problem after the healing. */
    AFTERSHOCK_S = 5,    /* A new cluster needs less than 1 s. */
    FORESEEN_S = 15,     /* A prediction is compared with what runs this long after the loss. */
};

/* trial_plan.c: get the plainest profile, with three machines; get what a seed decides. */
void trial_profile(struct profile *ret);
void trial_generate(struct schedule *ret, uint64_t seed);

/* trial.c */
void trial_run(const struct schedule *s);
/* The step `heal`: end all faults, but no act of the operator. */
void trial_heal(void);
/* Fail the trial. The message begins with the name of the `check`, and ends with the state of the
 * resources of `s`, unless that is NULL. */
void trial_fail(const char *check, const struct service *s, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The trial calls each oracle_look_…() four times a second. */

/* oracle_served.c: a wanted service that has a fit machine is served within FAILOVER_S_MAX, or
 * within OUTAGE_S_MAX if the service itself has failed. A start that hangs, and a suspended
 * predecessor that holds a lock, add their time. */
void oracle_forget_outages(void);
void oracle_look_served(void);
/* Return whether an outage lasts that has yet to end or to be judged. */
bool oracle_awaits_service(void);

/* oracle_truthful.c: while a wanted service has not been served for 20 s, each sound node names a
 * problem with it, or the act that explains it. */
void oracle_forget_silences(void);
void oracle_look_truthful(void);
/* Return whether all nodes answer, and name no problem. If the problems `are_overdue`, each one is
 * a failure. */
bool oracle_is_all_well(bool are_overdue);

/* oracle_foreseen.c: what `whatif.run` and `cluster.risk` say of a node's loss is what happens. */
void oracle_forget_predictions(void);
void oracle_predict_loss(struct machine *m);
/* A step was taken, of which no prediction can know. */
void oracle_on_step(void);
void oracle_look_foreseen(void);

#endif
