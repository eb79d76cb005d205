/* Runs one verb of resources/inspect/survey.h for the resources that wait for it: one process
 * at a time, for many resources at once, in the order of their arrival.
 *
 * Routine work takes at most a fifth of the time, so with many resources each is served less often.
 * A resource whose files hang goes last in its process, and so cannot starve the others. Loop
 * thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_SURVEY_QUEUE_H
#define HOLDFAST_NODE_CHECKS_FILES_SURVEY_QUEUE_H

#include "node/checks/queue.h"

struct survey_queue;

/* A resource's place in a queue. Embed it, zeroed, and set `job`. */
struct survey_job {
    struct check_job *job;
    bool is_queued, is_running;
    bool is_urgent;  /* The job is queued, and somebody waits for it. */
    unsigned stalls; /* How often in a row the process has hung or died at this resource. */
    struct survey_job *prev, *next;
};

struct survey_plan {
    enum check_id check;
    const char *verb;
    /* Write the job's item of `resources`, and return true; or return false to drop the job. */
    bool (*write)(struct survey_job *job, struct sink *s);
    /* Called once for each item that was written, unless the job is queued again without having
     * been reached, or the queue is closed. `result` is NULL if the process has failed. */
    void (*finished)(struct survey_job *job, const struct value *result);
};

/* Get the defects in the `result` of a resource, with their checks and ranks. Release the list. */
struct check_results survey_read_defects(const struct value *result);

/* `config` and `plan` are borrowed. */
struct survey_queue *survey_queue_new(const struct standby_config *config,
                                      const struct survey_plan *plan);
void survey_queue_close(struct survey_queue *q);
void survey_queue_free(struct survey_queue *q); /* Call after the event loop has exited. */

/* Queue `job`, unless it is queued. It may be running, and then runs again. */
void survey_queue_add(struct survey_queue *q, struct survey_job *job, bool is_urgent);
/* Let a process soon delete the cached files of resources that no longer exist. */
void survey_queue_prune(struct survey_queue *q);
/* Start a process if one is due. Call this regularly, and after adding urgent jobs. */
void survey_queue_run(struct survey_queue *q);

#endif
