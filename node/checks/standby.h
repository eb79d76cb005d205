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

struct command;
struct executor;
struct guest_tasks;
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
    struct guest_tasks *guest_tasks;
};

struct standby *standby_open(const struct standby_config *config);
void standby_close(struct standby *s);
void standby_free(struct standby *s); /* Call after the event loop has exited. */

/* In all functions below, `s` may be NULL. */

const struct check_record *standby_record(const struct standby *s);
/* Call this after `cmd` has changed the state, and before the executor learns of it. `cmd` is NULL
 * after any other change. */
void standby_on_state_change(struct standby *s, const struct command *cmd);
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

/* Answer the three calls above. */
void standby_serve_move_check(struct standby *s, const struct value *params,
                              struct rpc_request *request);
void standby_serve_running_xml(struct standby *s, const struct value *params,
                               struct rpc_request *request);
void standby_serve_config_test(struct standby *s, const struct value *params,
                               struct rpc_request *request);

#endif
