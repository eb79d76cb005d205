/* The record of what the checks (table.h) have found, on this node and on all others. The status,
 * cluster.readiness, the forecast and cluster.validate read it. It is not replicated.
 *
 * A node keeps all its own results. It shares a limited number with the others, in one message:
 *
 *   peer.lacks  {defects: [result], NAME: [result], ...}
 *
 * NAME is that of a row, and check_result_write() gives the form of a result. A node repeats the
 * message, and the others forget results that are not repeated. So lost messages and restarts need
 * no handling. Lists may name nodes and resources that are gone. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_CHECK_RECORD_H
#define HOLDFAST_NODE_CHECKS_CHECK_RECORD_H

#include "node/checks/check_results.h"

struct check_record;
struct cluster;

enum { DEFECTS_OF_KIND_MAX = 128 }; /* How many defects of each kind a node shares. */

struct check_record *check_record_new(uint32_t self);
void check_record_free(struct check_record *rec);

/* -------------------------------------------------------------------- reading
 * `rec` may be null, and is then empty. What is returned is borrowed until the next change. */

/* Get the shared results of `check` from all nodes, sorted. The defects are not among them. */
const struct check_results *check_record_list(const struct check_record *rec, enum check_id check);
/* Get the shared defects of all checks and nodes, sorted. */
const struct check_results *check_record_defects(const struct check_record *rec);
/* Get when `node` has last made a check of SCOPE_NODE completely; 0: it has not. */
uint64_t check_record_time_ms(const struct check_record *rec, uint32_t node, enum check_id check);

/* Get this node's results, sorted, with only the confirmed faults. With SCOPE_NODE, `resource` is
 * 0. The list is empty if the check has not been made. */
const struct check_results *check_record_own(const struct check_record *rec, enum check_id check,
                                             uint64_t resource);
/* Get the faults of the latest look, confirmed or not. */
const struct check_results *check_record_latest(const struct check_record *rec, enum check_id check,
                                                uint64_t resource);

/* What this node's confirmed results mean for a start of a resource here. */
enum start_verdict { VERDICT_FIT, VERDICT_DEFECT, VERDICT_NO_STORAGE };
enum start_verdict check_record_verdict(const struct check_record *rec, uint64_t resource);

/* -------------------------------------------------------------------- writing */

/* Replace this node's results by copies of `found`; null drops them. A fault counts only when the
 * row's number of later looks with `is_second_look` have found it again, and its end counts at
 * once. Returns whether a fault awaits such a look. Jobs use check_job_record() of queue.h instead.
 */
bool check_record_put(struct check_record *rec, enum check_id check, uint64_t resource,
                      const struct check_results *found, bool is_second_look);
/* Like check_record_put(), for one result that needs no confirmation. */
void check_record_note(struct check_record *rec, enum check_id check, uint64_t resource,
                       enum result_kind kind, const char *text);

/* Bring the shared lists up to date with the results of resources. Returns whether the other nodes
 * have something to learn since the last call. */
bool check_record_publish(struct check_record *rec);
/* Write this node's message. Returns whether it has a fault, or a fact that a warning may need. */
bool check_record_write(const struct check_record *rec, struct sink *s);
/* Replace the results of another node by those in `message`, which may be malformed. With null,
 * drop them, unless their row `is_lasting`. */
void check_record_read(struct check_record *rec, uint32_t node, const struct value *message);

#endif
