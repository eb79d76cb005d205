/* The queue that runs the rows of the table of checks (table.h) when they are due.
 *
 * The cost does not grow with the cluster: each tick visits a bounded number of resources, and
 * starts jobs within the limit of their enum check_cost. With many resources, each is checked less
 * often. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_QUEUE_H
#define HOLDFAST_NODE_CHECKS_QUEUE_H

#include <uthash.h>

#include "node/checks/standby_check.h"

/* One row for one resource, or for the node. It is not freed while it runs. */
struct check_job {
    struct standby *standby;
    enum check_id check;
    uint64_t resource; /* 0 with SCOPE_NODE. */
    /* The row's functions may set these. */
    uint64_t due_ms; /* By uv_now(); 0 asks for a run at once, or after the present one. */
    bool is_urgent;  /* A start has failed, and may wait for this check. */
    bool has_failed; /* The last run has left results out, and a validation must say so. */
    /* The row's functions may read these. */
    bool is_running;
    bool is_second_look;     /* This run can confirm a fault. */
    bool is_asked;           /* A validation waits for a run that begins after its question. */
    bool is_answering;       /* This run is that one. */
    uint64_t asked_until_ms; /* A validation may still read the results. */
    uint64_t began_ms;       /* When the latest run began; 0: there was none. */
    uint64_t changed_ms;     /* When a confirmed fault has last come, changed or gone. */
    bool has_fault;          /* A confirmed one. */
    uint64_t confirm_at_ms;  /* When a fault in doubt gets its next look; 0: there is none. */
    /* These are private to the queue. */
    uint64_t pass, inputs;
    bool has_recorded, is_in_doubt; /* Of the present run. */
    struct standby_check *program;
    struct check_job *prev, *next; /* In `with_program`. */
    UT_hash_handle hh;
    alignas(max_align_t) char state[]; /* The row's own; zeroed at first. */
};

struct check_queue {
    struct check_job *jobs[CHECK_COUNT]; /* Hash tables, keyed by resource. */
    uint64_t next_group;                 /* The id of the next group to visit; 0: the first. */
    uint64_t pass;
    struct check_job *with_program;
    unsigned running[COST_COUNT];
};

/* Start what is due. Call this every second. */
void queue_tick(struct standby *s);
/* Kill the programs of the jobs whose rows say that they are obsolete. */
void queue_kill_obsolete_checks(struct standby *s);
void queue_free(struct standby *s); /* Call after the event loop has exited. */

/* Get a job; null if there is none. */
struct check_job *queue_find(const struct standby *s, enum check_id check, uint64_t resource);
/* Like queue_find(), but add the job if the row covers `r`, which is null with SCOPE_NODE. */
struct check_job *queue_find_or_add(struct standby *s, enum check_id check,
                                    const struct resource *r);
/* Make a job due, if it exists. */
void queue_hurry(struct standby *s, enum check_id check, uint64_t resource);
/* Run a job now, whatever its cost, or else as soon as its present run has ended. */
void check_job_run_now(struct check_job *job);
/* Run a check of `r` now for a validation, even if `r` is offline. Once queue_has_answered(),
 * the results are those of check_record_latest(). */
void queue_ask(struct standby *s, enum check_id check, const struct resource *r);
bool queue_has_answered(const struct standby *s, enum check_id check, uint64_t resource);

/* ------------------------------------------------------ for a row's functions */

const struct standby_config *check_job_config(const struct check_job *job);
const struct cluster *check_job_cluster(const struct check_job *job);
/* Get the job's resource; null if it was deleted, or the daemon is stopping. */
const struct resource *check_job_resource(const struct check_job *job);
/* Make the job due if `inputs`, a digest of what its results depend on, has changed. Returns
 * whether it has. */
bool check_job_follow(struct check_job *job, uint64_t inputs);
/* Like standby_check_start(), with the job as `data`. Unless `done` ends the run, it must call
 * check_job_forget_program(). */
void check_job_start_program(struct check_job *job, const struct resource *r,
                             enum standby_depth depth, standby_check_done done);
void check_job_forget_program(struct check_job *job);

/* Record the results of the job's own row, or of one that it makes. Null drops them. */
void check_job_record(struct check_job *job, enum check_id check,
                      const struct check_results *found);
/* Like check_job_record(), for one result of the job's own row. */
void check_job_note(struct check_job *job, enum result_kind kind, const char *text);
/* Drop the results of all rows that the job makes. */
void check_job_forget(struct check_job *job);
/* End the run. The next one follows by the row's periods. */
void check_job_finish(struct check_job *job);
/* Like check_job_finish(), with another period. A fault in doubt still gets its look in time. */
void check_job_finish_with_period(struct check_job *job, unsigned period_ms);

#endif
