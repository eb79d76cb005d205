/* The small rows of the table of checks (table.h) that concern a whole node. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_NODE_CHECKS_H
#define HOLDFAST_NODE_CHECKS_NODE_CHECKS_H

#include "node/checks/queue.h"

/* CHECK_CONNECTIONS, CHECK_FENCING and CHECK_MACHINE are parts of a validation, and are run by the
 * function of standby_set_inspector(). Their faults have a node's id as `resource`. */
enum check_need inspection_need(struct check_job *job, const struct resource *);
void inspection_run(struct check_job *job, const struct resource *);

/* CHECK_RESOURCES sums up the checks of the resources for which this node stands by, so that the
 * status of any node can narrow its claims without asking. It has one result for each of the most
 * telling gaps, whose `check` has not passed. The check as a whole is as old as the oldest check of
 * prerequisites. */
enum { GAPS_LISTED_MAX = 32 };
enum check_need gaps_need(struct check_job *job, const struct resource *);
void gaps_run(struct check_job *job, const struct resource *);
/* Get the most telling gap that the results of `n` in `rec` leave for `r`. Its kind is
 * RESULT_FAULT, RESULT_NOT_POSSIBLE or RESULT_PENDING; or RESULT_PASSED if there is none. */
struct check_result gap_find(const struct check_record *rec, const struct node *n,
                             const struct resource *r);

/* CHECK_CLOCK compares the wall clock with that of the first node that is up. Its fault has that
 * node as `resource`, and the difference in milliseconds as `value`. */
void clock_run(struct check_job *job, const struct resource *);

/* CHECK_ROOT_DIRECTORY has this as its `value`. Nodes with the same one see the same files. */
uint64_t identify_root_directory(void);
void root_directory_run(struct check_job *job, const struct resource *);

#endif
