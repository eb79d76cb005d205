#include "resources/types/postgresql/backups/backup.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

enum {
    LOOK_EVERY_MS = 450,
    PROBE_EVERY_MS = 10000, /* Each probe uses up a WAL segment or two. */
    /* Pages that were prepared during a backup keep its mark after it has ended. */
    REPROBE_EVERY_MS = 300000,
    PROBE_MS = 6000,
    PROBE_SWITCHES_MAX = 5,
    WAL_MARK_MAJOR_MAX = 18, /* A version that drops the mark would seem to be in a backup. */
};

#define SESSIONS_FILE "backup-sessions"
#define SESSIONS_CHARACTERS "0123456789.@,"

/* Get the sessions that may be in a backup, as lists of PID@START. Only roles that may take a
 * backup count, so that no other user can lock the copy. The arguments are the remembered sessions,
 * and the time before which calls are known to be over.
 *
 * pg_backup_start() forces a checkpoint, so a session that is newer than the last checkpoint is in
 * no backup. Holdfast's own clones lock nothing: an interrupted clone simply begins again. */
#define SESSIONS_QUERY                                                                             \
    "SELECT string_agg(id, ',' ORDER BY id) FILTER (WHERE NOT stops AND (id = ANY "                \
    "(string_to_array('%s', ',')) OR starts AND changed > %f)) AS callers, "                       \
    "string_agg(id, ',' ORDER BY id) FILTER (WHERE NOT stops AND backend_start < (SELECT "         \
    "checkpoint_time + interval '1 s' FROM pg_control_checkpoint())) AS suspects, "                \
    "bool_or(is_active AND (starts OR stops)) AS is_in_call, "                                     \
    "bool_or(is_pgbackrest) OR EXISTS (SELECT FROM pg_stat_replication WHERE state = 'backup' "    \
    "AND usename <> '" REPLICATION_USER "') AS is_shown, "                                         \
    "EXISTS (SELECT FROM pg_stat_replication WHERE state = 'backup') AS is_streamed, "             \
    "pg_size_bytes(current_setting('wal_buffers')) <= "                                            \
    "4 * pg_size_bytes(current_setting('wal_segment_size')) AS can_probe, "                        \
    "extract(epoch FROM now()) AS now FROM (SELECT backend_start, state = 'active' AS is_active, " \
    "application_name = 'pgBackRest [backup]' AS is_pgbackrest, "                                  \
    "pid || '@' || extract(epoch FROM backend_start) AS id, "                                      \
    "extract(epoch FROM state_change) AS changed, "                                                \
    "query ~* E'\\\\mpg_backup_start\"?\\\\s*\\\\(' AS starts, "                                   \
    "query ~* E'\\\\mpg_backup_stop\"?\\\\s*\\\\(' AS stops "                                      \
    "FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid WHERE pid <> pg_backend_pid() AND " \
    "backend_type = 'client backend' AND usename <> '" REPLICATION_USER "' AND (rolreplication "   \
    "OR has_function_privilege(usesysid, 'pg_backup_start(text, boolean)', 'EXECUTE'))) s"

/* Read the header of the last flushed WAL page. The flag 4, XLP_BKP_REMOVABLE, is in one of the two
 * bytes after the magic number. It is clear if a backup was running when the page was prepared. The
 * pages that a segment switch skips have no header. */
static const char page_query[] =
    "SELECT page - '0/0' AS position, get_byte(header, 0) <> 0 AS has_header, "
    "(get_byte(header, 2) | get_byte(header, 3)) & 4 = 0 AS is_marked, "
    "pg_current_wal_insert_lsn() - '0/0' + pg_size_bytes(current_setting('wal_buffers')) AS "
    "prepared FROM pg_current_wal_flush_lsn() flushed, "
    "LATERAL (SELECT flushed - 1 - mod(flushed - '0/1', current_setting('wal_block_size')::int) "
    "AS page) p, pg_walfile_name_offset(page + 1) f, "
    "pg_read_binary_file('pg_wal/' || file_name, file_offset - 1, 4) header";

/* Begin a new WAL segment, and write to it. The commit of the transaction flushes that record. */
static const char switch_query[] =
    "SELECT pg_switch_wal(), pg_create_restore_point('holdfast looks for a backup'), "
    "pg_current_xact_id()";

enum wal_mark { MARK_UNKNOWN, MARK_NO_BACKUP, MARK_BACKUP };

struct wal_page {
    enum wal_mark mark;
    uint64_t position;
    uint64_t prepared; /* The pages after this position have not been prepared yet. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    char *sessions; /* Sessions, one of them in a backup; NULL: SESSIONS_FILE has not been read yet.
                     */
    bool is_proved; /* The WAL has shown a backup since `sessions` last changed. */
    double over_s;  /* The server's time when the WAL last showed that no backup was running. */
    const char *reason;
    uint64_t looked_ms, probed_ms;
} backup;

/* --------------------------------------------------------------- WAL pages */

static struct wal_page read_last_wal_page(struct instance *in)
{
    const struct session *s = server_query(in, page_query);

    if (s == NULL)
        return (struct wal_page){MARK_UNKNOWN, 0, 0};
    enum wal_mark mark = sql_is_true(s, 0, "is_marked") ? MARK_BACKUP : MARK_NO_BACKUP;

    return (struct wal_page){sql_is_true(s, 0, "has_header") ? mark : MARK_UNKNOWN,
                             sql_number(s, 0, "position"), sql_number(s, 0, "prepared")};
}

/* Find out whether a backup runs now: skip the WAL pages that were prepared when `last` was read.
 */
static enum wal_mark probe_wal(struct instance *in, struct wal_page last)
{
    uint64_t begin_ms = clock_boot_ms();
    struct wal_page page = last;

    for (unsigned switches = 0; page.position <= last.prepared || page.mark == MARK_UNKNOWN;) {
        if (last.prepared == 0 || switches == PROBE_SWITCHES_MAX ||
            elapsed_ms(begin_ms) > PROBE_MS || directory_is_full(in))
            return MARK_UNKNOWN;
        if (page.prepared != 0) { /* Otherwise the server is still busy with the last switch. */
            server_query(in, switch_query);
            switches++;
        }
        page = read_last_wal_page(in);
    }
    return page.mark;
}

/* ---------------------------------------------------------------- sessions */

/* Keep the list in a file too: a replacement driver may no longer see the sessions' calls. */
static void remember_sessions(struct instance *in, const char *sessions)
{
    if (strcmp(sessions, backup.sessions) == 0)
        return;
    free(backup.sessions);
    backup.sessions = xstrdup(sessions);
    backup.is_proved = false;
    settings_write(in, SESSIONS_FILE, sessions, &(bool){false});
}

static void load_sessions(struct instance *in)
{
    const char *text = instance_read_file(in, instance_text(in, "%s/" SESSIONS_FILE, in->work));
    bool is_valid = text != NULL && text[strspn(text, SESSIONS_CHARACTERS)] == '\0';

    backup.sessions = xstrdup(is_valid ? text : "");
}

/* Correct the remembered sessions by the WAL. A call may have failed, and a later statement may
 * have hidden a call of either function. `suspects`: the sessions that could be in a backup. */
static void check_sessions_against_wal(struct instance *in, const char *suspects, double now_s,
                                       bool is_stopping)
{
    bool is_locked = backup.sessions[0] != '\0';

    if (!is_locked && suspects[0] == '\0')
        return;
    const struct wal_page last = read_last_wal_page(in);
    enum wal_mark mark = last.mark;
    bool has_ended = is_locked && backup.is_proved && mark == MARK_NO_BACKUP;
    bool has_recent_proof = backup.is_proved && elapsed_ms(backup.probed_ms) < REPROBE_EVERY_MS;
    bool is_in_doubt = is_locked ? !has_recent_proof : is_stopping || mark == MARK_BACKUP;

    if (is_in_doubt && (is_stopping || elapsed_ms(backup.probed_ms) >= PROBE_EVERY_MS)) {
        mark = probe_wal(in, last);
        backup.probed_ms = clock_boot_ms();
    } else if (!has_ended) {
        return;
    }
    if (mark == MARK_NO_BACKUP) {
        backup.over_s = now_s;
        remember_sessions(in, "");
    } else if (mark == MARK_BACKUP) {
        if (!is_locked)
            remember_sessions(in, suspects);
        backup.is_proved = true;
    }
}

static void look_for_backups(struct instance *in, bool is_stopping)
{
    if (backup.sessions == NULL)
        load_sessions(in);
    const struct session *s =
        server_query(in, instance_text(in, SESSIONS_QUERY, backup.sessions, backup.over_s));

    if (s == NULL)
        return;
    bool is_evident = sql_is_true(s, 0, "is_shown") || sql_is_true(s, 0, "is_in_call");
    /* A clone marks the WAL too, and so hides other backups. A probe cannot skip more prepared
     * pages than PROBE_SWITCHES_MAX segments hold. */
    bool wal_tells = in->report.role == ROLE_PRIMARY && !sql_is_true(s, 0, "is_streamed") &&
                     sql_is_true(s, 0, "can_probe") && in->database.major <= WAL_MARK_MAJOR_MAX;

    remember_sessions(in, sql_text(s, 0, "callers"));
    if (wal_tells && !is_evident)
        check_sessions_against_wal(in, instance_text(in, "%s", sql_text(s, 0, "suspects")),
                                   strtod(sql_text(s, 0, "now"), NULL), is_stopping);
    backup.reason = is_evident || backup.sessions[0] != '\0' ? "a base backup is running" : NULL;
}

const char *backup_update_lock(struct instance *in, bool is_stopping)
{
    if (!server_is_tracked()) {
        backup.reason = NULL;
    } else if (is_stopping || elapsed_ms(backup.looked_ms) >= LOOK_EVERY_MS) {
        backup.looked_ms = clock_boot_ms();
        look_for_backups(in, is_stopping);
    }
    driver_report_locked(backup.reason);
    return backup.reason;
}
