/* The table of checks, which has a row for everything that a node keeps finding out. The queue
 * (queue.h) runs the rows that are due, and the record (check_record.h) keeps their results.
 *
 * To add a check, give it an id here and a row in table.c, and write the row's `run`. */
#ifndef HOLDFAST_NODE_CHECKS_TABLE_H
#define HOLDFAST_NODE_CHECKS_TABLE_H

#include <stddef.h>
#include <stdint.h>

struct check_job;
struct node;
struct resource;

/* The ids travel between nodes, so add new ones at the end of the list. */
enum check_id : uint8_t {
    /* The status says that a node can fail safely only when all nodes have made these four. */
    CHECK_CONNECTIONS,
    CHECK_FENCING,
    CHECK_MACHINE,
    CHECK_RESOURCES,
    /* cluster.readiness shows these for each resource and standby. */
    CHECK_PREREQUISITES,
    CHECK_FILES,
    CHECK_WRITES,
    CHECK_PORTS,
    CHECK_CONFIGURATION,
    CHECK_FIREWALL,
    CHECK_PROBE,
    /* The rest serve warnings and other checks. */
    CHECK_DESCRIPTION,
    CHECK_DISK_GUARD,
    CHECK_ROOT_DIRECTORY,
    CHECK_CLOCK,
    CHECK_GUESTS,
    CHECK_SEARCH,
    CHECK_UNMANAGED,
    CHECK_DEFINITIONS,
    CHECK_BOOT_STOPS,
    CHECK_COUNT
};

enum row_scope {
    SCOPE_NODE,     /* The node has one job, whose results may be about any nodes or resources. */
    SCOPE_RESOURCE, /* The node has a job for each resource that the row covers. */
};

/* The limit that the queue applies to the jobs of resources. */
enum check_cost {
    COST_BATCH,   /* One process serves many jobs, which become due together. */
    COST_PROCESS, /* A job is a process. One is started each second for each urgency. */
    COST_CALL,    /* A job calls another node. Calls have the same limit, counted apart. */
    COST_PROBE,   /* Probes of agents and scripts have that limit, too. */
    COST_SYNC,    /* Tasks that update libvirt's copies of guests have that limit, too. */
    COST_COUNT
};

enum check_need {
    NEED_NOTHING, /* The results no longer hold, and are dropped. */
    NEED_WAIT,    /* The check cannot be made now, and its results stay. */
    NEED_RUN,     /* The check runs when it is due. */
};

struct check_row {
    const char *name; /* Stable, for programs. */
    enum row_scope scope;
    enum check_cost cost;
    unsigned period_ms;
    unsigned fault_period_ms; /* The period while the check has a fault; 0: `period_ms`. */
    unsigned limit_ms;        /* How long a run may take. */
    /* A fault counts when it has been found again this often, `confirm_ms` apart. */
    unsigned confirmations, confirm_ms;
    unsigned sent_max; /* How many results the other nodes get, apart from the defects. */
    bool starts_late;  /* The first run comes only after one period. */
    bool is_lasting;   /* The results of another node outlast its silence. */
    /* The row also runs on a node that is down or leaving, or is no possible owner. */
    bool is_for_all_nodes;
    /* The row whose `run` makes these results, too; 0: none. */
    enum check_id made_by;

    /* Start the check, and call check_job_finish() when it has ended, perhaps from inside. Without
     * this function, another row or module provides the results. */
    void (*run)(struct check_job *job, const struct resource *r);
    /* Return whether `self` has a job for `r`. Every row of SCOPE_RESOURCE with a `run` has this.
     */
    bool (*covers)(const struct node *self, const struct resource *r);
    /* Called every second; `r` is null with SCOPE_NODE. Without it, the answer is NEED_RUN. */
    enum check_need (*need)(struct check_job *job, const struct resource *r);
    /* Return whether the job's program must be killed now. It is called before the executor learns
     * of a new state, if it is set. */
    bool (*is_obsolete)(struct check_job *job);
    size_t state_bytes; /* The size of the job's `state`. */
    /* Called before a job is freed, if it is set. */
    void (*release)(struct check_job *job);

    /* The words for the status: "n2 has yet to TASK resource app", "n2 FINDING resource app". */
    const char *task, *finding;
};

extern const struct check_row check_table[CHECK_COUNT];

/* Return whether `n`, a standby of `r`, will sooner or later have a result of `check`. Pure. */
bool check_is_expected(const struct node *n, const struct resource *r, enum check_id check);

#endif
