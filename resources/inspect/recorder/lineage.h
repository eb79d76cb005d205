/* Knows where each process comes from: below which guardian it was forked, or in which cgroup.
 *
 * A process may be gone long before its file events are read. So the table is built from the
 * kernel's records of forks, and /proc is read only for processes that are older than those.
 *
 * Invariant: after lineage_update(), the table has every fork that happened before that call,
 * unless `is_incomplete`. A caller that reads file events first thus knows all their processes. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_LINEAGE_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_LINEAGE_H

#include <uthash.h>

#include "resources/inspect/recorder/sources.h"
#include "resources/inspect/start_record.h"

/* A guardian's child is a service's main process, a driver, or a command such as a health check. A
 * driver's child is an action of a script or an agent. */
enum { DEPTH_OF_CHILD = 1, DEPTH_OF_GRANDCHILD, DEPTH_BEYOND };

/* The part of a process's origin that its children inherit. Times are by clock_slewed_ms(). */
struct descent {
    pid_t guardian; /* The nearest guardian above the process; 0: none. */
    unsigned depth;
    uint64_t branch_ms[DEPTH_BEYOND]; /* When its ancestor at each depth was forked; 0: early. */
    bool is_check;                    /* The process belongs to a health check. */
};

struct lineage_process {
    pid_t pid, parent;
    uint64_t serial; /* Higher than its parent's, unless that id has been reused. */
    struct descent descent;
    bool is_guardian;
    bool was_seen_forking;
    uint64_t forked_ms, exited_ms; /* `exited_ms` 0: it has not exited. */
    char *cgroup;                  /* See lineage_find_cgroup(). */

    /* The remaining members are the caller's. They begin as zero. */
    bool has_run_program, is_in_executor;
    uint64_t reloads; /* The resource whose changed file it has opened. */
    const struct record_account *account;
    uint64_t account_batch;
    UT_hash_handle hh;
};

/* A zeroed struct is valid. */
struct lineage {
    struct lineage_process *processes;
    struct created_cgroup *cgroups;
    uint64_t last_serial;
    bool is_incomplete; /* Forks were missed, so an unknown process may belong to a service. */
};

void lineage_update(struct lineage *l, const struct record_sources *sources);
/* Find a process; NULL if it has exited unseen. Valid until lineage_prune() or lineage_clear(). */
struct lineage_process *lineage_find(struct lineage *l, pid_t pid);
/* Get the cgroup in which `p`, or else an ancestor, was first seen, as in /proc/PID/cgroup. NULL if
 * that is not known, or systemd is yet to move the process. */
const char *lineage_find_cgroup(struct lineage *l, struct lineage_process *p);
/* Forget the processes that have exited before `before_ms`. */
void lineage_prune(struct lineage *l, uint64_t before_ms);
/* Forget everything. Needed whenever forks go unreported, since process ids are reused. */
void lineage_clear(struct lineage *l);

#endif
