#include "resources/types/postgresql/backups/archive_push.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "resources/types/postgresql/backups/spool.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

/* Where restore_command puts a file for comparison. Backup tools skip names like this one. */
#define FETCHED "pgsql_tmp_holdfast"
/* Where archive_command gets a hard link to its file. pg_rewind skips this directory. */
#define STAGE "pg_wal/pgsql_tmp_holdfast"

enum {
    BUSY_MS = 2000,
    SLOW_MS = 10000,
    COMMAND_MS = 300000,
    AGAIN_MS = 2000,
    AGAIN_MS_MAX = 30000,
    FAILURES_IN_A_ROW = 3, /* Then the archive is away, rather than refusing a single file. */
    REFUSALS_NEEDED = 2,   /* One could come from an outage that has begun just then. */
};

/* The arguments are the data directory, the archive command for the link in STAGE, that for the
 * file itself, the restore command, the file, its usual path or "", and the command that first
 * fetches the file into STAGE or "". A link may fail, as on a full disk.
 *
 * A command expects a path that needs no quotes, with an archive_status beside it. pgBackRest with
 * archive-push-queue-max fails without that directory, and drops the file if the server's is long.
 * Its asynchronous mode handles only the server's own files.
 *
 * A command may also take only the name, and look in pg_wal, as pg_probackup does. So a file of the
 * spool is lent to pg_wal, marked as archived so that the server leaves it alone. A link that a
 * kill leaves behind goes at the next checkpoint.
 *
 * After a failure, the script says whether the archive returns the same bytes. */
static const char script[] =
    "cd \"$1\" || exit; export PGBACKREST_ARCHIVE_ASYNC=n; rm -rf " STAGE "; command=$2; "
    "{ mkdir " STAGE " " STAGE "/archive_status && ln \"$5\" " STAGE
    "; } 2>/dev/null || command=$3; "
    "sh -c \"$7\" || { rm -rf " STAGE "; exit 1; }; "
    "lent= mark=pg_wal/archive_status/${6##*/}.done; "
    "[ -n \"$6\" ] && [ ! -e \"$6\" ] && { touch $mark && lent=\"$6 $mark\" && ln \"$5\" $6; } "
    "2>/dev/null; "
    "sh -c \"$command\"; status=$?; "
    "[ $status != 0 ] && [ -n \"$4\" ] && rm -f " FETCHED " && sh -c \"$4\" && "
    "cmp -s " FETCHED " \"$5\" && echo " ARCHIVE_RETURNS_THE_SAME "; "
    "rm -rf " STAGE " " FETCHED " $lent; exit $status";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct tool tool;
    struct wal_range file; /* The file that was begun last; zeroed before each pass over them. */
    enum wal_place place;
    char name[NAME_MAX + 1];
    bool is_fetched;
    bool has_work;
    bool is_archived; /* `file` is archived, but the cluster's ledger may not say so yet. */
    bool rests;
    unsigned failures; /* In a row. */
    uint64_t since_ms; /* When the command or the rest began. */
    uint64_t again_ms;
    /* The file that the command may be refusing as a duplicate; zeroed: there is none. */
    struct wal_range doubted;
    unsigned refusals; /* Of `doubted`, each just after the command had archived another file. */
    bool has_worked;   /* The command has archived a file since the last run here began. */
    bool is_trial;     /* `has_worked` was set when the present run began. */
} push;

const char *command_escape(struct instance *in, const char *text)
{
    char *escaped = arena_alloc(&in->arena, 2 * strlen(text) + 1), *to = escaped;

    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '%')
            *to++ = '%';
        *to++ = *c;
    }
    return escaped;
}

const char *command_expand(struct instance *in, const char *command, const char *name,
                           const char *path)
{
    const char *text = "";

    for (const char *rest = command;;) {
        size_t len = strcspn(rest, "%");

        text = instance_text(in, "%s%.*s", text, (int)len, rest);
        rest += len;
        if (rest[0] == '\0' || rest[1] == '\0')
            return instance_text(in, "%s%s", text, rest);
        if (rest[1] == 'f' || rest[1] == 'p')
            text = instance_text(in, "%s%s", text, rest[1] == 'f' ? name : path);
        else if (rest[1] == 'r') /* The archive must keep all its files. */
            text = instance_text(in, "%s%024d", text, 0);
        else
            text = instance_text(in, "%s%.*s", text, rest[1] == '%' ? 1 : 2, rest);
        rest += 2;
    }
}

static const char *file_name(struct instance *in, const struct ledger *l)
{
    return wal_file_name(l, push.file.timeline, push.file.first, &in->arena);
}

static bool file_is_spoiled(struct instance *in, const struct ledger *l)
{
    return !push.is_fetched &&
           spool_file_is_spoiled(in, l, (struct wal_file){push.file, push.place, push.name, false});
}

/* Return whether the server would take `file` for what it is, if it found that in pg_wal. */
static bool fits_into_pg_wal(const struct instance *in, const struct ledger *l,
                             const struct wal_file *file)
{
    return in->database.system == l->system && !in->database.is_restored &&
           file->range.timeline <= in->database.wal_timeline &&
           ledger_shares(l, in->database.lineage, file->range.timeline);
}

/* An option overrides the variable that the script sets. */
static const char *without_async_option(struct instance *in, const char *command)
{
    static const char option[] = " --archive-async";
    const char *found = strstr(command, option);

    return found == NULL ? command
                         : instance_text(in, "%.*s%s", (int)(found - command), command,
                                         found + 1 + strcspn(found + 1, " \t;&|)'\""));
}

static void begin_command(struct instance *in, const struct ledger *l, const char *command,
                          const struct wal_file *file)
{
    push.file = file->range;
    push.place = file->place;
    push.is_fetched = file->is_fetched;
    snprintf(push.name, sizeof push.name, "%s", file->name);
    push.since_ms = clock_boot_ms();
    push.is_trial = push.has_worked;
    push.has_worked = false;
    const char *name = file_name(in, l);
    const char *usual = instance_text(in, "pg_wal/%s", name);
    const char *staged = instance_text(in, STAGE "/%s", name);
    const char *path = file->place == WAL_SPOOL ? wal_files_path(in, WAL_SPOOL, file->name)
                       : file->is_fetched       ? staged
                                                : usual;
    const char *restore = settings_restore_command(in);

    command = without_async_option(in, command);
    if (!file_is_spoiled(in, l)) {
        tool_start(in, &push.tool,
                   ARGV("/bin/sh", "-c", script, "sh", in->data,
                        command_expand(in, command, name, staged),
                        command_expand(in, command, name, path),
                        command_expand(in, restore, name, FETCHED), path,
                        path != usual && fits_into_pg_wal(in, l, file) ? usual : "",
                        file->is_fetched ? command_expand(in, restore, name, staged) : ""));
    } else if (file->place == WAL_SPOOL) {
        driver_log("%s has been overwritten, so this copy cannot archive it", path);
        wal_files_remove(in, WAL_SPOOL, file->name);
    }
}

static void begin_rest(void)
{
    if (push.rests)
        return;
    push.rests = true;
    push.since_ms = clock_boot_ms();
    push.again_ms = MIN(MAX(2 * push.again_ms, AGAIN_MS), AGAIN_MS_MAX);
}

/* Note the end of a run, and return whether the command is now shown to refuse just this file. */
static bool is_refused_as_duplicate(bool returns_the_same)
{
    if (push.doubted.end == 0 && returns_the_same) {
        push.doubted = push.file;
        push.refusals = 0;
        return false;
    }
    if (wal_range_compare(push.file, push.doubted) != 0)
        return false;
    if (!returns_the_same)
        push.doubted = (struct wal_range){0};
    push.refusals += push.is_trial;
    return returns_the_same && push.refusals >= REFUSALS_NEEDED;
}

static void poll_command(struct instance *in, struct ledger *l)
{
    struct tool_result result;

    if (!tool_exited(in, &push.tool, &result)) {
        if (elapsed_ms(push.since_ms) < COMMAND_MS)
            return;
        tool_kill(&push.tool);
        result.output = "it has timed out";
    }
    const char *same = strstr(result.output, ARCHIVE_RETURNS_THE_SAME);
    bool is_duplicate = is_refused_as_duplicate(same != nullptr);

    if (same != nullptr)
        result.output = arena_strndup(&in->arena, result.output, (size_t)(same - result.output));
    if (same != nullptr && in->report.role != ROLE_PRIMARY &&
        !ledger_owes(l, l->returned_timeline, l->returned_segment)) {
        l->returned_timeline = push.file.timeline;
        l->returned_segment = push.file.first;
    } else if (push.is_fetched && same == nullptr && !result.has_succeeded) {
        l->returned_timeline = l->returned_segment = 0; /* The standby must try again. */
    }
    push.has_worked = result.has_succeeded;
    /* The server renames a file before it overwrites it, and does neither to one in the spool. */
    push.is_archived = (result.has_succeeded || is_duplicate) && !file_is_spoiled(in, l);
    if (result.has_succeeded && !push.is_archived) { /* Only the bytes are left to compare. */
        push.doubted = push.file;
        push.refusals = REFUSALS_NEEDED;
    }
    /* Each start on a full disk fails, and the next driver would begin at the same duplicates. So
     * passing those counts as progress until the first rest. */
    bool is_passed = same != nullptr && push.again_ms == 0 && directory_is_full(in);

    push.failures = push.is_archived ? 0 : push.failures + !is_passed;
    if (push.failures > 0 && push.failures % FAILURES_IN_A_ROW == 0)
        begin_rest();
    if (is_duplicate)
        driver_log("archive_command refuses only %s, which the archive has", file_name(in, l));
    else if (push.is_archived)
        driver_log("archived %s, which the archive may have lacked", file_name(in, l));
    else
        driver_log("archive_command has failed for %s, which the archive may lack: %s",
                   file_name(in, l), tool_error_line(in, result.output));
}

uint64_t archive_push_owed(struct instance *in, struct ledger *l, const char *command,
                           uint64_t position)
{
    if (push.tool.is_pending)
        poll_command(in, l);
    push.is_archived &= ledger_owes(l, push.file.timeline, push.file.first);
    if (push.is_archived && !ledger_settle(l, push.file)) {
        push.is_archived = false;
        push.file = (struct wal_range){0}; /* The first file of a range always fits. */
    }
    const struct wal_files files = spool_list_owed(in, l, position);
    const struct wal_file *next = files.items, *end = files.items + files.count;

    if (push.doubted.end != 0 && !ledger_owes(l, push.doubted.timeline, push.doubted.first)) {
        push.doubted = (struct wal_range){0};
        push.again_ms = 0;
    }
    bool retries = push.has_worked && push.doubted.end != 0;

    while (next < end && (retries ? wal_range_compare(next->range, push.doubted) < 0
                                  : wal_range_compare(next->range, push.file) <= 0))
        next++;
    if (retries && (next == end || wal_range_compare(next->range, push.doubted) != 0))
        push.doubted = (struct wal_range){0}; /* This copy has lost the file. */
    push.has_work = files.count > 0 || push.is_archived;
    push.rests &= !retries && elapsed_ms(push.since_ms) < push.again_ms;
    if (push.tool.is_pending || push.is_archived) {
        in->is_busy |= push.failures == 0 && elapsed_ms(push.since_ms) < BUSY_MS;
    } else if (files.count == 0) {
        archive_push_cancel();
    } else if (next == end) {
        push.file = (struct wal_range){0};
        if (push.failures > 0 || push.doubted.end != 0)
            begin_rest();
    } else if (!push.rests && command != NULL) {
        begin_command(in, l, command, next);
        in->is_busy |= push.failures == 0;
    }
    return files.count;
}

void archive_push_note_success(void)
{
    push.has_worked = true;
}

bool archive_push_awaits_success(void)
{
    return push.doubted.end != 0 && !push.has_worked && !archive_push_is_running();
}

void archive_push_confirm(void)
{
    push.is_archived = false;
}

bool archive_push_is_running(void)
{
    return push.tool.is_pending || push.is_archived;
}

bool archive_push_makes_progress(void)
{
    return push.has_work && push.failures == 0 && elapsed_ms(push.since_ms) < SLOW_MS;
}

bool archive_push_has_failed(void)
{
    return push.failures > 0;
}

void archive_push_cancel(void)
{
    tool_kill(&push.tool);
    memset(&push, 0, sizeof push);
}
