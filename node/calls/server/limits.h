/* Limits callers, so that none can make this node lose its lease. This file has the numbers of
 * docs/reference/security.md, and gives each connection its priority ("rank") and quota ("share").
 * net/rpc/gate.h enforces them. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_LIMITS_H
#define HOLDFAST_NODE_CALLS_SERVER_LIMITS_H

struct api;
struct connection;
struct connection;
struct request;
struct rpc_request;

/* The daemon raises RLIMIT_NOFILE to this. With a lower limit it accepts fewer connections. */
enum { LIMITS_OPEN_FILES = 16384 };

/* Apply the connection limits to the RPC servers of `a`. Call limits_close() after they close. */
void limits_open(struct api *a);
void limits_close(struct api *a);

/* If the authorized caller of `r` is over its connection limit, answer RPC_S_SERVER_TOO_BUSY and
 * return true. */
bool limits_refuse_call(const struct request *r);
/* Refuse `r` if the limit of event subscribers is reached. Otherwise count the caller as a
 * subscriber until its connection closes. */
bool limits_refuse_subscriber(const struct request *r);

/* Call `work`, which answers `r`, in the time slice of its caller: see
 * rpc_defer_work_within_quota(). */
void limits_defer_work_within_quota(struct rpc_request *r, void (*work)(void *data), void *data);

/* Update the priority and quota of `c`. Also needed if only the caller's name has changed. */
void limits_update_priority(struct connection *c);

#endif
