/* Counts what only a running daemon sees, for the call node.metrics (docs/reference/metrics.md).
 *
 * The counts belong to this process: they begin at 0, are not stored, and decide nothing. What
 * follows from commands is counted only once the replica is live, so a daemon that reads its log
 * again does not count the past again. Memory is bounded by the numbers of groups, calls and
 * causes, and by METRICS_RESTARTED_MAX. Loop thread. */
#ifndef HOLDFAST_NODE_REPLICA_METRICS_H
#define HOLDFAST_NODE_REPLICA_METRICS_H

#include <stdint.h>

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/replica/history/story.h"

struct metrics;
struct rpc_request;

/* The most resources with a restart counter. Deleting a resource frees its counter. */
enum { METRICS_RESTARTED_MAX = 2000 };

struct metrics *metrics_new(uint32_t self);
/* Free the metrics. Call this only after all API requests have been answered. */
void metrics_free(struct metrics *m);

void metrics_on_renewal(struct metrics *m, uint64_t left_ms, uint32_t lease_ms);
/* Count an expiry of this node's lease. `cause` must satisfy cause_is_lapse(). */
void metrics_on_lease_expiry(struct metrics *m, enum cause cause);
void metrics_on_resources_suspended(struct metrics *m, unsigned count);
/* Get why the lease expired when resources were last suspended; CAUSE_NONE: not known. */
enum cause metrics_get_suspension_cause(const struct metrics *m);
/* Count changes of the Raft leader. `leader` is 0 if none is known. */
void metrics_on_leadership(struct metrics *m, uint32_t leader, uint64_t term);
/* Count the API `request` by its result code, once it is answered. `method` is a static string. */
void metrics_on_request(struct metrics *m, const char *method, struct rpc_request *request);
void metrics_on_group_back_online(struct metrics *m, enum story_kind kind, uint64_t away_ms);
/* Count the moves and restarts of the command just applied to `c`, unless replaying (!`live`). */
void metrics_on_command(struct metrics *m, const struct cluster *c, bool live);
void metrics_on_snapshot_restored(struct metrics *m, const struct cluster *c);

void metrics_write_node(const struct metrics *m, struct sink *s);
void metrics_write_group(const struct metrics *m, uint64_t id, struct sink *s);
/* Write a map from the name of each restarted resource to its restart count. */
void metrics_write_restarts(const struct metrics *m, const struct cluster *c, struct sink *s);

#endif
