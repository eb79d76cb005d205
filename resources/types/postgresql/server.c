#include "resources/types/postgresql/server.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/os/pidfd.h"
#include "base/os/tree.h"
#include "base/text.h"
#include "resources/driver/program.h"
#include "resources/types/postgresql/config/access.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/config/sockets.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repairs/kept_files.h"
#include "resources/types/postgresql/tool.h"

enum {
    QUERY_MS = 1000,
    PROBE_EVERY_MS = 5000, /* Interval of new connections that test the postmaster. */
    QUIT_MS = 6000,        /* The postmaster kills its processes after five seconds. */
    ARCHIVE_S = 5,         /* A shutdown waits this long for each WAL file to be archived. */
    OUTSIDER_MS = 1000,    /* A shutdown waits this long for what no other copy depends on. */
    POLL_MS = 200,
    LOCK_SHOWN_MS =
        3000, /* A wait for a lock is reported after this time, and until this long after. */
    BLOCKED_MAX = 16,
    QUERY_KEY_BYTES = 48, /* The beginning of a query tells it from others, whatever its values. */
    /* Lines of postmaster.pid. */
    LINE_PID = 1,
    LINE_SOCKET_DIR = 5,
    LINE_STATUS = 8,
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    pid_t pid; /* The postmaster; 0: no server is tracked. */
    int process;
    off_t log_from;
    struct session session, probe;
    uint64_t alive_ms, probed_ms, worked_ms; /* By driver_clock_ms(). */
    uint64_t commit_ms; /* When the last trial commit began, if it has timed out; else 0. */
    uint64_t work;      /* The last value of read_server_progress_counter(), to detect a hang. */
    pid_t receiver;     /* The WAL receiver at the last look. */
    uint64_t receiver_since_ms;
    uint64_t furthest_segment; /* The last WAL segment that the startup process has asked for. */
    bool is_recovering, refuses, has_lock_timeout;
    bool is_untried; /* This driver has started the server, which has not answered yet. */
} server;

/* The driver's present or last wait for a lock. */
static struct {
    uint64_t since_ms, seen_ms, asked_ms, surveyed_ms, prepared_ms;
    char advice[DRIVER_TEXT_BYTES];
    bool is_named;                 /* `advice` is the server's own answer, and still holds. */
    uint64_t blocked[BLOCKED_MAX]; /* The queries that have timed out on that lock. */
    size_t blocked_count;
} lock;

/* ------------------------------------------------------------- the process */

static const char *pid_file_path(struct instance *in)
{
    return instance_text(in, "%s/postmaster.pid", in->data);
}

static const char *read_pid_file_line(struct instance *in, unsigned number)
{
    char *rest = instance_read_file(in, pid_file_path(in));
    const char *line = NULL;

    while (number-- > 0)
        line = strsep(&rest, "\n");
    return line != NULL ? line : "";
}

static void track_server(pid_t pid, int process)
{
    server.pid = pid;
    server.process = process;
    server.alive_ms = server.probed_ms = server.worked_ms = driver_clock_ms();
    server.is_recovering = true;
    server.refuses = false;
    server.furthest_segment = server.commit_ms = 0;
    memset(&lock, 0, sizeof lock);
    driver_watch_fd(process);
    driver_report_pid(pid);
}

static bool runs_in_data_directory(struct instance *in, pid_t pid)
{
    return file_is_same(in->data, instance_text(in, "/proc/%d/cwd", pid));
}

const char *server_adopt_running(struct instance *in)
{
    pid_t pid = (pid_t)labs(strtol(read_pid_file_line(in, LINE_PID), NULL, 10));
    int process = pid > 1 ? pidfd_of(pid) : -1;

    if (process < 0)
        return NULL;
    const char *options = instance_read_file(in, instance_text(in, "%s/postmaster.opts", in->data));
    bool is_server = runs_in_data_directory(in, pid);

    if (is_server && options != NULL && strstr(options, in->work) != NULL) {
        server.log_from = program_log_size();
        track_server(pid, process);
        return NULL;
    }
    close(process);
    if (is_server)
        return instance_text(in,
                             "a server that Holdfast has not started runs in %s (process %d): stop "
                             "it, and disable its systemd unit",
                             in->data, pid);
    unlink(pid_file_path(in)); /* The PID was reused after a reboot, and would block a start. */
    return NULL;
}

const char *server_start(struct instance *in, const char *role, const char *const *options)
{
    const char *const *argv = NULL;
    const char *fault = server_adopt_running(in);

    if (fault == NULL) /* A repair may have been interrupted, or replaced by a restore. */
        fault = kept_files_put_back(in);
    if (fault == NULL && server.pid == 0)
        fault = settings_prepare_start(in, role, &argv);
    if (fault != NULL || argv == NULL)
        return fault != NULL ? fault : server_write_role_conf(in, role);
    server.log_from = program_log_size();
    struct spawn child;

    errno = tool_spawn(in, &child, options != NULL ? argv_join(in, argv, options) : argv,
                       STDERR_FILENO, SPAWN_FOREVER, false);
    pid_t pid = child.pid;
    int process = pid > 0 ? pidfd_of(pid) : -1;

    spawn_release(&child); /* The server is tracked like one that an earlier driver has started. */
    if (process < 0)
        return instance_text(in, "the server cannot be started: %s", strerror(errno));
    track_server(pid, process);
    server.is_untried = true;
    return NULL;
}

bool server_is_tracked(void)
{
    return server.pid != 0;
}

static void close_sessions(void)
{
    sql_close(&server.session);
    sql_close(&server.probe);
}

static bool exits_within(uint32_t wait_ms)
{
    return driver_wait_readable(server.process, wait_ms);
}

bool server_exit_is_pending(void)
{
    return server.pid != 0 && exits_within(0);
}

bool server_has_exited(uint32_t wait_ms)
{
    if (server.pid == 0)
        return true;
    if (!exits_within(wait_ms))
        return false;
    waitpid(server.pid, NULL, WNOHANG);
    driver_unwatch_fd(server.process);
    close(server.process);
    close_sessions();
    server.pid = 0;
    driver_report_pid(0);
    return true;
}

static void read_server_log(char tail[PROGRAM_TAIL_BYTES])
{
    account_become_root(true);
    program_read_log(server.log_from, tail);
    account_become_root(false);
}

bool server_log_shows_failed_recovery(struct instance *in)
{
    /* The logging collector starts before the server has its port or its access rules, and gets all
     * later lines. Its file may also have those of earlier starts. */
    static const char script[] =
        "cd \"$1\" && read -r _ file <current_logfiles && tac -- \"$file\" | "
        "grep -aEm 1 'starting PostgreSQL|startup process' | grep -q 'startup process'";
    char tail[PROGRAM_TAIL_BYTES] = "";

    read_server_log(tail);
    if (strstr(tail, "redirecting log") == nullptr)
        return strstr(tail, "startup process") != nullptr;
    return tool_run(in, ARGV("/bin/sh", "-c", script, "sh", in->data), QUIT_MS).has_succeeded;
}

const char *server_diagnose_exit(struct instance *in)
{
    char tail[PROGRAM_TAIL_BYTES] = "";

    read_server_log(tail);
    if (strstr(tail, "Address already in use") != NULL || strstr(tail, ".lock\" already") != NULL)
        return instance_text(in,
                             "another server uses the port %" PRIu32
                             ": stop it, as with `systemctl "
                             "disable --now postgresql`, or set Port",
                             driver_number(in->d, "Port"));
    if (strstr(tail, "No space left on device") != NULL)
        return instance_text(in, "the disk of %s or of its WAL is full: free some space", in->data);
    if (strstr(tail, "FATAL:") == NULL && strstr(tail, "PANIC:") == NULL)
        return "its log has no error, so it was probably killed or shut down";
    /* A recovery answers nobody before its end, and can fail for many other reasons. */
    if (server.is_untried && !in->database.is_restored)
        settings_record_start_result(in, false);
    return tool_error_line(in, tail);
}

bool server_has_exited_cleanly(struct instance *in)
{
    return access(pid_file_path(in), F_OK) != 0 && errno == ENOENT;
}

/* A postmaster that has only just begun has no handlers yet, and would die of any signal. */
static bool postmaster_handles_signals(void)
{
    char mask[32] = "", path[64];

    snprintf(path, sizeof path, "/proc/%d/status", server.pid);
    return file_find_line(path, "SigCgt:", mask, sizeof mask) &&
           (strtoull(mask, NULL, 16) & 1U << (SIGUSR1 - 1)) != 0;
}

void server_signal(int signal_number)
{
    uint64_t begin_ms = driver_clock_ms();

    if (server.pid == 0)
        return;
    while (!postmaster_handles_signals() && counted_ms(begin_ms) < QUIT_MS && !exits_within(5))
        continue;
    pidfd_kill(server.process, signal_number);
}

void server_signal_child(pid_t pid, int signal_number)
{
    if (pid > 1 && server.pid != 0 && tree_parent(pid) == server.pid)
        kill(pid, signal_number);
}

void server_signal_by_title(struct instance *in, const char *title, const char *except,
                            int signal_number)
{
    struct tree tree = {0};

    if (server.pid != 0)
        tree_collect(&tree, server.pid, NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        char found[256];

        (void)file_read_prefix(instance_text(in, "/proc/%d/cmdline", tree.processes[i].pid), found,
                               sizeof found);
        if (strstr(found, title) != NULL && (except == NULL || strstr(found, except) == NULL))
            server_signal_child(tree.processes[i].pid, signal_number);
    }
    tree_release(&tree);
}

void server_reload(void)
{
    server_signal(SIGHUP);
}

bool role_conf_equals(struct instance *in, const char *role)
{
    const char *text = instance_read_file(in, instance_text(in, "%s/role.conf", in->work));

    return text != NULL && strcmp(text, role) == 0;
}

const char *server_write_role_conf(struct instance *in, const char *role)
{
    bool changed = false;
    const char *fault = settings_write(in, "role.conf", role, &changed);

    if (changed && fault == NULL) {
        server_reload();
        in->is_busy = true;
    }
    return fault;
}

/* ---------------------------------------------------------------- progress */

static uint64_t read_proc_counter(struct instance *in, pid_t pid, const char *file,
                                  const char *prefix)
{
    char line[128] = "";

    (void)file_find_line(instance_text(in, "/proc/%d/%s", pid, file), prefix, line, sizeof line);
    return strtoull(line, NULL, 10);
}

uint64_t server_child_read_syscalls(struct instance *in, pid_t pid)
{
    return read_proc_counter(in, pid, "io", "syscr:");
}

/* Get the number of the WAL segment that ends the startup process's title; 0 if none does. */
static uint64_t segment_in_title(const char *title)
{
    size_t len = strlen(title);

    while (len > 0 && title[len - 1] == ' ')
        len--;
    if (len < SEGMENT_NAME_LENGTH ||
        strspn(title + len - SEGMENT_NAME_LENGTH, "0123456789ABCDEF") != SEGMENT_NAME_LENGTH)
        return 0;
    return strtoull(title + len - 16, NULL, 16);
}

/* Get a number that changes while a recovery or a checkpoint makes progress. Small writes and a
 * little CPU time do not count: a standby that only waits for WAL has those, too. */
static uint64_t read_server_progress_counter(struct instance *in)
{
    struct tree tree = {0};
    uint64_t work = 0;

    tree_collect(&tree, server.pid, NULL, 0);
    for (size_t i = 0; i < tree.count; i++) {
        pid_t pid = tree.processes[i].pid;
        char title[256];

        (void)file_read_prefix(instance_text(in, "/proc/%d/cmdline", pid), title, sizeof title);
        /* Streaming counts as progress: a healthy standby refuses logins while its primary has a
         * transaction with many savepoints. A receiver that gets no WAL exits within milliseconds,
         * and is started again, so only one that has lasted counts. */
        if (tree.processes[i].below && server.is_recovering &&
            strstr(title, ": walreceiver") != NULL) {
            if (pid != server.receiver)
                server.receiver_since_ms = clock_boot_ms();
            server.receiver = pid;
            work += elapsed_ms(server.receiver_since_ms) >= QUERY_MS ? clock_boot_ms() : 0;
        }
        /* A recovery from a slow archive does little else than ask for one file after another. */
        if (tree.processes[i].below && strstr(title, ": startup") != NULL)
            server.furthest_segment = MAX(server.furthest_segment, segment_in_title(title));
        if (tree.processes[i].below &&
            (strstr(title, ": startup") != NULL || strstr(title, ": checkpointer") != NULL))
            work += read_proc_counter(in, pid, "io", "read_bytes:") +
                    read_proc_counter(in, pid, "io", "write_bytes:") / (1 << 20) +
                    read_proc_counter(in, pid, "schedstat", "") / 200000000;
    }
    tree_release(&tree);
    return work + server.furthest_segment;
}

void server_reset_idle_time(void)
{
    server.worked_ms = driver_clock_ms();
}

uint64_t server_stalled_ms(struct instance *in)
{
    if (counted_ms(server.worked_ms) >= QUERY_MS) {
        uint64_t work = read_server_progress_counter(in);

        driver_keep_clock_sampling(SUSPICION_MS);
        if (work != server.work)
            server.worked_ms = driver_clock_ms();
        server.work = work;
    }
    return counted_ms(server.worked_ms);
}

static uint64_t ms_without_activity(struct instance *in)
{
    uint64_t unanswered_ms = counted_ms(server.alive_ms);

    return unanswered_ms < QUERY_MS ? unanswered_ms : MIN(unanswered_ms, server_stalled_ms(in));
}

static bool server_is_making_progress(struct instance *in, const char *what)
{
    driver_progress(0, "%s", what);
    return ms_without_activity(in) < instance_get_numeric_property(in, "HangTimeout");
}

/* ------------------------------------------------------------------- locks */

static void note_lock_wait(void)
{
    if (elapsed_ms(lock.seen_ms) > LOCK_SHOWN_MS)
        lock.since_ms = clock_boot_ms();
    lock.seen_ms = clock_boot_ms();
}

static void ask_for_blocker(struct instance *in)
{
    bool can_ask = sql_is_idle(&server.session);

    if (can_ask && elapsed_ms(lock.asked_ms) < POLL_MS)
        return;
    const char *advice = can_ask ? lock_waits_ask(in, &server.session) : NULL;

    if (advice == NULL || strcmp(advice, lock.advice) != 0)
        lock.blocked_count = 0;
    if (advice != NULL)
        snprintf(lock.advice, sizeof lock.advice, "%s", advice);
    lock.is_named = advice != NULL;
    lock.asked_ms = clock_boot_ms();
}

static uint64_t query_key(const char *query)
{
    return digest_bytes(query, strnlen(query, QUERY_KEY_BYTES));
}

static bool is_listed_as_blocked(const char *query)
{
    for (size_t i = 0; i < lock.blocked_count; i++)
        if (lock.blocked[i] == query_key(query))
            return true;
    return false;
}

/* A query that has waited for a lock is not repeated while that lock lasts: it would delay the
 * others, and fill the log. */
static bool query_is_still_blocked(struct instance *in, const char *query)
{
    if (is_listed_as_blocked(query))
        ask_for_blocker(in);
    if (!is_listed_as_blocked(query))
        return false;
    note_lock_wait();
    server.alive_ms = MAX(server.alive_ms, server.session.answered_ms);
    return true;
}

static void note_blocked_query(struct instance *in, const char *query)
{
    note_lock_wait();
    ask_for_blocker(in);
    if (!lock.is_named)
        snprintf(lock.advice, sizeof lock.advice, "%s", server_survey(in).advice);
    else if (lock.blocked_count < BLOCKED_MAX)
        lock.blocked[lock.blocked_count++] = query_key(query);
}

/* A login has no lock_timeout yet, so only its process shows why it takes long. The lock's holder
 * may hang on the disk, so the server counts as alive only until one of its processes got stuck. */
static void excuse_blocked_login(struct instance *in)
{
    if (elapsed_ms(lock.surveyed_ms) < QUERY_MS)
        return;
    const struct process_survey survey = server_survey(in);
    uint64_t now_ms = driver_clock_ms(), alive_ms = now_ms - MIN(survey.stuck_ms, now_ms);

    lock.surveyed_ms = clock_boot_ms();
    if (!survey.login_waits)
        return;
    server.alive_ms = MAX(server.alive_ms, alive_ms);
    server.probed_ms = MAX(server.probed_ms + PROBE_EVERY_MS, alive_ms) - PROBE_EVERY_MS;
    note_lock_wait();
    ask_for_blocker(in);
    if (!lock.is_named)
        snprintf(lock.advice, sizeof lock.advice, "%s", survey.advice);
}

const char *server_lock_advice(void)
{
    return server.pid != 0 && elapsed_ms(lock.seen_ms) <= LOCK_SHOWN_MS &&
                   lock.seen_ms - lock.since_ms >= LOCK_SHOWN_MS
               ? lock.advice
               : NULL;
}

/* ----------------------------------------------------------------- queries */

const char *server_session_conninfo(struct instance *in, const char *host, uint32_t port,
                                    const char *role, const char *database)
{
    /* The options keep the driver's session working when the user's settings break all others.
     * The server would translate texts that the queries match, such as a setting's category. */
    return instance_text(in,
                         "host=%s port=%" PRIu32 " user=%s dbname=%s connect_timeout=2 "
                         "application_name=holdfast options='-c search_path=pg_catalog "
                         "-c statement_timeout=0 -c idle_session_timeout=0 -c log_statement=none "
                         "-c log_min_duration_statement=-1 -c jit=off -c synchronous_commit=local "
                         "-c session_preload_libraries= -c local_preload_libraries= "
                         "-c default_transaction_read_only=off -c lock_timeout=0 -c lc_messages=C "
                         "-c default_transaction_isolation=read\\\\ committed'",
                         conninfo_quote(in, host), port, conninfo_quote(in, role),
                         conninfo_quote(in, database));
}

/* Get the connection string for the local server; NULL if the server does not listen yet. */
static const char *local_conninfo(struct instance *in)
{
    uint32_t port = driver_number(in->d, "Port");

    if (strtol(read_pid_file_line(in, LINE_PID), NULL, 10) != server.pid ||
        read_pid_file_line(in, LINE_STATUS)[0] == '\0')
        return NULL;
    const char *host =
        sockets_find_host(in, server.pid, port, read_pid_file_line(in, LINE_SOCKET_DIR));

    if (host == NULL)
        return NULL;
    return server_session_conninfo(in, host, port, access_superuser(in), "postgres");
}

/* Return whether the server refuses all connections for now, and would log each attempt. */
static bool server_is_closed(struct instance *in)
{
    const char *status = read_pid_file_line(in, LINE_STATUS);

    return text_starts_with(status, "starting") || text_starts_with(status, "standby");
}

/* As an option of the login, the timeout would make some locks look like a refusal. */
static enum sql_outcome run_with_lock_timeout(const char *target, const char *query)
{
    if (server.session.conn == NULL || !server.has_lock_timeout) {
        enum sql_outcome outcome =
            sql_run(&server.session, target, "SET lock_timeout = '500ms'", QUERY_MS);

        server.has_lock_timeout = outcome == SQL_DONE;
        if (!server.has_lock_timeout)
            return outcome;
    }
    return sql_run(&server.session, target, query, QUERY_MS);
}

struct session *server_query(struct instance *in, const char *query)
{
    if (query_is_still_blocked(in, query))
        return NULL;
    const char *target = server.session.conn != NULL ? "" : local_conninfo(in);

    if (target == NULL || (target[0] != '\0' && server_is_closed(in)))
        return NULL;
    enum sql_outcome outcome = run_with_lock_timeout(target, query);
    PGPing ping =
        outcome == SQL_UNREACHED && target[0] != '\0' ? PQping(target) : PQPING_NO_ATTEMPT;

    if (outcome == SQL_SILENT) /* More queries may time out before the round judges the server. */
        driver_keep_clock_sampling(SUSPICION_MS);
    else
        server.commit_ms = 0;
    server.is_recovering = ping == PQPING_REJECT;
    bool is_blocked = outcome == SQL_FAILED && sql_has_met_lock(&server.session);

    server.refuses = (outcome == SQL_FAILED && !is_blocked) || ping == PQPING_OK;
    server.alive_ms =
        server.refuses ? driver_clock_ms() : MAX(server.alive_ms, server.session.answered_ms);
    if (is_blocked)
        note_blocked_query(in, query);
    if (outcome != SQL_DONE)
        return NULL;
    if (server.is_untried)
        settings_record_start_result(in, true);
    server.is_untried = false;
    return &server.session;
}

const char *server_last_query_error(void)
{
    return server.refuses ? server.session.error : NULL;
}

bool server_is_recovering(void)
{
    return server.is_recovering;
}

/* Try a new login from time to time. Returns false while that gets no response. */
static bool probe_is_answered(struct instance *in)
{
    if (counted_ms(server.probed_ms) < PROBE_EVERY_MS)
        return true;
    const char *target = server.is_recovering ? NULL : local_conninfo(in);

    /* Any response to the connection attempt proves the postmaster alive, even a refusal. */
    if (target != NULL && sql_run(&server.probe, target, "", POLL_MS) == SQL_SILENT &&
        server.probe.polling != PGRES_POLLING_OK)
        return false;
    sql_close(&server.probe);
    server.probed_ms = driver_clock_ms();
    return true;
}

uint64_t server_unresponsive_ms(struct instance *in)
{
    bool is_answered = probe_is_answered(in);

    if (!is_answered ||
        (server.session.conn != NULL && server.session.polling != PGRES_POLLING_OK)) {
        excuse_blocked_login(in);
    } else if (sql_is_idle(&server.session) && elapsed_ms(lock.prepared_ms) >= PROBE_EVERY_MS) {
        lock_waits_prepare(&server.session);
        lock.prepared_ms = clock_boot_ms();
    }
    uint64_t unprobed_ms = is_answered ? 0 : counted_ms(server.probed_ms + PROBE_EVERY_MS);
    uint64_t inactive_ms = ms_without_activity(in);

    if (server.commit_ms != 0 && server.session.answered_ms <= server.commit_ms)
        inactive_ms = counted_ms(server.commit_ms); /* A checkpoint does not excuse this wait. */
    return MAX(unprobed_ms, inactive_ms);
}

uint64_t server_try_commit(struct instance *in)
{
    uint64_t begin_ms = driver_clock_ms();
    /* A transaction that has written no WAL would commit without a flush. */
    const struct session *s = server_query(
        in, "SELECT pg_current_xact_id() AS id, pg_logical_emit_message(true, 'holdfast', '')");

    if (s == NULL && server.session.conn != NULL && !sql_is_idle(&server.session))
        server.commit_ms = begin_ms;
    return s != NULL ? sql_number(s, 0, "id") : 0;
}

struct process_survey server_survey(struct instance *in)
{
    return lock_waits_survey(in, server.pid, access_superuser(in));
}

void server_request_checkpoint(struct instance *in)
{
    const char *target = local_conninfo(in);
    struct session once = {0};

    if (target != NULL)
        sql_run(&once, target, "CHECKPOINT", POLL_MS);
    sql_close(&once);
}

bool server_checkpoint(struct instance *in)
{
    if (server_query(in, "CHECKPOINT") != NULL)
        return true;
    while (sql_await(&server.session, QUERY_MS) == SQL_SILENT)
        if (!server_is_making_progress(in, "a checkpoint"))
            return false;
    return true;
}

/* ---------------------------------------------------------------- stopping */

static bool shutdown_is_blocked_by_archiver(struct instance *in)
{
    struct stat status;
    const char *path = instance_text(in, "%s/pg_wal/archive_status", in->data);
    glob_t waiting;

    if (stat(path, &status) != 0 || time(NULL) - status.st_mtime < ARCHIVE_S ||
        glob(instance_text(in, "%s/*.ready", path), 0, NULL, &waiting) != 0)
        return false;
    globfree(&waiting);
    if (strstr(directory_run_pg_controldata(in), " shut down") == NULL)
        return false;
    driver_log("archive_command hangs, so the shutdown goes on without it. The archive lacks WAL "
               "until the command works on the next primary");
    return true;
}

/* A shutdown waits until each WAL sender's client has confirmed everything, and until all WAL is
 * archived. Meanwhile nobody can commit. The archiver finishes the file that it has begun. */
static void stop_waiting_for_outsiders(struct instance *in, bool has_successor)
{
    server_signal_by_title(in, ": walsender ", ": walsender " REPLICATION_USER " ", SIGTERM);
    if (has_successor)
        server_signal_by_title(in, ": archiver", NULL, SIGTERM);
}

bool server_stop(struct instance *in, enum shutdown_mode mode, bool has_successor)
{
    uint64_t begin_ms = clock_boot_ms();
    bool has_stalled = false;

    close_sessions();
    if (mode != SHUTDOWN_IMMEDIATE) {
        server_signal(SIGINT);
        while (!has_stalled && !server_has_exited(POLL_MS) &&
               !shutdown_is_blocked_by_archiver(in)) {
            if (elapsed_ms(begin_ms) >= OUTSIDER_MS)
                stop_waiting_for_outsiders(in, has_successor);
            has_stalled = !server_is_making_progress(in, "the server to shut down");
        }
    }
    server_signal(SIGQUIT);
    return server_has_exited(QUIT_MS) && !has_stalled;
}
