#include "resources/types/postgresql/backups/archive_watch.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/clock.h"
#include "resources/types/postgresql/backups/archive_push.h"
#include "resources/types/postgresql/backups/archiver.h"
#include "resources/types/postgresql/backups/timelines.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/tool.h"

enum {
    LOOK_EVERY_MS = 60000, /* A question that takes longer gets no answer. */
    LOOK_SOON_MS = 5000,
    COMPARED_TIMELINES = 3,
    STRAYS_MAX = 64, /* A restore_command may report success for any name. */
    BACKLOG_FILES = 2,
};

#define DIFFERS "holdfast: the history differs"

/* The arguments are the data directory, the restore command, the file that it writes, and the name
 * of the file that it fetches. */
static const char script[] =
    "cd \"$1\" && rm -f \"$3\" && PGBACKREST_ARCHIVE_ASYNC=n sh -c \"$2\" && [ -s \"$3\" ]; "
    "status=$?; case $4 in *.history) cmp -s \"$3\" \"pg_wal/$4\" || echo " DIFFERS ";; esac; "
    "rm -f \"$3\"; exit $status";

struct question {
    struct tool tool;
    uint64_t begin_ms;
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct question of_timeline, of_backlog;
    /* A sweep asks for the history files after the primary's timeline, and then for the others. */
    struct sweep {
        uint64_t asked; /* The timeline that `of_timeline` is about; 0: the sweep is over. */
        uint64_t later, reused; /* Another server's timelines that mislead a restore; 0: none. */
        bool has_own;           /* The archive has the history of the primary's timeline. */
    } sweep, swept;
    uint64_t swept_ms;
    uint64_t backlog; /* The first segment that has piled up, and is not checked; 0: none. */
    struct wal_range doubted; /* The segments that `of_backlog` is about. */
    bool is_missing;          /* `doubted` is missing, but the ledger may not say so yet. */
    bool was_backlog;         /* `doubted` has piled up, and so was given to archive_command. */
    uint64_t passed;          /* The ledger's next segment at the last look; 0: unknown. */
    struct wal_range unseen;  /* Segments that have left the queue without a trace, unchecked. */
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
                        command_expand(in, command, name, target), target, name));
    return command[0] != '\0';
}

bool archive_watch_hangs(struct instance *in, uint32_t limit_ms)
{
    static const char target[] = "pgsql_tmp_holdfast_history";
    const char *name = instance_text(in, "%08" PRIX64 ".history", in->database.timeline + 1);
    uint64_t begin_ms = clock_boot_ms();

    tool_run(in,
             ARGV("/bin/sh", "-c", script, "sh", in->data,
                  command_expand(in, settings_restore_command(in), name, target), target, name),
             limit_ms);
    return elapsed_ms(begin_ms) >= limit_ms;
}

static bool was_skipped(struct instance *in, uint64_t timeline)
{
    return timeline < in->database.timeline &&
           history_fork_position(directory_read_history(in, in->database.timeline), timeline) == 0;
}

static void note_history(struct instance *in, bool is_archived, bool differs)
{
    struct sweep *s = &watch.sweep;

    if (s->asked > in->database.timeline) {
        if (is_archived) {
            timelines_record_taken(in, s->asked);
            watch.swept.later = s->later = s->asked;
        }
    } else if (was_skipped(in, s->asked)) {
        if (is_archived || s->has_own) /* Otherwise the archive may just be away. */
            timelines_offer_placeholder(in, s->asked, !is_archived);
    } else if (is_archived && differs && directory_read_history(in, s->asked)[0] != '\0') {
        watch.swept.reused = s->reused = s->asked;
    } else if (s->asked == in->database.timeline) {
        s->has_own = is_archived;
    }
}

/* Get the timeline to ask about after the present one; 0: none. The first has no history file. */
static uint64_t next_timeline(struct instance *in, bool is_archived)
{
    uint64_t own = in->database.timeline, asked = watch.sweep.asked;

    if (asked > own && is_archived && asked < own + STRAYS_MAX)
        return asked + 1;
    for (uint64_t timeline = MIN(asked - 1, own); timeline > 1; timeline--)
        if (was_skipped(in, timeline) ? timeline <= timelines_last_taken(in)
                                      : timeline + COMPARED_TIMELINES > own)
            return timeline;
    return 0;
}

static void ask_for_history(struct instance *in, uint64_t timeline)
{
    watch.sweep.asked = timeline;
    if (timeline != 0 &&
        ask(in, &watch.of_timeline, instance_text(in, "%08" PRIX64 ".history", timeline),
            "pgsql_tmp_holdfast_history"))
        return;
    watch.sweep.asked = 0;
    watch.swept = watch.sweep;
    watch.swept_ms = clock_boot_ms();
}

const char *archive_watch_timelines(struct instance *in)
{
    struct question *q = &watch.of_timeline;
    /* A restore depends on the skipped numbers as soon as the new timeline is archived. */
    bool is_urgent = in->database.skipped != 0 && !watch.swept.has_own;
    struct tool_result result;

    if (watch.sweep.asked != 0 && tool_exited(in, &q->tool, &result)) {
        note_history(in, result.has_succeeded, strstr(result.output, DIFFERS) != NULL);
        ask_for_history(in, next_timeline(in, result.has_succeeded));
    } else if (watch.sweep.asked != 0
                   ? elapsed_ms(q->begin_ms) >= LOOK_EVERY_MS
                   : watch.swept_ms == 0 ||
                         elapsed_ms(watch.swept_ms) >= (is_urgent ? LOOK_SOON_MS : LOOK_EVERY_MS)) {
        watch.sweep = (struct sweep){0};
        ask_for_history(in, in->database.timeline + 1);
    }
    if (watch.swept.later == 0 && watch.swept.reused == 0)
        return NULL;
    uint64_t stray = watch.swept.later != 0 ? watch.swept.later : watch.swept.reused;

    return instance_text(
        in,
        "the WAL archive has %08" PRIX64 ".history, which another server has written, such as the "
        "trial of a restore. %s, and lack commits: stop that server, and remove %s whose names "
        "begin "
        "with %08" PRIX64 " from the archive",
        stray,
        watch.swept.later != 0
            ? "A restore would follow that timeline"
            : "A primary has taken the same number since, so a restore would go astray",
        watch.swept.later != 0 ? "the files" : "its files", stray);
}

/* The archiver skips a waiting segment whose file somebody has deleted. That looks just like one
 * which was archived and then removed by a checkpoint, so only the archive can tell them apart. */
static void note_unseen_segments(struct instance *in, const struct ledger *l)
{
    struct wal_range *r = &watch.unseen;

    for (uint64_t n = watch.passed; n != 0 && n < l->next && l->has_gap == 0; n++)
        if (!archiver_has_status(in, l, n))
            *r = (struct wal_range){l->timeline, r->end != 0 ? r->first : n, n + 1};
    watch.passed = MAX(watch.passed, l->next);
}

static void ask_for_segments(struct instance *in, const struct ledger *l, struct wal_range range)
{
    watch.doubted = range;
    ask(in, &watch.of_backlog, wal_file_name(l, range.timeline, range.first, &in->arena),
        "pgsql_tmp_holdfast_segment");
}

void archive_watch_backlog(struct instance *in, struct ledger *l, uint64_t waiting)
{
    struct question *q = &watch.of_backlog;
    struct tool_result result;

    if (q->tool.is_pending && tool_exited(in, &q->tool, &result)) {
        watch.is_missing = !result.has_succeeded;
    } else if (q->tool.is_pending && elapsed_ms(q->begin_ms) >= LOOK_EVERY_MS) {
        tool_kill(&q->tool);
        watch.is_missing = true;
    }
    watch.is_missing &= !ledger_owes(l, watch.doubted.timeline, watch.doubted.first);
    if (watch.is_missing)
        ledger_owe(l, watch.doubted);
    if (watch.is_missing && watch.was_backlog) {
        l->discarded_first = l->discarded_end != 0 ? l->discarded_first : watch.doubted.first;
        l->discarded_end = watch.doubted.end;
    }
    note_unseen_segments(in, l);
    bool is_idle = !q->tool.is_pending && !watch.is_missing;

    if (is_idle && watch.backlog != 0 && l->next > watch.backlog) {
        ask_for_segments(in, l, (struct wal_range){l->timeline, watch.backlog, l->next});
        watch.was_backlog = true;
        watch.backlog = waiting > 0 ? l->next : 0; /* The rest of the queue may be dropped, too. */
    } else if (is_idle && watch.unseen.end != 0) {
        ask_for_segments(in, l, watch.unseen);
        watch.was_backlog = false;
        watch.unseen = (struct wal_range){0};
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
