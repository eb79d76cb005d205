/* What the driver knows as server.h, sql.h and settings.h, over the model in postgres.c. A query
 * gets all the columns that any query asks for. */
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/config/conninfo.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "resources/types/postgresql/config/settings.h"
#include "tests/sim/database/wal.h"

enum { WAIT_MS = 50, QUERY_MS = 1000 };

/* The state of a server at the moment of a query. */
struct pg_result {
    struct server server;
    unsigned length;
    bool checkpointer_rests;
    struct sender {
        const char *name;
        unsigned flushed;
        bool counts;
    } senders[NODE_COUNT_MAX];
    int sender_count;
    char history[HISTORY_BYTES];
    bool is_removed;
    struct slot slot;
    unsigned redo, wal_files;
};

static struct pg_result results[NODE_COUNT_MAX], probe_results[NODE_COUNT_MAX];
static struct session sessions[NODE_COUNT_MAX];

/* ------------------------------------------------------------------ queries */

static void describe(const struct node *n, struct pg_result *ret)
{
    ret->server = n->server;
    ret->length = n->data.length;
    ret->checkpointer_rests = !lasts(n->checkpoint_ms);
    ret->slot = n->slot;
    ret->redo = n->data.redo;
    ret->wal_files = 0;
    EACH_FILE(f, &disk_of(n)->pg_wal)
    ret->wal_files += f->inode != NULL && f->name.segment != 0;
    ret->sender_count = 0;
    ret->senders[0] = (struct sender){.name = ""};
    EACH_NODE (standby) {
        const struct stream *stream = &standby->server.stream;

        if (postgres_streams(standby, n))
            ret->senders[ret->sender_count++] =
                (struct sender){standby->name, stream->flushed,
                                (stream->sender.role.members & 1U << standby->id) != 0};
    }
}

static void change_slot(struct node *n, const char *query)
{
    const char *advance = strstr(query, "pg_replication_slot_advance");

    if (strstr(query, "pg_create_physical_replication_slot") != NULL)
        n->slot = (struct slot){.exists = true, .held = n->data.redo};
    else if (advance != NULL && n->slot.held != 0)
        n->slot.held = (unsigned)MAX(n->slot.held, wal_position_parse(strstr(advance, ", '") + 3) /
                                                       world.record_bytes);
}

static bool commit_hangs(const struct node *n)
{
    return n->driver.commit_ms != 0 && lasts(n->server.disk_hangs_ms);
}

struct session *server_query(struct instance *in, const char *query)
{
    struct node *n = world.current;

    (void)in;
    if (commit_hangs(n)) {
        process_sleep(QUERY_MS);
        return NULL;
    }
    n->driver.commit_ms = 0;
    /* Without an archive, the driver need not know the settings or its slot, and the history is
     * shorter. */
    if (!world.has_archive &&
        (strstr(query, "'archive_mode'") != NULL || strstr(query, " AS has_slot") != NULL))
        return NULL;
    if (strstr(query, "slot_name <> ") != NULL) /* The model has no other slots. */
        return NULL;
    process_hesitate();
    n->driver.is_recovering = !postgres_answers(n);
    if (n->driver.server_pid == 0 || n->driver.is_recovering ||
        (!n->server.is_primary && strstr(query, "pg_current_wal") != NULL))
        return NULL;
    n->driver.answered_ms = world.now_ms;
    if (world.has_archive)
        change_slot(n, query);
    describe(n, &results[n->id]);
    sessions[n->id].result = &results[n->id];
    process_hesitate();
    return &sessions[n->id];
}

uint64_t server_try_commit(struct instance *in)
{
    world.current->driver.commit_ms = world.now_ms;
    return server_query(in, "") != NULL ? world.current->data.length - 1 : 0;
}

/* Returns false if the disk has hung for HangTimeout. */
static bool wait_for_disk(struct instance *in)
{
    uint64_t end_ms = world.now_ms + instance_get_numeric_property(in, "HangTimeout");

    while (lasts(world.current->server.disk_hangs_ms) && lasts(end_ms))
        process_sleep(QUERY_MS);
    return !lasts(world.current->server.disk_hangs_ms);
}

/* The query has the end of the name of the segment that the standby needs. */
static bool has_removed_segment(const struct node *source, const char *query)
{
    char text[FILE_NAME_BYTES];
    struct file_name name;

    if (!world.has_archive)
        return false;
    snprintf(text, sizeof text, "00000001%.16s", strstr(query, "' AS needed") - 16);
    return file_name_parse(text, &name) && wal_is_removed(source, name.segment);
}

/* A standby asks the primary for a history file. */
enum sql_outcome sql_run(struct session *s, const char *conninfo, const char *query,
                         uint32_t limit_ms)
{
    const struct node *source = conninfo_node(conninfo);

    if (source == NULL) /* The standby asks once more, over the same connection. */
        return SQL_DONE;
    if (query[0] == '\0') /* The standby only tries a login. */
        return postgres_accepts(world.current, source, false) ? SQL_DONE : SQL_SILENT;
    uint64_t timeline = strtoull(strstr(query, "pg_wal/") + strlen("pg_wal/"), NULL, 16);
    struct pg_result *r = &probe_results[world.current->id];

    process_hesitate();
    if (!postgres_accepts(world.current, source, false)) {
        process_sleep(between(0, limit_ms));
        return SQL_SILENT;
    }
    describe(source, r);
    directory_format_history(&source->data, timeline, r->history);
    r->is_removed = has_removed_segment(source, query);
    s->result = r;
    return SQL_DONE;
}

int PQntuples(const PGresult *res)
{
    return res->sender_count > 0 ? res->sender_count : 1;
}

static const char *position_or_null(unsigned length)
{
    return length != 0 ? position_text(length) : "";
}

static const char *wait_event(const struct pg_result *r)
{
    if (r->server.replayed < r->length)
        return "";
    return r->server.stream.source != NULL ? "RecoveryWalStream" : "RecoveryRetrieveRetryInterval";
}

#define COLUMN(name, value)        \
    if (strcmp(column, name) == 0) \
    return (value)

const char *sql_text(const struct session *s, int row, const char *column)
{
    const struct pg_result *r = s->result;

    COLUMN("received", position_or_null(r->server.has_received ? r->length : 0));
    COLUMN("replayed", position_or_null(r->server.replayed));
    COLUMN("latest_end_lsn", position_or_null(r->server.stream.source != NULL ? r->length : 0));
    COLUMN("wait_event", wait_event(r));
    COLUMN("flushed", position_or_null(r->length));
    COLUMN("setting", r->server.session.role.names);
    COLUMN("application_name", r->senders[row].name);
    COLUMN("flush_lsn", position_or_null(r->senders[row].flushed));
    COLUMN("history", r->history);
    COLUMN("snapshot", "");
    COLUMN("digest", "the model's WAL is never rewritten");
    COLUMN("command", ARCHIVE_COMMAND);
    COLUMN("position", position_or_null(r->server.is_primary ? r->length : r->server.replayed));
    COLUMN("reason", "wal_removed");
    COLUMN("held", position_or_null(r->slot.held));
    COLUMN("redo", position_or_null(r->redo));
    fail("tests/sim/database/server.c lacks the column %s", column);
}

uint64_t sql_number(const struct session *s, int row, const char *column)
{
    const struct server *server = &s->result->server;

    (void)row;
    COLUMN("startup", server->is_primary ? 0 : (uint64_t)server->pid);
    COLUMN("receiver", server->stream.source != NULL ? (uint64_t)server->stream.receiver_pid : 0);
    COLUMN("segment_bytes", world.has_archive ? SEGMENT_BYTES : 16 << 20);
    COLUMN("used", s->result->wal_files * SEGMENT_BYTES);
    COLUMN("bound", server->session.role.wal.slot_bytes_max);
    fail("tests/sim/database/server.c lacks the column %s", column);
}

bool sql_is_true(const struct session *s, int row, const char *column)
{
    const struct pg_result *r = s->result;
    const struct server *server = &r->server;

    COLUMN("in_recovery", !server->is_primary);
    COLUMN("streams", server->is_primary ? row < r->sender_count : server->stream.source != NULL);
    COLUMN("is_cut_off", server->session.role.source == NULL);
    COLUMN("paused", false);
    COLUMN("has_checkpoint", true);
    COLUMN("awaits_checkpoint", false);
    COLUMN("is_removed", r->is_removed);
    COLUMN("is_on", true);
    COLUMN("is_always", false);
    COLUMN("uses_library", false);
    COLUMN("has_slot", r->slot.exists);
    COLUMN("has_room", true);
    COLUMN("is_unbounded", false);
    COLUMN("is_lost", r->slot.exists && r->slot.held == 0);
    COLUMN("is_own", true);
    COLUMN("has_commit", true);
    COLUMN("counts", r->senders[row].counts);
    COLUMN("commits_wait", server->released < r->length);
    COLUMN("writes", lasts(server->disk_hangs_ms));
    COLUMN("checkpointer_rests", r->checkpointer_rests);
    fail("tests/sim/database/server.c lacks the column %s", column);
}

/* ----------------------------------------------------------------- settings */

const struct limit settings_limits[LIMIT_COUNT];

const char *settings_standby_conf(struct instance *in, struct upstream upstream)
{
    return instance_text(in, "timeline %" PRIu64 " '%s' 'ANY 1 ()'%s",
                         upstream.conninfo != NULL ? in->view.record.timeline : 0,
                         upstream.conninfo != NULL ? upstream.conninfo : "",
                         upstream.uses_archive ? " restores" : "");
}

const char *settings_primary_conf(struct instance *in, struct standbys setting)
{
    return instance_text(in, "'%s'", standbys_format(&in->view, setting, &in->arena));
}

const char *conninfo_for_hosts(struct instance *in, const char *hosts, const char *defaults,
                               uint32_t timeout_ms)
{
    (void)defaults;
    (void)timeout_ms;
    return instance_text(in, "host=%s", hosts);
}

bool role_conf_equals(struct instance *in, const char *role)
{
    (void)in;
    return strcmp(world.current->role_text, role) == 0;
}

static void write_role(const char *role)
{
    struct node *n = world.current;

    process_hesitate();
    snprintf(n->role_text, sizeof n->role_text, "%s", role);
    const struct wal_settings wal = n->role.wal;

    n->role = role_parse(role);
    n->role.wal = wal;
    trace(n, "role.conf: %.32s", role);
    process_hesitate();
}

const char *server_write_role_conf(struct instance *in, const char *role)
{
    if (role_conf_equals(in, role))
        return NULL;
    write_role(role);
    server_reload();
    in->is_busy = true;
    return NULL;
}

static struct wal_settings parse_wal_settings(struct wal_settings s, const char *name,
                                              const char *text)
{
    if (strcmp(name, "archive.conf") == 0)
        s.holds_archive = text[0] != '\0';
    else if (strcmp(name, "retention.conf") == 0)
        s.slot_bytes_max = strtoull(strchr(text, '=') + 1, NULL, 10) << 20;
    else if (strcmp(name, "archive-command") == 0)
        s.knows_command = text[0] != '\0';
    else if (strcmp(name, SPOOL_SETTINGS) == 0)
        s.never_recycles = strstr(text, "wal_recycle = off") != NULL;
    else if (strcmp(name, "rewind.conf") != 0)
        fail("tests/sim/database/server.c lacks the file %s", name);
    return s;
}

const char *settings_write(struct instance *in, const char *name, const char *text,
                           bool *ret_changed)
{
    struct node *n = world.current;
    const struct wal_settings former = n->role.wal, s = parse_wal_settings(former, name, text);

    (void)in;
    if (!world.has_archive ||
        (s.holds_archive == former.holds_archive && s.never_recycles == former.never_recycles &&
         s.knows_command == former.knows_command && s.slot_bytes_max == former.slot_bytes_max))
        return NULL;
    process_hesitate();
    if (!disk_takes_small_files(n))
        return "the disk is full";
    trace(n, "%s: %.*s", name, (int)strcspn(text, "\n"), text);
    n->role.wal = s;
    *ret_changed = true;
    process_hesitate();
    return NULL;
}

char *instance_read_file(struct instance *in, const char *path)
{
    uint64_t bytes = world.current->role.wal.slot_bytes_max;

    if (strcmp(path, "archive-command") == 0)
        return world.current->role.wal.knows_command ? instance_text(in, "%s", ARCHIVE_COMMAND)
                                                     : NULL;
    if (strcmp(path, "retention.conf") != 0)
        fail("tests/sim/database/server.c lacks the file %s", path);
    return bytes != 0 ? instance_text(in, "max_slot_wal_keep_size = %" PRIu64 "MB\n", bytes >> 20)
                      : NULL;
}

void settings_forget_refusal(struct instance *) {}

const char *settings_restore_command(struct instance *in)
{
    (void)in;
    return world.has_restore_command ? RESTORE_COMMAND : "";
}

/* -------------------------------------------------------------- the process */

const char *server_adopt_running(struct instance *in)
{
    (void)in;
    world.current->driver.server_pid = world.current->server.postmaster_pid;
    world.current->driver.is_recovering = true;
    world.current->driver.answered_ms = world.now_ms;
    return NULL;
}

const char *server_start(struct instance *in, const char *role, const char *const *options)
{
    (void)options;
    server_adopt_running(in);
    if (server_is_tracked())
        return server_write_role_conf(in, role);
    write_role(role);
    postgres_start(world.current);
    return server_adopt_running(in);
}

bool server_is_tracked(void)
{
    return world.current->driver.server_pid != 0;
}

bool server_exit_is_pending(void)
{
    return server_is_tracked() && world.current->server.pid == 0;
}

bool server_has_exited(uint32_t wait_ms)
{
    if (server_is_tracked() && !server_exit_is_pending() && wait_ms > 0)
        process_sleep(WAIT_MS);
    if (server_exit_is_pending())
        world.current->driver.server_pid = 0;
    return !server_is_tracked();
}

bool server_is_recovering(void)
{
    return world.current->driver.is_recovering;
}

void server_signal(int signal_number)
{
    struct node *n = world.current;

    if (!server_is_tracked() || server_exit_is_pending() ||
        (signal_number != SIGHUP && lasts(n->server.disk_hangs_ms)))
        return;
    if (signal_number == SIGHUP)
        postgres_reload(n);
    else if (signal_number == SIGUSR1)
        n->server.is_promoting = true;
    else if (signal_number == SIGQUIT)
        n->server = (struct server){0};
    else
        postgres_shut_down(n);
}

void server_reload(void)
{
    server_signal(SIGHUP);
}

void server_signal_child(pid_t pid, int signal_number)
{
    struct node *n = world.current;

    if (pid != 0 && pid == n->server.pid && signal_number == SIGHUP)
        n->server.startup = (struct reader){.role = n->role};
    if (pid != 0 && pid == n->server.stream.receiver_pid && signal_number == SIGTERM)
        n->server.stream.source = NULL;
    process_hesitate();
}

bool server_stop(struct instance *in, enum shutdown_mode mode, bool has_successor)
{
    (void)has_successor;
    if (!wait_for_disk(in))
        return false;
    server_signal(mode == SHUTDOWN_IMMEDIATE ? SIGQUIT : SIGINT);
    while (!server_has_exited(WAIT_MS))
        continue;
    return true;
}

/* ------------------------------------------- what has no effect on the data */

#pragma GCC diagnostic ignored "-Wunused-parameter"

void sql_close(struct session *s) {}

const char *server_diagnose_exit(struct instance *in)
{
    return "it has no log";
}

bool server_has_exited_cleanly(struct instance *in)
{
    return true;
}

bool server_checkpoint(struct instance *in)
{
    process_sleep(delay_ms(50, 1000));
    postgres_checkpoint(world.current);
    return wait_for_disk(in);
}

struct process_survey server_survey(struct instance *in)
{
    return (struct process_survey){.waits_for_disk = lasts(world.current->server.disk_hangs_ms)};
}

void server_request_checkpoint(struct instance *in)
{
    world.current->server.next_checkpoint_ms = 0;
}

/* The model's startup process sleeps only when it has read all of the WAL. */
uint64_t server_child_read_syscalls(struct instance *in, pid_t pid)
{
    return world.now_ms;
}

const char *server_last_query_error(void)
{
    return NULL;
}

/* A mute server makes progress for as long as it replays or streams. */
const char *server_lock_advice(void)
{
    return NULL;
}

uint64_t server_unresponsive_ms(struct instance *in)
{
    struct node *n = world.current;

    if (commit_hangs(n))
        return world.now_ms - n->driver.commit_ms;
    if (!n->server.is_mute || n->server.stream.source != NULL ||
        n->server.replayed < n->data.length)
        n->driver.answered_ms = world.now_ms;
    return world.now_ms - n->driver.answered_ms;
}

void server_signal_by_title(struct instance *in, const char *title, const char *except,
                            int signal_number)
{
}

const char *settings_given_value(struct instance *in, const char *name)
{
    return NULL;
}

const char *settings_altered_value(struct instance *in, const char *name)
{
    return NULL;
}

bool settings_archive_always(struct instance *in)
{
    return false;
}

bool settings_have_recovery_target(struct instance *in)
{
    return false;
}

const char *given_quote(const char *value, struct arena *a)
{
    return value;
}

uint64_t server_stalled_ms(struct instance *in)
{
    return 0;
}

void server_reset_idle_time(void) {}

char *PQencryptPasswordConn(PGconn *conn, const char *passwd, const char *user,
                            const char *algorithm)
{
    return NULL;
}

void PQfreemem(void *ptr) {}
