/* SQL sessions with a server, by libpq. Each call has a timeout. A connection attempt or query that
 * times out keeps running, so a slow server does not get one new session after another. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SQL_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SQL_H

#include <libpq-fe.h>
#include <stdint.h>

/* A zeroed struct is a closed session. */
struct session {
    PGconn *conn;
    PostgresPollingStatusType polling;
    PGresult *result;     /* The last result of the last query. */
    uint64_t answered_ms; /* When the server last finished a query, by driver_clock_ms(). */
    bool is_refused;      /* The server itself has caused the last SQL_UNREACHED. */
    char error[256];      /* One-line error message, set by SQL_FAILED and SQL_UNREACHED. */
};

enum sql_outcome {
    SQL_DONE,
    SQL_SILENT,    /* The call has timed out. */
    SQL_FAILED,    /* The server has refused the query. */
    SQL_UNREACHED, /* The connection has failed, or was refused. The session is closed. */
};

/* Connect if needed, and run `query`. A late answer to an earlier query is discarded. */
enum sql_outcome sql_run(struct session *s, const char *conninfo, const char *query,
                         uint32_t limit_ms);
/* Keep waiting for a query that timed out (SQL_SILENT). SQL_FAILED if it was never sent. */
enum sql_outcome sql_await(struct session *s, uint32_t limit_ms);
void sql_close(struct session *s);
/* Return whether the session is logged in, and has no query in progress. */
bool sql_is_idle(const struct session *s);
/* Return whether lock_timeout is the cause of the last SQL_FAILED. */
bool sql_has_met_lock(const struct session *s);

/* Read a column of the query result after SQL_DONE. SQL NULL reads as "", 0 or false. */
const char *sql_text(const struct session *s, int row, const char *column);
uint64_t sql_number(const struct session *s, int row, const char *column);
bool sql_is_true(const struct session *s, int row, const char *column);

#endif
