/* Limits callers, so that none can make this node lose its lease. This file has the numbers of
 * docs/reference/security.md, and gives each connection its priority ("rank") and quota ("share").
 * net/rpc/gate.h enforces them. Loop thread. */
#ifndef HOLDFAST_NODE_SERVER_LIMITS_H
#define HOLDFAST_NODE_SERVER_LIMITS_H

#include <stdbool.h>

struct api;
struct connection;
struct connection;
struct request;
struct rpc_request;

/* The daemon raises its limit of open files to this. With a lower one it takes fewer callers. */
enum { LIMITS_OPEN_FILES = 16384 };

/* Put the servers of `a` under the limits. Call limits_close() after closing them. */
void limits_open(struct api *a);
void limits_close(struct api *a);

/* Answer `r` with RPC_S_SERVER_TOO_BUSY, and return true, if its caller has permissions but there
 * is no capacity for its connection. */
bool limits_refuse_call(const struct request *r);
/* Refuse `r` if there is no capacity for one more follower of events. Otherwise count the caller as
 * one, until its connection closes. */
bool limits_refuse_follower(const struct request *r);

/* Call `work`, which answers `r`, in the time slice of its caller: see rpc_gate_defer(). */
void limits_defer(struct rpc_request *r, void (*work)(void *data), void *data);

/* Update the priority and quota of `c`. Also needed if only the caller's name has changed. */
void limits_update_rank(struct connection *c);

#endif
