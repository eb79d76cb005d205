/* Follows the daemon on one connection, in a thread of its own, and wakes any number of threads
 * when something has changed. Connects again whenever the daemon is back. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_DAEMON_CHANGE_FEED_H
#define HOLDFAST_CLIENTS_WEB_DAEMON_CHANGE_FEED_H

#include "clients/web/daemon/daemon_client.h"
#include "clients/web/http/http.h"

struct changes;

struct change {
    uint64_t serial; /* Grows with each change; 0 before the first attempt to connect. */
    uint64_t index;  /* Of the newest event, or of the state at connection time. */
    uint64_t losses; /* How often the daemon has ceased to answer. */
    bool daemon;     /* The daemon answers. */
    bool quorum;     /* The daemon answers, and knows a leader. */
    char why[256];   /* If `daemon` is false: the reason. */
};

struct changes *changes_new(struct link *link);
/* Stop the thread. From now on changes_wait() returns false at once. */
void changes_stop(struct changes *c);
void changes_free(struct changes *c); /* After changes_stop(). */

/* Wait at most `timeout_ms` until the serial is another than `ret->serial`, and write the present
 * state to *ret. So a zeroed struct gets the state at once. Returns false after changes_stop(). */
bool changes_wait(struct changes *c, unsigned timeout_ms, struct change *ret);

/* The handlers of /api/v1/changes, /health and /ready. */
void changes_handle_stream(struct exchange *x);
void changes_handle_health(struct exchange *x);
void changes_handle_ready(struct exchange *x);

#endif
