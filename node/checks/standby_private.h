/* Shared by standby.c (what is checked when), standby_check.c (one check) and standby_peers.c (the
 * exchange of results). */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_PRIVATE_H
#define HOLDFAST_NODE_CHECKS_STANDBY_PRIVATE_H

#include "groupmgr/groupmgr.h"
#include "node/checks/files/exchange.h"
#include "node/checks/guest_summaries.h"
#include "node/checks/same_files.h"
#include "node/checks/standby_check.h"
#include "node/checks/unmanaged/unmanaged.h"

enum {
    LACK_BYTES_MAX = 500,
    LACKS_PER_NODE_MAX = 100, /* Most missing prerequisites reported at a time. */
    PREDICTIONS_PER_NODE_MAX = 256,
    REQUESTS_MAX = 8,
    SERVED_COMPARISONS_MAX = 32,
};

struct unmanaged_state {
    struct check_results findings;         /* Of all nodes. */
    struct check_results in_pass;          /* The findings of this node's current pass. */
    struct check_results searched, probed; /* The two parts of this node's `findings`. */
    uint64_t next_group;          /* Id of the group with which the pass goes on; 0: none. */
    uint64_t passed_ms, pause_ms; /* When the last pass ended, and the time until the next. */
    bool is_searching;            /* A search of the pass is running. */
    struct unmanaged_search *searches;
    unsigned search_count;
};

struct standby {
    struct standby_config config;
    uv_timer_t timer;
    bool closing;
    struct checked_resource *resources; /* Hash table, keyed by resource id. */
    uint64_t next_group;                /* Id of the next group to visit; 0: the first. */
    uint64_t pass;
    unsigned running;
    bool changed; /* Check results have changed since they were published. */
    struct check_results lacks, predictions, hashes, definitions, boot_stops;
    struct same_files_run *hashing; /* The running hashing of SameFiles, or NULL. */
    uint64_t hash_at_ms;
    struct check_results guests;
    struct summaries_run *summarizing; /* The process that summarizes the guests, or NULL. */
    uint64_t summarize_at_ms;
    struct file_exchange *files;
    struct unmanaged_state unmanaged;
    struct requested {               /* Checks on request, with one of the two callbacks. */
        struct standby_check *check; /* NULL: this entry is free. */
        standby_predicted done;
        standby_task_done printed;
        void *data;
    } requested[REQUESTS_MAX];
    struct served_comparison *served;   /* The calls of peer.compare that are being answered. */
    struct served_check *served_checks; /* standby_moves.c */
    struct evidence evidence;           /* The first entry is this node's. */
    unsigned deep_checks;               /* How many of the running checks are deep. */
    uint64_t send_at_ms;                /* When to send the results again. */
    uint64_t incarnations; /* The sum of those of all nodes when the results were last sent. */
    struct standby_clock clock;
    uint32_t clock_asked; /* The node whose time is awaited; 0: none. */
    uint64_t clock_asked_ms;
    struct received {
        uint32_t node; /* 0: this entry is free. */
        uint64_t at_ms;
        struct standby_clock clock;
    } received[NODES_MAX];
};

/* standby_clock.c */

void standby_compare_clock(struct standby *s);

/* standby_moves.c */

void standby_kill_served_checks(struct standby *s);

/* standby_unmanaged.c */

void standby_search_unmanaged_if_due(struct standby *s);
void standby_kill_unmanaged_searches(struct standby *s);

/* standby_peers.c */

/* Send this node's check results if they have `changed`, or are due to be repeated. Forget the
 * results of other nodes that have stopped repeating them. */
void standby_exchange_results(struct standby *s, bool changed);

#endif
