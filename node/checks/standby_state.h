/* What the queue and the rows of the table of checks share. */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_STATE_H
#define HOLDFAST_NODE_CHECKS_STANDBY_STATE_H

#include "groupmgr/groupmgr.h"
#include "node/checks/files/comparer.h"
#include "node/checks/queue.h"
#include "node/checks/standby_check.h"
#include "node/checks/unmanaged/probes.h"

struct standby {
    struct standby_config config;
    uv_timer_t timer;
    bool closing;
    struct check_queue queue;
    uint64_t root_directory; /* The result of identify_root_directory(). */
    struct survey_queue *describing, *comparing;
    struct specification_call *specification_calls;
    struct comparer comparer;
    void (*inspect)(struct check_job *job, void *data);
    void *inspector;

    struct check_process *processes;
    struct unmanaged_state unmanaged;
    unsigned requested_checks, served_checks, served_firewall_tests; /* How many are running. */

    /* The exchange of results. */
    uint64_t send_at_ms;
    uint64_t incarnations; /* The sum of those of all nodes when the results were last sent. */
    struct received {
        uint32_t node; /* 0: this entry is free. */
        uint64_t at_ms;
    } received[NODES_MAX];
};

#endif
