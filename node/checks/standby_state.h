/* What the queue and the rows of the table of checks share. */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_STATE_H
#define HOLDFAST_NODE_CHECKS_STANDBY_STATE_H

#include "groupmgr/groupmgr.h"
#include "node/checks/queue.h"
#include "node/checks/standby_check.h"

enum { LACK_BYTES_MAX = 500, REQUESTS_MAX = 8 };

struct standby {
    struct standby_config config;
    uv_timer_t timer;
    bool closing;
    struct check_queue queue;
    uint64_t root_directory; /* The result of identify_root_directory(). */
    struct describer *describer;
    struct comparer *comparer;
    void (*inspect)(struct check_job *job, void *data);
    void *inspector;

    /* The search for unmanaged services: standby_unmanaged.c. */
    struct unmanaged_state {
        struct check_results in_pass, probed; /* The findings of the present pass; of the probes. */
        uint64_t next_group; /* The id of the group with which the pass goes on; 0: none. */
        struct unmanaged_search *searches;
        unsigned search_count;
    } unmanaged;

    /* Checks on request, and for other nodes. */
    struct requested {
        struct standby_check *check; /* NULL: this entry is free. */
        standby_predicted done;
        standby_task_done printed;
        void *data;
    } requested[REQUESTS_MAX];
    struct served_check *served_checks;
    unsigned served_firewall_tests;

    /* The exchange of results. */
    uint64_t send_at_ms;
    uint64_t incarnations; /* The sum of those of all nodes when the results were last sent. */
    struct received {
        uint32_t node; /* 0: this entry is free. */
        uint64_t at_ms;
    } received[NODES_MAX];
};

void standby_kill_served_checks(struct standby *s);
void standby_kill_unmanaged_searches(struct standby *s);

#endif
