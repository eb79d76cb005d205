/* The connections of the API. Only files that send on a connection, or take it over, need this
 * header: the handlers of all other calls need only struct request. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_CONNECTION_H
#define HOLDFAST_NODE_CALLS_SERVER_CONNECTION_H

#include "net/rpc/gate.h"
#include "node/calls/server/audit_log.h"
#include "node/calls/server/recent_callers.h"
#include "node/calls/server/request.h"

struct dismissal {
    uint32_t code;
    char *why;         /* Why the client is being disconnected (owned); NULL: it is not. */
    uint64_t until_ms; /* Deadline for answering pending calls before the close; 0: no wait. */
};

struct connection {
    struct api *api;
    struct rpc_conn *rpc;
    struct caller caller;
    uint64_t accepted_ms;  /* Time of accept() by clock_slewed_ms(), as for process start times. */
    bool follows;          /* The client has called events.follow. */
    bool with_candidates;  /* Include the candidate nodes in placement events. */
    uint64_t last_event;   /* Only events with a higher number are sent to the client. */
    bool with_registry;    /* The client has subscribed to registry changes. */
    uint64_t last_change;  /* Number of the last registry change sent to the client. */
    bool admitted;         /* An API call that needs a permission has been served. */
    uint64_t calls;        /* Requests that have arrived. */
    struct arena web_user; /* Memory for the strings and gids of caller.author (identity.assume). */
    struct recent_callers_hint sighting;
    struct dismissal dismissal;
    enum rpc_rank rank; /* The priority that limits.c has requested from net/rpc/gate.h. */
    bool is_over_limit; /* The connection limit for that priority was reached. */
    struct connection *next, **at;
    struct connection *prev_follower, *next_follower;
};

/* server.c: get the connection on which `r` has just arrived. */
struct connection *connection_of(const struct request *r);

/* caller.c: fill in c->caller, once the first message has arrived. */
void connection_identify(struct connection *c);
/* Record that `c` makes an API call that needs a permission. The first is logged as a login. */
void connection_record_access(struct connection *c);
/* Disconnect a client: stop its events and, once its pending calls are answered or after a second,
 * send it `why` and close the connection. */
void connection_disconnect(struct connection *c, uint32_t code, const char *why);

void stop_following_events(struct connection *c);

/* dispatch.c: the handlers of all connections; `data` is the struct api. */
void dispatch_request(struct rpc_conn *conn, struct rpc_request *rpc, const char *method,
                      const struct value *params, void *data);
void dispatch_notification(struct rpc_conn *conn, const char *method, const struct value *params,
                           void *data);
/* Authorize a deferred API call again, and serve or refuse it. With `may_wait`, the call may be
 * deferred once more: see permission_recheck.h. */
void dispatch_deferred_request(const struct request *held, bool may_wait);

/* Answer `r` with success, and take its connection from the server: see rpc_detach(). */
void connection_detach(const struct request *r, void (*done)(uv_stream_t *stream, void *data),
                       void *data);
/* The handler of raft.connect: Raft takes the connection over. */
void serve_raft(const struct request *r);

#endif
