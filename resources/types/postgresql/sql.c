#include "resources/types/postgresql/sql.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "resources/driver/driver.h"
#include "resources/schema/quote.h"

static bool wait_for_socket(const struct session *s, short events, uint64_t end_ms)
{
    uint64_t now_ms = clock_boot_ms();

    return poll(&(struct pollfd){.fd = PQsocket(s->conn), .events = events}, 1,
                end_ms > now_ms ? (int)(end_ms - now_ms) : 0) > 0;
}

static void save_error_message(struct session *s, const char *text)
{
    const char *refusal = strstr(text, "FATAL:"); /* libpq prints a line for each host tried. */
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    /* The server's errors may quote its configuration. Those of libpq name only the address. */
    if (refusal != NULL || !text_starts_with(text, "connection to server "))
        text = quote_first_line(refusal != NULL ? refusal : text, &a);
    snprintf(s->error, sizeof s->error, "%.*s", (int)strcspn(text, "\n"), text);
}

static enum sql_outcome close_after_error(struct session *s)
{
    /* In each language, only the severity of a server's error is followed by two spaces. */
    s->is_refused = strstr(PQerrorMessage(s->conn), ":  ") != nullptr;
    save_error_message(s, PQerrorMessage(s->conn));
    sql_close(s);
    return SQL_UNREACHED;
}

static void ignore_notice(void *, const char *) {}

static enum sql_outcome connect_until(struct session *s, const char *conninfo, uint64_t end_ms)
{
    if (s->conn == NULL) {
        s->conn = PQconnectStart(conninfo);
        s->polling =
            PQstatus(s->conn) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
        PQsetNoticeProcessor(s->conn, ignore_notice, NULL);
    }
    while (s->polling != PGRES_POLLING_OK) {
        if (s->polling == PGRES_POLLING_FAILED)
            return close_after_error(s);
        if (!wait_for_socket(s, s->polling == PGRES_POLLING_READING ? POLLIN : POLLOUT, end_ms))
            return SQL_SILENT;
        s->polling = PQconnectPoll(s->conn);
    }
    return SQL_DONE;
}

static enum sql_outcome await_result_until(struct session *s, uint64_t end_ms)
{
    for (;;) {
        while (PQisBusy(s->conn) != 0) {
            if (!wait_for_socket(s, POLLIN, end_ms))
                return SQL_SILENT;
            if (PQconsumeInput(s->conn) == 0)
                return close_after_error(s);
        }
        PGresult *next = PQgetResult(s->conn);

        if (next == NULL)
            break;
        PQclear(s->result);
        s->result = next;
    }
    if (PQstatus(s->conn) != CONNECTION_OK)
        return close_after_error(s);
    s->answered_ms = driver_clock_ms();
    if (PQresultStatus(s->result) != PGRES_FATAL_ERROR)
        return SQL_DONE;
    save_error_message(s, PQresultErrorMessage(s->result));
    return SQL_FAILED;
}

static bool query_is_in_progress(const struct session *s)
{
    return s->polling == PGRES_POLLING_OK && PQtransactionStatus(s->conn) == PQTRANS_ACTIVE;
}

enum sql_outcome sql_await(struct session *s, uint32_t limit_ms)
{
    return query_is_in_progress(s) ? await_result_until(s, clock_boot_ms() + limit_ms) : SQL_FAILED;
}

enum sql_outcome sql_run(struct session *s, const char *conninfo, const char *query,
                         uint32_t limit_ms)
{
    uint64_t end_ms = clock_boot_ms() + limit_ms;
    enum sql_outcome outcome = query_is_in_progress(s) ? await_result_until(s, end_ms)
                                                       : connect_until(s, conninfo, end_ms);

    if (outcome == SQL_SILENT || outcome == SQL_UNREACHED)
        return outcome;
    return PQsendQuery(s->conn, query) != 0 ? await_result_until(s, end_ms) : close_after_error(s);
}

void sql_close(struct session *s)
{
    PQclear(s->result);
    PQfinish(s->conn);
    s->result = NULL;
    s->conn = NULL;
    s->polling = PGRES_POLLING_FAILED;
}

bool sql_is_idle(const struct session *s)
{
    return s->polling == PGRES_POLLING_OK && !query_is_in_progress(s);
}

bool sql_has_met_lock(const struct session *s)
{
    const char *state = PQresultErrorField(s->result, PG_DIAG_SQLSTATE);

    return state != NULL && strcmp(state, "55P03") == 0;
}

const char *sql_text(const struct session *s, int row, const char *column)
{
    return row < PQntuples(s->result) ? PQgetvalue(s->result, row, PQfnumber(s->result, column))
                                      : "";
}

uint64_t sql_number(const struct session *s, int row, const char *column)
{
    return strtoull(sql_text(s, row, column), NULL, 10);
}

bool sql_is_true(const struct session *s, int row, const char *column)
{
    return sql_text(s, row, column)[0] == 't';
}
