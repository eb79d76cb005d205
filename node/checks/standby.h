/* Keeps checking whether this node could take over from another, and knows the results of all
 * nodes. table.h lists the checks, queue.h runs them, and check_record.h has their results.
 *
 * A check can be wrong, so the results are not in the state. verdict_report.h has what is
 * replicated of them. Three calls let one node's check ask another node:
 *
 *   peer.move_check  {resource, keeps_memory}  ->  {lack}
 *               a fresh check of the called node, before a planned move: node/checks/move_checker.h
 *   peer.running_xml  {resource}  ->  {xml}
 *               the running guest, from its owner; it is private, and only passed to the driver
 *   peer.config_test  {resource}  ->  {outcome}
 *               "passed" if the service's test of its configuration passes on its owner
 *
 * Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_STANDBY_H
#define HOLDFAST_NODE_CHECKS_STANDBY_H

#include <uv.h>

#include "node/checks/check_record.h"

struct executor;
struct recorder;
struct rpc_request;
struct standby;

/* What the checks of failover readiness need from the daemon. All pointers are borrowed. */
struct standby_config {
    uv_loop_t *loop;
    const struct config *file;
    struct replica *replica;
    struct relay *relay;
    struct peers *peers;
    uint32_t self;
    struct check_record *record; /* May be NULL. */
    const struct recorder *recorder;
    struct executor *executor;
};

struct standby *standby_open(const struct standby_config *config);
void standby_close(struct standby *s);
void standby_free(struct standby *s); /* Call after the event loop has exited. */

/* In all functions below, `s` may be NULL. */

const struct check_record *standby_record(const struct standby *s);
/* Call this after the state has changed, and before the executor learns of it. */
void standby_on_state_change(struct standby *s);
/* Start the calls and processes of batched jobs without waiting for the next tick. */
void standby_flush(struct standby *s);
/* Store the results that node `id` has sent in peer.lacks. */
void standby_on_peer_results(struct standby *s, uint32_t id, const struct value *params);
/* Set the function that runs the rows that are parts of a validation: node_checks.h. */
void standby_set_inspector(struct standby *s, void (*inspect)(struct check_job *job, void *data),
                           void *data);
/* Repeat the check of the prerequisites of `resource` soon if another check contradicts it. `lacks`
 * is whether that other check has found a prerequisite missing on this node. */
void standby_recheck_if_result_differs(struct standby *s, uint64_t resource, bool lacks);

/* Set the findings of this node's probes (copied). In CHECK_UNMANAGED, they replace those of the
 * search for the same resources. */
void standby_set_probed_services(struct standby *s, const struct check_results *own);
/* Search this node now for unmanaged services of the resources whose ids are in the array `ids`
 * (untrusted). Returns false if `s` is NULL or too many searches run. Otherwise `done` is called
 * once, perhaps from inside, and borrows `found`. */
typedef void (*standby_found_unmanaged)(const struct check_results *found, void *data);
bool standby_find_unmanaged(struct standby *s, const struct value *ids,
                            standby_found_unmanaged done, void *data);

/* Answer the three calls above. */
void standby_serve_move_check(struct standby *s, const struct value *params,
                              struct rpc_request *request);
void standby_serve_running_xml(struct standby *s, const struct value *params,
                               struct rpc_request *request);
void standby_serve_config_test(struct standby *s, const struct value *params,
                               struct rpc_request *request);

/* Write the node-independent input for a standby check of `r`, which need not exist yet. */
void standby_write_check_input(const struct cluster *c, const struct resource *r, struct sink *s);
/* Predict a disk's protection now, from the output of standby_write_check_input(). `done` is called
 * once: at once if too many such checks run. `guard->setting` is not filled in. */
typedef void (*standby_predicted)(const struct guard_prediction *guard, const char *text,
                                  void *data);
void standby_predict_disk_protection(struct standby *s, const struct value *question,
                                     standby_predicted done, void *data);
/* Run a check whose `question` has a `task`. `done` is called once, perhaps from inside, and
 * borrows what the check has printed. That is NULL if it has failed, or too many checks run. */
typedef void (*standby_task_done)(const char *output, void *data);
void standby_run_task(struct standby *s, const struct value *question, standby_task_done done,
                      void *data);

#endif
