/* The audit log: logins, refusals and uses of tokens, as lines of this node's own log.
 *
 *   WARN n1 access: refused: ops from 10.0.0.7:51234: group.move: ops may read, not change. ...
 *   WARN n1 access: refused 41 more times: ops from 10.0.0.7: group.move
 *
 * Unauthenticated clients decide how much there is to write. So the audit log is never replicated,
 * takes a fixed amount of memory, and limits its lines. Entries with equal kind, `who`, host and
 * `what` are counted, and the count is written at growing intervals. Each kind has its own limits,
 * so a flood of refusals hides no login.
 *
 * Invariant: each entry is written as a line, or is part of exactly one count that is written by
 * the time of audit_log_close(). Loop thread. Handlers of calls use audit_request() (server.h). */
#ifndef HOLDFAST_NODE_CALLS_SERVER_AUDIT_LOG_H
#define HOLDFAST_NODE_CALLS_SERVER_AUDIT_LOG_H

#include <uv.h>

enum audit_log_kind { AUDIT_LOG_LOGIN, AUDIT_LOG_REFUSAL, AUDIT_LOG_TOKEN, AUDIT_LOG_KIND_END };

enum {
    AUDIT_LOG_LINES_AT_ONCE = 256, /* Burst limit for each kind; then one more line per second. */
    AUDIT_LOG_COUNT_FIRST_MS = 1000,
    AUDIT_LOG_COUNT_MS_MAX = 600000,
};

/* An audit log entry. The texts may be untrusted: they are truncated, and all but printable ASCII
 * becomes '?'. They must hold no secret. */
struct audit_log_entry {
    enum audit_log_kind kind;
    const char *who;     /* "ops", "uid:1000". */
    const char *from;    /* "10.0.0.7:51234"; NULL: the Unix socket. */
    const char *what;    /* Usually the method. */
    const char *outcome; /* The result, as a sentence. */
};

struct audit_log;

struct audit_log *audit_log_open(uv_loop_t *loop);
void audit_log_close(struct audit_log *j); /* Logs pending repeat counts; drops later entries. */
void audit_log_free(struct audit_log *j);  /* Call after the event loop has exited. */

void audit_log_add(struct audit_log *j, const struct audit_log_entry *e);

#endif
