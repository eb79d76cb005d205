#include "resources/types/postgresql/backups/archive.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/types/postgresql/backups/archive_push.h"
#include "resources/types/postgresql/backups/archive_watch.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

#define HOLD_FILE "archive.conf"

enum {
    LOOK_EVERY_MS = 1000,
    RELOAD_MS = 200,
    PATIENCE_MS = 3000, /* Files that are owed for this long are reported. */
    WAITING_S = 60,     /* The primary's own files are reported after this long. */
};

static const char settings_query[] =
    "SELECT setting = 'on' AS is_on, setting = 'always' AS is_always, "
    "CASE WHEN setting <> 'off' THEN current_setting('archive_command') END AS command, "
    "current_setting('archive_library') <> '' AS uses_library, "
    "pg_size_bytes(current_setting('wal_segment_size')) AS segment_bytes "
    "FROM pg_settings WHERE name = 'archive_mode'";

/* The archiver's progress on one timeline, by pg_wal/archive_status. */
struct progress {
    uint64_t next; /* All earlier segments are archived; 0: nothing is known. */
    bool has_history;
    uint64_t waiting;
    time_t waiting_since;
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    /* The server's settings at the last look. With `is_always`, each standby archives for itself.
     */
    bool are_known, is_on, is_always, uses_library;
    char *command; /* NULL: none. */
    uint64_t segment_bytes;
    struct progress progress;
    uint64_t looked_ms;
    uint64_t whole_ms; /* When nothing was owed last. */
    bool is_helping;
} archive;

static struct ledger read_ledger(struct instance *in)
{
    const struct ledger l = ledger_parse(cluster_get_note(in, ARCHIVE_PREFIX));

    return l.system == in->database.system ? l : (struct ledger){0};
}

/* ------------------------------------------------------------------ the hold */

bool archive_can_hold(struct instance *in)
{
    return (archive.are_known && !archive.is_on && !archive.is_always) ||
           (settings_altered_value(in, "archive_command") == NULL &&
            settings_altered_value(in, "archive_library") == NULL);
}

const char *archive_hold(struct instance *in, bool holds)
{
    const char *text = "";
    bool changed = false;

    if (holds && archive.command == NULL) {
        text = "archive_command = ''\narchive_library = ''\n";
    } else if (holds) {
        /* Keep the user's command in the setting, where backup tools look for it. */
        const char *file = command_escape(in, shell_path(work_path(in, HOLD_FILE)).text);

        text =
            instance_text(in, "archive_command = %s\n",
                          given_quote(instance_text(in, "while [ -s %s ]; do sleep 0.1; done; %s",
                                                    file, archive.command),
                                      &in->arena));
    }
    const char *fault = settings_write(in, HOLD_FILE, text, &changed);

    if (changed) {
        server_reload();
        /* The session shows the former setting for a moment. */
        archive.looked_ms = clock_boot_ms() - LOOK_EVERY_MS + RELOAD_MS;
    }
    return fault;
}

/* --------------------------------------------------- the server's own archiver */

static const char *status_path(struct instance *in, const char *name)
{
    return instance_text(in, "%s/pg_wal/archive_status/%s", in->data, name);
}

/* The archiver works in order, and the server removes no file that it has not archived. */
static struct progress read_progress(struct instance *in, const struct ledger *l)
{
    struct progress p = {.has_history = true};
    uint64_t first_waiting = UINT64_MAX;
    DIR *dir = opendir(status_path(in, ""));
    struct wal_range file;
    struct stat status;

    if (dir == NULL)
        return (struct progress){0};
    for (const struct dirent *e = NULL; (e = readdir(dir)) != NULL;) {
        bool waits = wal_file_parse(l, e->d_name, ".ready", &file);

        if ((!waits && !wal_file_parse(l, e->d_name, ".done", &file)) ||
            file.timeline != in->database.timeline)
            continue;
        p.waiting += waits;
        if (file.first == HISTORY_SEGMENT)
            p.has_history &= !waits;
        else if (waits)
            first_waiting = MIN(first_waiting, file.first);
        else
            p.next = MAX(p.next, file.end);
    }
    closedir(dir);
    if (first_waiting != UINT64_MAX)
        p.next = first_waiting;
    const char *oldest = wal_file_name(l, in->database.timeline,
                                       p.has_history ? p.next : HISTORY_SEGMENT, &in->arena);

    if (p.waiting > 0 && stat(status_path(in, instance_text(in, "%s.ready", oldest)), &status) == 0)
        p.waiting_since = status.st_mtime;
    return p;
}

static void note_progress(struct ledger *l, uint64_t timeline, struct progress p)
{
    if (timeline == l->timeline) {
        l->next = MAX(l->next, p.next);
        l->has_history |= p.has_history;
        return;
    }
    ledger_settle(l, (struct wal_range){timeline, p.has_history ? HISTORY_SEGMENT : 1,
                                        MAX(p.next, p.has_history)});
}

static void read_server_settings(struct instance *in)
{
    const struct session *s = server_query(in, settings_query);

    if (s == NULL)
        return;
    archive.are_known = true;
    archive.is_on = sql_is_true(s, 0, "is_on");
    archive.is_always = sql_is_true(s, 0, "is_always");
    archive.uses_library = sql_is_true(s, 0, "uses_library");
    archive.segment_bytes = sql_number(s, 0, "segment_bytes");
    free(archive.command);
    archive.command = sql_text(s, 0, "command")[0] != '\0' && !archive.uses_library
                          ? xstrdup(sql_text(s, 0, "command"))
                          : NULL;
}

/* Bring the ledger up to date with this primary. */
static void keep_ledger(struct instance *in, struct ledger *l, uint64_t position)
{
    const struct ledger fresh = {.system = in->database.system,
                                 .lineage = in->database.lineage,
                                 .segment_bytes = archive.segment_bytes,
                                 .since = in->database.timeline,
                                 .timeline = in->database.timeline};

    archive.progress = read_progress(in, &fresh);
    const char *given = settings_given_value(in, "archive_mode");

    /* An older driver would not keep the ledger as the next primary. A setting that has only
     * disappeared may be a mistake, so the operator has to say that no archive is wanted. */
    if (!in->view.keeps_wal || rules_older_drivers(&in->view) != 0 || archive.is_always ||
        (given != NULL && name_is_in_list(given, "off false no 0"))) {
        *l = (struct ledger){0};
        return;
    }
    if (!archive.is_on) {
        l->has_gap = 1;
        return;
    }
    bool is_new = l->system == 0;

    if (is_new)
        *l = fresh;
    if (is_new || l->timeline != fresh.timeline || l->lineage != fresh.lineage)
        ledger_begin_timeline(l, fresh.timeline, directory_read_history(in, fresh.timeline));
    if (is_new && archive.progress.next == 0) /* Archiving begins with the present segment. */
        l->next = position / fresh.segment_bytes;
    l->lineage = fresh.lineage;
    l->uses_library = archive.uses_library;
    note_progress(l, fresh.timeline, archive.progress);
}

void archive_hand_over(struct instance *in)
{
    struct ledger l = read_ledger(in);
    uint64_t timeline = in->database.timeline;

    if (l.system == 0 || l.lineage != in->database.lineage || in->database.is_standby ||
        in->database.is_restored || timeline < l.since)
        return;
    const struct progress p = read_progress(in, &l);

    /* A primary that has lasted only a moment may not have entered its timeline yet. */
    if (timeline > l.timeline && !p.has_history)
        return;
    if (timeline > l.timeline)
        ledger_begin_timeline(&l, timeline, directory_read_history(in, timeline));
    note_progress(&l, timeline, p);
    cluster_write_note(in, ARCHIVE_PREFIX, ledger_format(&l, &in->arena));
}

/* A primary offers each old segment that has no status, such as the last one of its base backup. */
static void mark_segments_without_status(struct instance *in)
{
    DIR *dir = opendir(instance_text(in, "%s/pg_wal", in->data));

    if (dir == NULL)
        return;
    for (const struct dirent *e = NULL; (e = readdir(dir)) != NULL;) {
        if (strlen(e->d_name) != SEGMENT_NAME_LENGTH ||
            strspn(e->d_name, "0123456789ABCDEF") != SEGMENT_NAME_LENGTH ||
            access(status_path(in, instance_text(in, "%s.ready", e->d_name)), F_OK) == 0)
            continue;
        int fd = open(status_path(in, instance_text(in, "%s.done", e->d_name)),
                      O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

        if (fd >= 0)
            close(fd);
    }
    closedir(dir);
}

void archive_forget_waiting_files(struct instance *in, bool are_copied)
{
    static const char ending[] = ".ready";
    const struct ledger l = read_ledger(in);
    bool has_ledger = l.system != 0 && l.uses_library == 0;
    DIR *dir = are_copied || has_ledger ? opendir(status_path(in, "")) : NULL;
    struct wal_range file;

    mark_segments_without_status(in);
    if (dir == NULL)
        return;
    for (const struct dirent *e = NULL; (e = readdir(dir)) != NULL;) {
        const char *found = strstr(e->d_name, ending);

        if (found != NULL && (are_copied || (wal_file_parse(&l, e->d_name, ending, &file) &&
                                             file.timeline >= l.since)))
            (void)rename(status_path(in, e->d_name),
                         status_path(in, instance_text(in, "%.*s.done", (int)(found - e->d_name),
                                                       e->d_name)));
    }
    closedir(dir);
}

bool archive_has_successor(struct instance *in)
{
    const struct ledger l = read_ledger(in);

    return l.system != 0 && l.uses_library == 0;
}

/* ---------------------------------------------------------------- reporting */

static const char *describe_hole(struct instance *in, const struct ledger *l)
{
    uint64_t count = ledger_count_owed(l);
    const char *why = "they are being archived";

    if (l->uses_library != 0)
        why = "Holdfast cannot run archive_library for them. Copy them from pg_wal";
    else if (archive.command == NULL)
        why = "this copy has no archive_command";
    else if (archive_push_has_failed() && settings_restore_command(in)[0] != '\0')
        why = "archive_command fails for them, and is tried again. See the copy's log";
    else if (archive_push_has_failed())
        why = "archive_command fails for them, and is tried again. See the copy's log. The command "
              "may refuse a file that the archive has already; restore_command would show that";
    else if (l->needs_help != 0)
        why = "this copy no longer has them all. Start the other copies";
    return instance_text(in,
                         "a restore would lack commits, because the archive may lack %" PRIu64
                         " WAL file%s%s, from %s on: %s. To give up on them, "
                         "take a new base backup, and run %s",
                         count, plural_s(count),
                         l->owed[0].timeline != l->timeline ? " of a former primary" : "",
                         wal_file_name(l, l->owed[0].timeline, l->owed[0].first, &in->arena), why,
                         cluster_delete_command(in, ARCHIVE_PREFIX));
}

static const char *find_primary_problem(struct instance *in, const struct ledger *l)
{
    const char *stray = archive.is_on || archive.is_always ? archive_watch_timelines(in) : NULL;

    if (stray != NULL)
        return stray;
    if (l->system != 0 && l->has_gap != 0)
        return instance_text(in,
                             "the WAL archive has a gap that cannot be filled, as from a primary "
                             "without archive_mode: set that on all copies, take a new base "
                             "backup, and run %s",
                             cluster_delete_command(in, ARCHIVE_PREFIX));
    if (l->count > 0 && elapsed_ms(archive.whole_ms) > PATIENCE_MS)
        return describe_hole(in, l);
    if ((archive.is_on || archive.is_always) && archive.progress.waiting_since != 0 &&
        time(NULL) - archive.progress.waiting_since > WAITING_S)
        return "WAL has waited for archive_command for over a minute, so a restore would lack "
               "commits, and the disk will fill: see the server's log";
    return NULL;
}

static const char *find_standby_problem(const struct ledger *l)
{
    if (l->system == 0 || l->has_gap != 0 || !archive.are_known || archive.is_always ||
        (archive.is_on && (archive.command != NULL || archive.uses_library)))
        return NULL;
    return "the database has been archiving its WAL, but this copy would not after a failover: put "
           "archive_mode and archive_command into Settings, or else archive_mode=off";
}

/* -------------------------------------------------------------- reconciling */

void archive_reconcile(struct instance *in, uint64_t position)
{
    bool is_primary = in->report.role == ROLE_PRIMARY;
    bool holds = is_primary && in->view.record.handover.timeline != 0;
    struct ledger l = read_ledger(in);
    const char *former = ledger_format(&l, &in->arena);

    if (l.count == 0 || archive.whole_ms == 0 || !is_primary)
        archive.whole_ms = clock_boot_ms();
    if (holds)
        return;
    archive_hold(in, false);
    if (elapsed_ms(archive.looked_ms) >= LOOK_EVERY_MS) {
        archive.looked_ms = clock_boot_ms();
        read_server_settings(in);
        if (is_primary && archive.are_known)
            keep_ledger(in, &l, position);
    }
    if (is_primary && l.system != 0 && l.timeline == in->database.timeline && archive.is_on)
        archive_watch_backlog(in, &l, archive.progress.waiting);
    archive.is_helping = false;
    if (l.system != 0 && l.lineage == in->database.lineage && archive.is_on &&
        archive.command != NULL && (is_primary || l.needs_help != 0)) {
        uint64_t here = archive_push_owed(in, &l, archive.command, position);

        if (is_primary)
            l.needs_help = here < ledger_count_owed(&l);
        archive.is_helping = here > 0 && !archive_push_has_failed();
    }
    if (strcmp(former, ledger_format(&l, &in->arena)) != 0)
        cluster_write_note(in, ARCHIVE_PREFIX, ledger_format(&l, &in->arena));
    notice_warn(TOPIC_ARCHIVE,
                is_primary ? find_primary_problem(in, &l) : find_standby_problem(&l));
}

bool archive_needs_this_copy(void)
{
    return archive.is_helping;
}

void archive_pause(struct instance *in)
{
    const struct ledger l = in->view.count > 0 ? read_ledger(in) : (struct ledger){0};
    bool is_last_primary =
        in->report.role == ROLE_STOPPED && in->view.record.primary == in->view.self;

    archive_push_cancel();
    archive_watch_cancel();
    free(archive.command);
    archive.command = NULL;
    archive.is_helping = archive.are_known = false;
    archive.looked_ms = 0;
    if (l.system == 0 || !is_last_primary || (l.count == 0 && read_progress(in, &l).waiting == 0))
        archive.whole_ms = clock_boot_ms();
    notice_warn(TOPIC_ARCHIVE,
                elapsed_ms(archive.whole_ms) > PATIENCE_MS
                    ? "the primary has stopped before all its WAL was archived, so a restore would "
                      "lack commits: bring the promotion online, and see the server's log"
                    : NULL);
}

unsigned archive_list_needs(struct instance *in, uint64_t ret[OWED_MAX + 1])
{
    const struct ledger l = read_ledger(in);
    unsigned count = 0;

    if (l.system == 0 || l.has_gap != 0)
        return 0;
    ret[count++] = l.next * l.segment_bytes;
    for (const struct wal_range *r = l.owed; r < l.owed + l.count; r++)
        if (r->first != HISTORY_SEGMENT)
            ret[count++] = r->first * l.segment_bytes;
    return count;
}
