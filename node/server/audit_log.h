/* The journal: logins, refusals and uses of tokens, as lines of this node's own log.
 *
 *   WARN n1 access: refused: ops from 10.0.0.7:51234: group.move: ops may read, not change. ...
 *   WARN n1 access: refused 41 more times: ops from 10.0.0.7: group.move
 *
 * Strangers decide how much there is to write. So the journal is never replicated, takes a fixed
 * amount of memory, and limits its lines. Entries with equal kind, `who`, host and `what` are
 * counted, and the count is written at growing intervals. Each kind has its own limits, so a flood
 * of refusals hides no login.
 *
 * Invariant: each entry is written as a line, or is part of exactly one count that is written by
 * the time of journal_close(). Loop thread. Handlers of calls use api_journal() (private.h). */
#ifndef HOLDFAST_NODE_SERVER_AUDIT_LOG_H
#define HOLDFAST_NODE_SERVER_AUDIT_LOG_H

#include <uv.h>

enum journal_kind { JOURNAL_LOGIN, JOURNAL_REFUSAL, JOURNAL_TOKEN, JOURNAL_KIND_END };

enum {
    JOURNAL_LINES_AT_ONCE =
        256, /* Of one kind. After these, one more line is allowed each second. */
    JOURNAL_COUNT_FIRST_MS = 1000,
    JOURNAL_COUNT_MS_MAX = 600000,
};

/* The texts may be a stranger's: they are cut, and all but printable ASCII becomes '?'. They must
 * hold no secret. */
struct journal_entry {
    enum journal_kind kind;
    const char *who;     /* "ops", "uid:1000". */
    const char *from;    /* "10.0.0.7:51234"; NULL: the Unix socket. */
    const char *what;    /* Usually the method. */
    const char *outcome; /* A sentence. */
};

struct journal;

struct journal *journal_open(uv_loop_t *loop);
void journal_close(struct journal *j); /* Writes all counts. Later entries are dropped. */
void journal_free(struct journal *j);  /* Once the loop has run. */

void journal_note(struct journal *j, const struct journal_entry *e);

#endif
