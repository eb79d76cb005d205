/* The connections of the API. Only files that send on a connection, or take it over, need this
 * header: the handlers of all other calls need only struct request. */
#ifndef HOLDFAST_NODE_SERVER_CONNECTION_H
#define HOLDFAST_NODE_SERVER_CONNECTION_H

#include "net/rpc/gate.h"
#include "node/server/audit_log.h"
#include "node/server/recent_callers.h"
#include "node/server/request.h"

/* Why a connection is being closed. */
struct dismissal {
    uint32_t code;
    char *why;         /* Owned; NULL: it is not being closed. */
    uint64_t until_ms; /* The caller waits for its answers until then; 0: it does not wait. */
};

struct connection {
    struct api *api;
    struct rpc_conn *rpc;
    struct caller caller;
    uint64_t accepted_ms; /* By clock_slewed_ms(), like the start of a process. */
    bool follows;         /* The client has called events.follow. */
    bool with_candidates; /* Placement events are sent with their candidates. */
    uint64_t last_event;  /* Events up to this number are not sent, or not again. */
    bool with_registry;   /* The follower gets the changes of the registry, */
    uint64_t last_change; /* and has been sent those up to this number. */
    bool admitted;        /* A call that needs access has been served. */
    uint64_t calls;       /* Requests that have arrived. */
    struct arena web_user; /* Texts and groups of caller.author, after identity.assume. */
    struct recent_callers_hint sighting;
    struct dismissal dismissal;
    enum rpc_rank rank;  /* The rank that limits.c has asked the gate for. */
    bool is_over_limit;  /* The gate had no capacity for that rank. */
    struct connection *next, **at;
    struct connection *prev_follower, *next_follower;
};

/* server.c: get the connection on which `r` has just arrived. */
struct connection *connection_of(const struct request *r);

/* caller.c: fill in c->caller, once the first message has arrived. */
void connection_identify(struct connection *c);
/* Note that a call which needs read or full access is served. The first one is a login. */
void connection_record_access(struct connection *c);
/* Send no more events. Once the calls under way are answered, or after a second, send the caller
 * `why`, and close the connection. */
void connection_dismiss(struct connection *c, uint32_t code, const char *why);

/* server.c: send no more events to `c`, if it follows them. */
void stop_following_events(struct connection *c);

/* dispatch.c: the handlers of all connections; `data` is the struct api. */
void dispatch_request(struct rpc_conn *conn, struct rpc_request *rpc, const char *method,
                      const struct value *params, void *data);
void dispatch_notification(struct rpc_conn *conn, const char *method, const struct value *params,
                           void *data);
/* Check a call that has waited, and serve or refuse it. With `may_wait`, it may wait once more: see
 * permission_recheck.h. */
void dispatch_again(const struct request *held, bool may_wait);

/* The handler of raft.connect: Raft takes the connection over. */
void serve_raft(const struct request *r);

#endif
