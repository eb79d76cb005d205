/* Code that disk.test and disk.release share: locks in the replicated state, disk operations
 * ("steps") on nodes, and the answer.
 *
 * Invariant: no resource starts on the disk while a step may change it. Such a step runs under
 * fresh locks (groupmgr/commands/groups/disk_lock.c), which are not released if it stays
 * unanswered. They expire long after its node has killed the step, and not at all while that node
 * is lost.
 *
 * A job runs one operation at a time. A function that takes `next` calls it on success, and else
 * finishes and frees the job. No pointer into the state is kept. */
#ifndef HOLDFAST_NODE_CALLS_DISKS_JOB_H
#define HOLDFAST_NODE_CALLS_DISKS_JOB_H

#include "groupmgr/state/resources/disk_fencing.h"
#include "node/calls/disks/disks.h"
#include "node/calls/server/deferred.h"
#include "resources/schema/disk_step.h"

typedef void disk_job_fn(struct disk_job *j);

struct disk_user { /* A disk resource, possibly on the disk that the job works on. */
    uint64_t id;
    const char *device;
    enum disk_place place;
    bool needs_lock;
    uint32_t flags; /* Flags for the resource's next DISK_LOCK command. */
    uint64_t lock;  /* Id of the disk lock; 0: not locked. */
};

struct disk_job {
    struct deferred *call;
    struct arena *arena;
    disk_job_fn *next, *report; /* `report` answers the caller. */
    uint32_t code;              /* Error code of the first failure. */
    const char *error;

    const char *device;
    uint16_t tag;
    struct disk_user *users, *named; /* `named` is the resource that the call names, or NULL. */
    unsigned user_count, cursor;
    uint64_t client, seq;
    bool is_finishing, keeps_locks;

    struct disk_site {
        uint32_t node;
        const char *name;
        const struct value *found; /* The node's result of inspecting the disk. */
    } sites[NODES_MAX], *site;     /* `site` is the node that ran the last step. */
    unsigned site_count;
    enum disk_step_action action;
    enum disk_step_result result;
    const struct value *answer;
    uint64_t holder, key; /* Reservation keys for the next disk operation. */

    struct {
        unsigned turn, former;
        bool was_free, forgets, cannot_abort;
        struct disk_site *owner;
    } test;
    struct {
        disk_deletion_done done;
        void *data;
        bool has_disk_below; /* The resource depends on a disk that stays reserved. */
    } deletion;
};

struct disk_job *disk_job_new(const struct request *r, disk_job_fn *report);
const struct cluster *disk_job_get_cluster_state(const struct disk_job *j);
/* Bring the replica up to date, and list the disk resources. Call it only before locking any. */
void disk_job_refresh_state(struct disk_job *j, disk_job_fn *next);
void disk_job_add_node(struct disk_job *j, const struct node *n);
/* Make the job work on the disk of the resource `r`; fail the job if `r` reserves no disk. */
void disk_job_set_resource(struct disk_job *j, const struct resource *r);
/* Schedule the resource `u` to be locked. Fail the job if that resource may be using the disk. */
void disk_job_require_idle(struct disk_job *j, struct disk_user *u);
/* Take or renew the locks that keep resources from starting on the disk. */
void disk_job_lock(struct disk_job *j, disk_job_fn *next);
/* Run a disk operation on the node `site`. `next` is also called if the node reports a failure. */
void disk_job_step(struct disk_job *j, struct disk_site *site, enum disk_step_action action,
                   disk_job_fn *next);
/* Fail the job unless the last disk operation has succeeded and has found the disk unused. */
void disk_job_check_step_result(struct disk_job *j);
/* Record an error of the disk job. Only the first error is kept. */
void disk_job_fail(struct disk_job *j, uint32_t code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Release the locks, answer the caller, and free the job. */
void disk_job_finish(struct disk_job *j);
void disk_job_reply(struct disk_job *j, void (*write_result)(struct disk_job *j, struct sink *s));

#endif
