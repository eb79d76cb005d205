/* Counts what only a running daemon sees, for the call node.metrics (docs/reference/metrics.md).
 *
 * The counts belong to this process: they begin at 0, are not stored, and decide nothing. What
 * follows from commands is counted only once the replica is live, so a daemon that reads its log
 * again does not count the past again. Memory is bounded by the numbers of groups, calls and
 * causes, and by METRICS_RESTARTED_MAX. Loop thread. */
#ifndef HOLDFAST_NODE_REPLICA_METRICS_H
#define HOLDFAST_NODE_REPLICA_METRICS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/stories/story.h"

struct metrics;
struct rpc_request;

/* Resources whose restarts are counted. A further one is counted once another has been deleted. */
enum { METRICS_RESTARTED_MAX = 2000 };

struct metrics *metrics_new(uint32_t self);
/* Call it once all requests have been answered. */
void metrics_free(struct metrics *m);

/* A lease of `lease_ms` was renewed when `left_ms` of it were left. */
void metrics_on_renewal(struct metrics *m, uint64_t left_ms, uint32_t lease_ms);
/* This node's lease has expired, for a cause of which cause_is_lapse() is true. */
void metrics_on_lease_expiry(struct metrics *m, enum cause cause);
/* `count` resources are suspended on this node now. */
void metrics_on_suspended(struct metrics *m, unsigned count);
/* Get the cause of the last lease expiry since a suspension began; CAUSE_NONE: there was none. */
enum cause metrics_suspension_cause(const struct metrics *m);
/* `leader` leads in `term`; 0: no leader is known. */
void metrics_on_leadership(struct metrics *m, uint32_t leader, uint64_t term);
/* Count `request` when it is answered. `method` is static. */
void metrics_on_request(struct metrics *m, const char *method, struct rpc_request *request);
/* A group is online again after `away_ms`; it had gone offline in a story of `kind`. */
void metrics_on_group_back_online(struct metrics *m, enum story_kind kind, uint64_t away_ms);
/* A command was applied to `c`. Unless `live`, the log is only being read again. */
void metrics_on_command(struct metrics *m, const struct cluster *c, bool live);
/* The state was replaced by `c`. */
void metrics_on_restored(struct metrics *m, const struct cluster *c);

/* Add the counters of the whole node to an open map. */
void metrics_write_node(const struct metrics *m, struct sink *s);
/* Add the counters of group `id` to an open map. */
void metrics_write_group(const struct metrics *m, uint64_t id, struct sink *s);
/* Write a map from the names of the resources that were restarted to how often. */
void metrics_write_restarts(const struct metrics *m, const struct cluster *c, struct sink *s);

#endif
