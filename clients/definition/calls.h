/* Shared parts of the files behind remote.h. Results are as there. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_CALLS_H
#define HOLDFAST_CLIENTS_DEFINITION_CALLS_H

#include "clients/common/tree.h"
#include "clients/definition/remote.h"

/* Get "cluster.toml:12" for a key of the definition; the path alone if its line is unknown. */
const char *planned_location(struct arena *a, const struct planned *p, const char *key);

/* Return whether the sorted `map` has `name`, or the set or resource that `name` is a copy of. */
bool has_name_or_original(const struct value *map, const char *name);

/* Read all that definition_plan() needs for `tree`. (answers.c) */
bool answers_for_plan(struct remote *r, const struct value *tree, struct cluster_answers *ret);

/* Read the object into `a`, with NOUN.get. (answers.c) */
bool remote_get(struct remote *r, const char *noun, const char *name, struct arena *a,
                const struct value **ret);

/* Get the index up to which the answers include all changes of settings; 0 below functional level
 * 3. It is that of cluster.get, which is read first. (answers.c) */
uint64_t answers_index(const struct cluster_answers *answers);

#define CREATED_MEANWHILE_REMEDY \
    "apply the file again; another client may be applying it at the same time"

/* (apply.c) */
bool step_is_creation(const struct step *step); /* Of a group or resource. */
bool step_is_start(const struct step *step);
bool step_is_stop(const struct step *step);
/* Get the key of the setting for which `step` was refused with `code`; NULL: unknown. (blame.c) */
const char *blamed_key(struct arena *a, const struct step *step, uint32_t code);
/* Sleep for `*pause_ms`, and make the next pause longer. Fails at the deadline. */
enum { POLL_MS_MIN = 5, POLL_MS_MAX = 250 };
bool remote_backoff(struct remote *r, const char *group, const char *cause, const char *remedy,
                    long *pause_ms);
const char *why_remedy(struct arena *a, const char *name);

/* ----------------------------------------------------------- apply_outcome.c */

/* Why a start or stop has failed. The texts are in the remote's arena. */
struct step_failure {
    uint32_t code;       /* 0: it has succeeded. */
    const char *outcome; /* NULL: the cluster has not decided one. */
    const char *about, *cause, *remedy;
};

/* Wait for the outcome of step `i`, a start or stop that was taken. A start that stays in the queue
 * is not waited for, and no failure. */
bool step_await(struct remote *r, const struct planned *p, unsigned i, struct step_failure *ret);
/* Fail if a resource that is to be offline may still run after an earlier attempt to stop it. The
 * plan has no step for that resource, but its starts may rely on the stop. */
bool earlier_stops_check(struct remote *r, const struct planned *p);
void step_failure_report(struct remote *r, const struct step_failure *f);

/* Simulate the steps in a dry run, and fill in their effects. (dry_run.c) */
bool planned_dry_run(struct remote *r, struct planned *p, const struct cluster_answers *answers);

/* Add the starts and stops in `answer` of whatif.run. (transitions.c) */
void transitions_add(struct arena *a, struct planned *p, const struct value *answer);
/* Drop repetitions, and warn if the list is incomplete. (transitions.c) */
void transitions_finish(struct arena *a, struct planned *p);

/* Update the goals' shortfalls from the dry run, and fill in `unstarted`. (shortfall.c) */
void shortfalls_update(struct arena *a, struct planned *p);
/* Get the command that fixes the shortfall of `goal`. (shortfall.c) */
const char *shortfall_remedy(struct arena *a, const struct goal *goal);

/* --------------------------------------------------------------- warnings.c */

/* Add the warning that `step` would be answered with. */
void warn_predicted(struct arena *a, struct planned *p, const struct step *step, const char *text);
/* Warn of each start that fails in `answer` of whatif.run, unless a warning from `first` on reports
 * the cause. `effects` must have the answer's groups. */
void warn_of_failing_starts(struct arena *a, struct planned *p, const struct value *answer,
                            uint32_t first);
/* Add to `stopped` the resources that are stopped in `answer` of whatif.run. */
void record_stopped_resources(struct arena *a, struct planned *p, const struct value *answer);
/* Sort `stopped`, and add a warning for each whose stop no difference or effect shows. */
void warn_of_implied_stops(struct arena *a, struct planned *p);
/* Warn of each step that gives its resource a disk or address which an earlier step gives to
 * another group, in another part of the dry run. `parts` has the part of each step. */
void warn_of_claim_conflicts(struct arena *a, struct planned *p, const unsigned parts[]);
/* Warn of each fence agent that the answering node lacks. */
bool warn_of_missing_agents(struct remote *r, struct planned *p);
/* Add and report the warning that a step was answered with, unless it was predicted. */
void warn_answered(struct remote *r, struct planned *p, const char *about, const char *text);

/* ------------------------------------------------------------ disk_guards.c */

bool disk_guards_predict(struct remote *r, struct planned *p);
/* Warn of the `guard` that a step was answered with, unless it was predicted. It may be NULL. */
void disk_guards_warn(struct remote *r, struct planned *p, const char *about,
                      const struct value *guard);

/* -------------------------------------------------------------- condition.c */

/* Record the plan's `index`, and the `changed_index` of each object of the plan. */
void expectations_init(struct arena *a, struct planned *p, const struct cluster_answers *answers);
/* Refuse the plan if one of its objects has changed since `approved_index`. */
bool check_approved_index(struct remote *r, const struct planned *p,
                          const struct cluster_answers *answers);
/* Get the `expect` of the step that is taken next; 0: none. */
uint64_t step_expected_index(const struct planned *p, const struct step *step);
/* Refuse a start or stop, which takes no `expect`, if another client has changed its object. */
bool check_step_precondition(struct remote *r, const struct planned *p, const struct step *step);
/* Update the expected indexes after `step` was applied as the command `index`. */
void expectations_update(struct planned *p, const struct step *step, uint64_t index);

#endif
