#include "resources/types/ocf/pgsqlms.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/program.h"
#include "resources/schema/quote.h"
#include "resources/types/ocf/files.h"

#define KEPT_PREFIX "settings kept for this start:"

enum { TOPIC_LIMITS, TOPIC_TIMELINE };
enum { SEGMENT_NAME_BYTES = 24, TIMELINE_DIGITS = 8 };

static bool is_pgsqlms(const struct instance *in)
{
    return strcmp(in->agent.provider, "heartbeat") == 0 && strcmp(in->agent.name, "pgsqlms") == 0;
}

static const char *get_parameter(const struct instance *in, const char *name, const char *otherwise)
{
    const char *value = get_agent_parameter(in, name);

    return value[0] != '\0' ? value : otherwise;
}

static const char *config_dir(const struct instance *in)
{
    return get_parameter(in, "pgdata", "/var/lib/pgsql/data");
}

static const char *data_path(const struct instance *in, const char *name)
{
    return arena_printf(&in->d->call, "%s/%s", get_parameter(in, "datadir", config_dir(in)), name);
}

/* ------------------------------------------------------------------ the process */

enum server { SERVER_UNKNOWN, SERVER_RUNS, SERVER_KILLED, SERVER_EXITED };

static enum server detect_server_state(const struct instance *in)
{
    struct stat data, cwd;

    if (!is_pgsqlms(in) || access(data_path(in, "PG_VERSION"), R_OK) != 0 ||
        stat(data_path(in, "."), &data) != 0)
        return SERVER_UNKNOWN;
    const char *text = file_read(data_path(in, "postmaster.pid"), &in->d->call);

    if (text == NULL)
        return errno == ENOENT ? SERVER_EXITED : SERVER_UNKNOWN;
    pid_t pid = abs((pid_t)strtol(text, NULL, 10)); /* Single-user mode negates the PID. */

    if (pid <= 1)
        return SERVER_UNKNOWN;
    if (kill(pid, 0) != 0 && errno == ESRCH)
        return SERVER_KILLED;
    /* After a reboot another process may have the PID. PostgreSQL's cwd is its data directory. */
    if (stat(arena_printf(&in->d->call, "/proc/%d/cwd", (int)pid), &cwd) != 0)
        return SERVER_UNKNOWN;
    return cwd.st_dev == data.st_dev && cwd.st_ino == data.st_ino ? SERVER_RUNS : SERVER_KILLED;
}

bool pgsqlms_server_is_up(const struct instance *in)
{
    return detect_server_state(in) == SERVER_RUNS;
}

bool pgsqlms_server_is_down(const struct instance *in)
{
    return detect_server_state(in) >= SERVER_KILLED;
}

bool pgsqlms_data_is_unreadable(const struct instance *in)
{
    return is_pgsqlms(in) && file_read(data_path(in, "PG_VERSION"), &in->d->call) == NULL;
}

bool pgsqlms_disk_is_full(const struct instance *in)
{
    enum { FREE_BYTES_MIN = 64 << 10 };
    struct statvfs disk;

    return is_pgsqlms(in) && statvfs(data_path(in, "base"), &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN;
}

enum driver_outcome pgsqlms_check_space(const struct instance *in)
{
    if (!pgsqlms_disk_is_full(in))
        return DRIVER_DONE;
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_DISK_FULL,
                             "the disk of %s is full, so commits fail: free some space there",
                             data_path(in, "base"));
}

bool pgsqlms_data_is_from_backup(const struct instance *in)
{
    return is_pgsqlms(in) && access(data_path(in, "backup_label"), F_OK) == 0;
}

bool pgsqlms_notify_is_pre_promote(const struct instance *in)
{
    const char *lists = in->d->copy.lists;

    return is_pgsqlms(in) && lists != NULL &&
           strstr(lists, "notify_type=pre\nnotify_operation=promote\n") != NULL;
}

bool pgsqlms_server_is_dead(const struct instance *in, struct action_result probe)
{
    if (!is_pgsqlms(in) || result_is_running(probe))
        return false;
    /* The agent says "promoted and failed" only after it has found no server process. Before the
     * guardian's kill, a server without a PID file may be just starting. */
    return probe.status == OCF_FAILED_PROMOTED ||
           (in->is_killed ? pgsqlms_server_is_down(in) : detect_server_state(in) == SERVER_KILLED);
}

bool pgsqlms_has_crashed(const struct instance *in, struct action_result probe)
{
    return is_pgsqlms(in) &&
           (probe.status == OCF_FAILED_PROMOTED ||
            (probe.code == ERROR_RESOURCE_CALL_TIMED_OUT && pgsqlms_server_is_down(in))) &&
           access(data_path(in, "standby.signal"), F_OK) != 0 &&
           access(data_path(in, "recovery.conf"), F_OK) != 0;
}

/* Run `script` as the server's user. Its function `server` runs postgres with the agent's options,
 * which are words for a shell. $1 is the directory of the programs, and $2 that of the data. */
static void run_as_db_user(const struct instance *in, const char *script, const char *timeout,
                           const char *progress, struct program_result *ret)
{
    const char *text = arena_printf(
        &in->d->call, "cd /; b=$1 c=$3; server() { \"$b/postgres\" \"$@\" -D \"$c\" %s $db; }\n%s",
        get_agent_parameter(in, "start_opts"), script);

    program_run(
        &(struct program){.argv = (const char *const[]){"/bin/sh", "-c", text, "sh",
                                                        get_parameter(in, "bindir", "/usr/bin"),
                                                        data_path(in, "."), config_dir(in), NULL},
                          .environment = (const char *const[]){"LC_ALL=C", "db=", NULL},
                          .user = get_parameter(in, "system_user", "postgres"),
                          .limit_ms = type_get_dword(&in->type, in->d->newest, timeout),
                          .progress = progress},
        ret);
}

enum driver_outcome pgsqlms_recover(const struct instance *in)
{
    struct arena *a = &in->d->call;
    struct program_result r;

    driver_log("no other copy has been promoted since this primary crashed: recovering it");
    run_as_db_user(in, "db=template1; server --single </dev/null >/dev/null", "StartTimeout",
                   "the crash recovery of the last primary", &r);
    if (r.status == 0)
        return DRIVER_DONE;
    const char *line = strstr(r.tail, "PANIC:");

    line =
        line != NULL ? arena_strndup(a, line, strcspn(line, "\n")) : program_last_line(&r, "", a);
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_RESOURCE_FAILED,
                             "the crash recovery of the last primary %s%s%s",
                             program_describe_result(&r, a),
                             r.timed_out ? " (see StartTimeout)" : "", quote_as_suffix(line, a));
}

/* --------------------------------------------------------------------- warnings */

void pgsqlms_keep_control_file_limits(struct instance *in)
{
    static const char script[] =
        "control=$(\"$1/pg_controldata\" \"$2\") kept=\n"
        "for name in max_connections max_worker_processes max_wal_senders \\\n"
        "    max_prepared_transactions:max_prepared_xacts \\\n"
        "    max_locks_per_transaction:max_locks_per_xact; do\n"
        "  was=$(echo \"$control\" | sed -n \"s/^${name#*:} setting: *//p\")\n"
        "  [ \"$(server -C ${name%:*})\" -lt \"$was\" ] && kept=\"$kept -c ${name%:*}=$was\"\n"
        "done 2>/dev/null\n"
        "[ -z \"$kept\" ] || echo \"" KEPT_PREFIX "$kept\"";
    struct program_result r;

    if (!is_pgsqlms(in) || holds_lease_expiry_ms(in->d->holds) != 0)
        return;
    in->override = NULL;
    run_as_db_user(in, script, "MonitorTimeout", "the server's settings", &r);
    const char *kept = program_last_line(&r, KEPT_PREFIX, &in->d->call);

    if (kept[0] == '\0') {
        driver_drop_notice(TOPIC_LIMITS);
        return;
    }
    in->override = arena_printf(&in->d->arena, "OCF_RESKEY_start_opts=%s%s",
                                get_agent_parameter(in, "start_opts"), kept);
    driver_report_notice(
        TOPIC_LIMITS, NOTICE_WARNING,
        "the server runs with%s, because pgsqlms cannot start it with lower values. To lower them, "
        "stop and start the primary manually in maintenance, and then restart all copies",
        kept);
}

/* Detect a diverged standby: it has a new timeline's history file, which is fetched at once, but no
 * WAL segment of that timeline, which it would write on reaching the fork point. */
void pgsqlms_check_timeline(const struct instance *in)
{
    DIR *dir = is_pgsqlms(in) ? opendir(data_path(in, "pg_wal")) : NULL;
    unsigned long known = 0, written = 0;

    if (dir == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        char digits[TIMELINE_DIGITS + 1] = "";

        memcpy(digits, entry->d_name, strnlen(entry->d_name, TIMELINE_DIGITS));
        if (strlen(entry->d_name) == SEGMENT_NAME_BYTES)
            written = MAX(written, strtoul(digits, NULL, 16));
        else if (strstr(entry->d_name, ".history") != NULL)
            known = MAX(known, strtoul(digits, NULL, 16));
    }
    closedir(dir);
    if (known <= written)
        driver_drop_notice(TOPIC_TIMELINE);
    else
        driver_report_notice(TOPIC_TIMELINE, NOTICE_WARNING,
                             "this standby has not followed the primary to timeline %lu. If that "
                             "lasts, it has diverged, and can acknowledge commits that it does not "
                             "have: take it offline, and rebuild it from the primary",
                             known);
}
