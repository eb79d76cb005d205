/* Follows the daemon's events on one connection, in a separate thread, and wakes all waiting
 * threads when the cluster changes. Reconnects whenever the daemon is back. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_DAEMON_CHANGE_FEED_H
#define HOLDFAST_CLIENTS_WEB_DAEMON_CHANGE_FEED_H

#include "clients/web/daemon/daemon_client.h"
#include "clients/web/http/http.h"

struct changes;

struct change {
    uint64_t serial; /* A counter of changes; 0 before the first attempt to connect. */
    uint64_t index;  /* The log index of the newest event, or of the state on connecting. */
    uint64_t losses; /* How often the daemon has ceased to answer. */
    bool daemon;     /* The daemon answers. */
    bool quorum;     /* The daemon answers, and knows a leader. */
    char why[256];   /* The reason why the daemon does not answer. */
};

struct changes *change_feed_new(struct daemon_link *link);
/* Stop the thread that follows the daemon. change_feed_wait() then returns false at once. */
void change_feed_stop(struct changes *c);
void change_feed_free(struct changes *c); /* Call change_feed_stop() first. */

/* Wait at most `timeout_ms` for a change newer than `ret->serial`, and write the current state to
 * *ret. A zeroed struct gets the state at once. Returns false after change_feed_stop(). */
bool change_feed_wait(struct changes *c, unsigned timeout_ms, struct change *ret);

/* The handlers of /api/v1/changes, /health and /ready. */
void serve_change_stream(struct exchange *x);
void serve_health_check(struct exchange *x);
void serve_readiness_check(struct exchange *x);

#endif
