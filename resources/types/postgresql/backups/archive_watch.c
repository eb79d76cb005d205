#include "resources/types/postgresql/backups/archive_watch.h"

#include <inttypes.h>

#include "base/clock.h"
#include "resources/types/postgresql/backups/archive_push.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/tool.h"

enum {
    LOOK_EVERY_MS = 60000, /* A question that takes longer gets no answer. */
    BACKLOG_FILES = 2,
};

/* The arguments are the data directory, the restore command, and the file that it writes. */
static const char script[] =
    "cd \"$1\" && rm -f \"$3\" && PGBACKREST_ARCHIVE_ASYNC=n sh -c \"$2\" && [ -s \"$3\" ]; "
    "status=$?; rm -f \"$3\"; exit $status";

struct question {
    struct tool tool;
    uint64_t begin_ms;
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct question of_timeline, of_backlog;
    bool has_later_timeline;
    uint64_t backlog; /* The first segment that has piled up, and is not checked; 0: none. */
    struct wal_range doubted; /* The segments that `of_backlog` is about. */
    bool is_missing;          /* `doubted` is missing, but the ledger may not say so yet. */
} watch;

/* Ask whether the archive has the file `name`. Returns false if there is no restore_command. Backup
 * tools skip files with names like that of the `target`. */
static bool ask(struct instance *in, struct question *q, const char *name, const char *target)
{
    const char *command = settings_restore_command(in);

    tool_kill(&q->tool);
    q->begin_ms = clock_boot_ms();
    if (command[0] != '\0')
        tool_start(in, &q->tool,
                   ARGV("/bin/sh", "-c", script, "sh", in->data,
                        command_expand(in, command, name, target), target));
    return command[0] != '\0';
}

const char *archive_watch_timelines(struct instance *in)
{
    const char *name = instance_text(in, "%08" PRIX64 ".history", in->database.timeline + 1);
    struct question *q = &watch.of_timeline;
    struct tool_result result;

    if (q->tool.pid != 0 && tool_exited(in, &q->tool, 0, &result))
        watch.has_later_timeline = result.has_succeeded;
    if (q->begin_ms == 0 || elapsed_ms(q->begin_ms) >= LOOK_EVERY_MS)
        watch.has_later_timeline &= ask(in, q, name, "pgsql_tmp_holdfast_history");
    if (!watch.has_later_timeline)
        return NULL;
    return instance_text(in,
                         "the WAL archive has %s, which another server has written, such as the "
                         "trial of a restore. A restore would follow that timeline, and lack "
                         "commits: stop that server, and remove the files whose names begin with "
                         "%.8s from the archive",
                         name, name);
}

void archive_watch_backlog(struct instance *in, struct ledger *l, uint64_t waiting)
{
    struct question *q = &watch.of_backlog;
    struct tool_result result;

    if (q->tool.pid != 0 && tool_exited(in, &q->tool, 0, &result)) {
        watch.is_missing = !result.has_succeeded;
    } else if (q->tool.pid != 0 && elapsed_ms(q->begin_ms) >= LOOK_EVERY_MS) {
        tool_kill(&q->tool);
        watch.is_missing = true;
    }
    watch.is_missing &= !ledger_owes(l, watch.doubted.timeline, watch.doubted.first);
    if (watch.is_missing) {
        ledger_owe(l, watch.doubted);
        l->discarded_first = l->discarded_end != 0 ? l->discarded_first : watch.doubted.first;
        l->discarded_end = watch.doubted.end;
    }
    if (q->tool.pid == 0 && !watch.is_missing && watch.backlog != 0 && l->next > watch.backlog) {
        watch.doubted = (struct wal_range){l->timeline, watch.backlog, l->next};
        watch.backlog = 0;
        ask(in, q, wal_file_name(l, l->timeline, watch.doubted.first, &in->arena),
            "pgsql_tmp_holdfast_segment");
    }
    if (watch.backlog == 0 && waiting >= BACKLOG_FILES)
        watch.backlog = l->next;
}

void archive_watch_cancel(void)
{
    tool_kill(&watch.of_timeline.tool);
    tool_kill(&watch.of_backlog.tool);
    memset(&watch, 0, sizeof watch);
}
