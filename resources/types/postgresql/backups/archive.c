#include "resources/types/postgresql/backups/archive.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/types/postgresql/backups/archive_push.h"
#include "resources/types/postgresql/backups/archive_room.h"
#include "resources/types/postgresql/backups/archive_watch.h"
#include "resources/types/postgresql/backups/archiver.h"
#include "resources/types/postgresql/backups/spool.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

#define HOLD_FILE "archive.conf"
/* File in DATA.holdfast with the archive_command that the server had last. */
#define COMMAND_FILE "archive-command"

enum {
    LOOK_EVERY_MS = 1000,
    RELOAD_MS = 200,
    FINISH_MS = 5000,
    POLL_MS = 10,
    PATIENCE_MS = 3000,  /* Files that are owed for this long are reported. */
    UNSERVED_MS = 30000, /* A promotion that takes this long may be waiting for room. */
    WAITING_S = 60,      /* The primary's own files are reported after this long. */
};

static const char settings_query[] =
    "SELECT setting <> 'off' AS is_on, setting = 'always' AS is_always, "
    "CASE WHEN setting <> 'off' THEN current_setting('archive_command') END AS command, "
    "current_setting('archive_library') <> '' AS uses_library, "
    "pg_size_bytes(current_setting('wal_segment_size')) AS segment_bytes "
    "FROM pg_settings WHERE name = 'archive_mode'";

/* Give the archiver a file, also in a database to which nobody writes. */
static const char switch_query[] =
    "SELECT pg_create_restore_point('holdfast tries archive_command'), pg_switch_wal()";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    /* The server's settings at the last look. With `is_always`, each standby archives for itself.
     */
    bool are_known, is_on, is_always, uses_library;
    char *command; /* NULL: none. */
    uint64_t segment_bytes;
    struct archiver_progress progress;
    uint64_t looked_ms;
    uint64_t whole_ms;        /* When nothing was owed last. */
    uint64_t tended_ms;       /* When the spool was last brought up to date. */
    uint64_t tended_timeline; /* The primary's timeline at that time. */
    uint64_t served_ms;       /* When another copy was last seen running as the primary. */
    uint64_t position;        /* How far the running server had flushed its WAL; 0: unknown. */
    uint64_t kept;            /* The number of files in the spool. */
    uint64_t
        checkpointed; /* The archiver's progress at the last checkpoint that was to make room. */
    bool is_helping;
    bool replaces_archiver; /* The driver archives the waiting files of its stopped primary. */
    char keep_fault[DRIVER_TEXT_BYTES / 2]; /* Why files could not be put into the spool. */
} archive;

static struct ledger read_ledger(struct instance *in)
{
    const struct ledger l = ledger_parse(cluster_get_note(in, ARCHIVE_PREFIX));
    /* A copy without a database may still have a spool. */
    uint64_t system = in->database.system != 0 ? in->database.system : in->view.record.system;

    return l.system == system ? l : (struct ledger){0};
}

static bool write_ledger(struct instance *in, const struct ledger *l)
{
    return cluster_write_note(in, ARCHIVE_PREFIX, ledger_format(l, &in->arena));
}

/* Return whether the data directory is that of the primary, whose server may be stopped. */
static bool is_last_primary(const struct instance *in)
{
    const struct record *r = &in->view.record;

    return r->version != 0 && r->primary == in->view.self && r->system == in->database.system &&
           r->lineage == in->database.lineage && r->timeline == in->database.timeline &&
           r->handover.timeline == 0 && !in->database.is_standby && !in->database.is_restored;
}

static void finish_replacing_archiver(struct instance *in);

/* ------------------------------------------------------------------ the hold */

bool archive_can_hold(struct instance *in)
{
    return (archive.are_known && !archive.is_on) ||
           (settings_altered_value(in, "archive_command") == NULL &&
            settings_altered_value(in, "archive_library") == NULL);
}

const char *archive_hold(struct instance *in, bool holds)
{
    const char *text = "";
    bool changed = false;

    if (archive.replaces_archiver)
        finish_replacing_archiver(in);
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

static void note_progress(struct ledger *l, uint64_t timeline, struct archiver_progress p)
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
    settings_write(in, COMMAND_FILE,
                   archive.is_on && archive.command != NULL ? archive.command : "", &(bool){false});
}

static void begin_lineage(const struct instance *in, struct ledger *l)
{
    const struct record *r = &in->view.record;
    uint64_t parted = MAX(r->shared_timeline, r->forced_timeline);
    /* The record does not name the parent of a restore. */
    const struct shared_history guess = {l->lineage, MIN(l->timeline, in->database.timeline - 1)};

    /* The ledger has missed a lineage if one heir has followed another during its handover. */
    if (r->shared_timeline != 0 && r->former_lineage != l->lineage)
        ledger_begin_lineage(l, r->former_lineage,
                             (struct shared_history){l->lineage, MIN(l->timeline, parted)});
    ledger_begin_lineage(l, r->lineage,
                         parted != 0 ? (struct shared_history){r->former_lineage, parted} : guess);
}

/* Bring the ledger as far as this copy's unfinished promotion allows, which is the parent timeline.
 * One handover may follow another for long, while the disks fill with files that are not owed yet.
 * A full disk may also stop a forced primary before the ledger has entered its lineage. */
static void follow_promotion(struct instance *in, struct ledger *l)
{
    const struct record *r = &in->view.record;
    uint64_t parent = r->handover.timeline != 0 ? r->handover.timeline : r->forced_timeline;
    /* A forced copy gets its lineage only as the primary, which a full disk keeps it from being. */
    bool is_stuck = r->forced_timeline != 0 && r->former_lineage == in->database.lineage &&
                    directory_is_full(in);

    if (l->system == 0 || l->system != in->database.system || r->primary != in->view.self ||
        (r->lineage != in->database.lineage && !is_stuck) || rules_record_is_outdated(&in->view) ||
        (r->timeline != 0 && r->handover.timeline == 0 && l->lineage == r->lineage) ||
        parent == 0 || parent < l->since)
        return;
    if (l->lineage != r->lineage)
        begin_lineage(in, l);
    const char *history = directory_read_history(in, in->database.timeline);

    if (l->timeline < parent &&
        (parent == in->database.timeline || history_fork_position(history, parent) != 0))
        ledger_follow_history(l, parent, history);
}

/* Bring the ledger up to date with this primary. */
static void keep_ledger(struct instance *in, struct ledger *l, uint64_t position)
{
    const struct ledger fresh = {.system = in->database.system,
                                 .lineage = in->database.lineage,
                                 .segment_bytes = archive.segment_bytes,
                                 .since = in->database.timeline,
                                 .timeline = in->database.timeline};

    uint64_t former_next = archive.progress.next;

    archive.progress =
        archive.is_on ? archiver_read_progress(in, &fresh) : (struct archiver_progress){0};
    if (former_next != 0 && archive.progress.next > former_next)
        archive_push_note_success();
    else if (archive.progress.waiting == 0 && archive_push_awaits_success())
        server_query(in, switch_query);
    archiver_offer_skipped_segments(in, &archive.progress);
    const char *given = settings_given_value(in, "archive_mode");

    /* A setting that has only disappeared may be a mistake, so the operator has to say that no
     * archive is wanted. */
    if (given != NULL && name_is_in_list(given, "off false no 0")) {
        *l = (struct ledger){0};
        return;
    }
    if (!archive.is_on) {
        l->has_gap = 1;
        l->goes_on = 0;
        return;
    }
    bool is_new = l->system == 0;

    if (is_new)
        *l = fresh;
    bool is_other_lineage = l->lineage != fresh.lineage;

    if (is_other_lineage)
        begin_lineage(in, l);
    if (is_new || is_other_lineage || l->timeline != fresh.timeline)
        ledger_follow_history(l, fresh.timeline, directory_read_history(in, fresh.timeline));
    if (is_new && archive.progress.next == 0) /* Archiving begins with the present segment. */
        l->next = position / fresh.segment_bytes;
    l->goes_on = l->has_gap;
    l->uses_library = archive.uses_library;
    note_progress(l, fresh.timeline, archive.progress);
    /* No archiver takes the files from before the change to `always`, so their ledger stays. */
    if (archive.is_always && (is_new || (l->count == 0 && l->timeline == fresh.timeline)))
        *l = (struct ledger){0};
}

/* Bring the ledger up to date with this primary, whose server is stopped. */
static void note_last_progress(struct instance *in, struct ledger *l)
{
    uint64_t timeline = in->database.timeline;

    if (l->system == 0 || l->lineage != in->database.lineage || in->database.is_standby ||
        in->database.is_restored || timeline < l->since)
        return;
    const struct archiver_progress p = archiver_read_progress(in, l);

    /* A primary that has lasted only a moment may not have entered its timeline yet. */
    if (timeline > l->timeline && !p.has_history)
        return;
    if (timeline > l->timeline)
        ledger_follow_history(l, timeline, directory_read_history(in, timeline));
    note_progress(l, timeline, p);
}

void archive_hand_over(struct instance *in)
{
    struct ledger l = read_ledger(in);

    note_last_progress(in, &l);
    if (l.system != 0)
        write_ledger(in, &l);
}

void archive_forget_waiting_files(struct instance *in, bool are_copied)
{
    const struct ledger l = read_ledger(in);

    /* The marks also cover the segments that the standby has yet to receive. With
     * archive_mode=always, which has no ledger, it would remove those before it archives them. */
    if (l.system != 0)
        archiver_skip_unmarked_segments(in);
    else if (settings_archive_always(in)) /* The copy archives its source's waiting files. */
        return;
    if (are_copied || (l.system != 0 && l.uses_library == 0))
        archiver_skip_waiting_files(in, wal_files_list(in, WAL_STATUS), are_copied ? NULL : &l);
}

bool archive_has_successor(struct instance *in)
{
    const struct ledger l = read_ledger(in);

    return l.system != 0 && l.uses_library == 0;
}

/* ------------------------------------------------- the files that are lacking */

static bool note_keep_fault(const char *fault)
{
    snprintf(archive.keep_fault, sizeof archive.keep_fault, "%s", fault != NULL ? fault : "");
    return fault == NULL;
}

static const char *keep_waiting_files(struct instance *in, const struct ledger *l)
{
    uint64_t timeline = in->database.timeline;

    if (!in->database.is_standby && !in->database.is_restored && ledger_is_kept_up(l)) {
        const struct archiver_progress p = archiver_read_progress(in, l);

        archiver_offer_skipped_segments(in, &p);
        /* The WAL may end exactly with a segment. The next primary shows that by owing it. */
        if (p.last != 0 && ledger_owes(l, timeline, p.last) &&
            ledger_shares(l, in->database.lineage, timeline) &&
            !archiver_has_status(in, l, p.last) &&
            !directory_wal_ends_before(in, (p.last + 1) * l->segment_bytes))
            wal_files_mark_waiting(in, wal_file_name(l, timeline, p.last, &in->arena));
    }
    return spool_keep_waiting(in, l);
}

bool archive_prepare_standby(struct instance *in)
{
    const struct ledger l = read_ledger(in);

    return note_keep_fault(keep_waiting_files(in, &l)) &&
           !(archive.is_helping && directory_is_full(in));
}

const char *archive_prepare_repair(struct instance *in)
{
    struct ledger l = read_ledger(in);
    const char *fault = keep_waiting_files(in, &l);

    l.discarded_first = l.discarded_end = 0; /* The slot has kept those files, but cannot go on. */
    /* A server that does not answer has no position, but has all WAL before its last checkpoint. */
    uint64_t position = archive.position != 0 || l.system == 0 ? archive.position
                                                               : directory_find_recovery_start(in);

    fault = fault != NULL ? fault : spool_keep_lacking(in, &l, position);
    if (fault == NULL && wal_files_spool_is_exposed(in))
        fault = instance_text(in, "%s cannot write beside pg_wal on its disk", in->user);
    if (fault != NULL)
        return instance_text(in,
                             "this copy is repaired only once its WAL is archived, because those "
                             "files cannot be set aside: %s",
                             fault);
    archive_push_cancel(); /* pg_rewind writes some files again, in place. */
    return NULL;
}

/* Act on the operator's decision to give the lacking files up, and return whether there is one. The
 * primary's driver does that if it runs, since only it can reach the files that wait there. */
static bool give_up_if_asked(struct instance *in, struct ledger *l)
{
    const struct record *r = &in->view.record;
    bool is_own = is_last_primary(in) && l->lineage == r->lineage;

    if (!archive_room_has_consent(in) ||
        (r->primary != in->view.self && in->view.copies[r->primary].runs))
        return false;
    const struct wal_names status = wal_files_list(in, WAL_STATUS);

    if (l->count > 0 || (is_own && archiver_read_progress(in, l).waiting > 0) ||
        (l->system != 0 && l->timeline < r->timeline)) {
        do {
            ledger_give_up(l);
            if (is_own && l->timeline < r->timeline)
                ledger_follow_history(l, r->timeline, directory_read_history(in, r->timeline));
        } while (l->count > 0);
        if (!write_ledger(in, l)) /* The gap must be on record before it is made. */
            return true;
        driver_log("giving up the WAL files that the archive lacks, as the operator has decided");
        archive_watch_cancel();
        archive.progress.waiting = 0; /* The watch would miss these files, and owe them again. */
    }
    /* This node may see the consent for a while after it is spent. Only one write spends it. */
    if (archive_room_spend_consent(in) && is_own && l->has_gap != 0)
        archiver_skip_waiting_files(in, status, l);
    return true;
}

/* `l` must be as the cluster has stored it. */
static void tend_spool(struct instance *in, const struct ledger *l)
{
    if (elapsed_ms(archive.tended_ms) < LOOK_EVERY_MS &&
        in->view.record.timeline <= archive.tended_timeline)
        return;
    archive.tended_timeline = in->view.record.timeline;
    archive.tended_ms = clock_boot_ms();
    if (server_is_tracked())
        note_keep_fault(spool_keep_lacking(in, l, archive.position));
    archive.kept = spool_release(in, l);
    if (in->report.role != ROLE_PRIMARY)
        archive_room_free(in, l);
}

/* Archive the owed files, and also those that wait for the archiver of this stopped primary. */
static void replace_archiver(struct instance *in, struct ledger *l, const char *command)
{
    const struct wal_range own = {in->database.timeline, 1, UINT64_MAX};
    struct ledger all = *l;
    const struct archiver_progress p = archiver_read_progress(in, l);

    archiver_offer_skipped_segments(in, &p);
    ledger_owe(&all, own);
    const struct wal_files files = spool_list_owed(in, &all, 0);

    archive_push_owed(in, &all, command, 0);
    for (const struct wal_file *f = files.items; f < files.items + files.count; f++) {
        if (ledger_owes(&all, f->range.timeline, f->range.first))
            continue;
        ledger_settle(l, f->range);
        if (f->range.timeline == own.timeline) {
            wal_files_mark_archived(in, f->name);
            archive_push_confirm();
        }
    }
}

/* The server's archiver could get stuck at a file that is in the archive, and not marked so. */
static void finish_replacing_archiver(struct instance *in)
{
    struct ledger l = read_ledger(in);

    for (uint64_t begin_ms = clock_boot_ms();
         archive_push_is_running() && elapsed_ms(begin_ms) < FINISH_MS; poll(NULL, 0, POLL_MS))
        replace_archiver(in, &l, NULL);
    if (l.system != 0)
        write_ledger(in, &l);
    archive_push_cancel();
    archive.replaces_archiver = false;
}

/* The server removes archived files only at a checkpoint, which a nearly full disk cannot wait for.
 */
static void checkpoint_to_make_room(struct instance *in, const struct ledger *l)
{
    const struct archiver_progress *p = &archive.progress;
    uint64_t free_bytes = disk_free_bytes(wal_files_path(in, WAL_DIRECTORY, ""));
    bool has_backlog = p->waiting * l->segment_bytes > free_bytes;

    if (archive.checkpointed != 0 && p->next > archive.checkpointed &&
        (p->next - archive.checkpointed) * l->segment_bytes > free_bytes) {
        server_request_checkpoint(in);
        archive.checkpointed = 0;
    }
    if (archive.checkpointed == 0 && has_backlog)
        archive.checkpointed = p->next;
}

/* ---------------------------------------------------------------- reporting */

static const char *describe_hole(struct instance *in, const struct ledger *l)
{
    uint64_t count = ledger_count_owed(l);
    const char *why = "they are being archived";

    if (l->uses_library != 0)
        why = instance_text(in, "Holdfast cannot run archive_library for them. Copy them from %s",
                            wal_files_path(in, WAL_SPOOL, ""));
    else if (archive.command == NULL)
        why = "this copy has no archive_command";
    else if (archive_push_has_failed() && settings_restore_command(in)[0] != '\0')
        why = "archive_command fails for them, and is tried again. See the copy's log";
    else if (archive_push_has_failed())
        why = "archive_command fails for them, and is tried again. See the copy's log. The command "
              "may refuse a file that the archive has already; restore_command would show that";
    else if (l->needs_help != 0)
        why =
            "this copy does not have them all. Each copy that has some says so, and archives them "
            "as soon as it can: start those that are stopped";
    return instance_text(in,
                         "a restore would lack commits, because the archive may lack %" PRIu64
                         " WAL file%s%s, from %s on: %s. To give up on them, "
                         "take a new base backup, and run %s",
                         count, plural_s(count),
                         l->owed[0].timeline != l->timeline ? " of a former primary" : "",
                         wal_file_name(l, l->owed[0].timeline, l->owed[0].first, &in->arena), why,
                         cluster_delete_command(in, ARCHIVE_PREFIX));
}

/* Describe what any copy may have to say about the files that it keeps; NULL: nothing. */
static const char *describe_kept_files(struct instance *in, const struct ledger *l,
                                       uint64_t waiting)
{
    const char *question = archive_room_ask_for_decision(in, l, archive.kept + waiting);

    if (question != NULL)
        return question;
    if (archive.keep_fault[0] != '\0')
        return instance_text(in, "this copy cannot set aside the WAL that the archive lacks%s: %s",
                             server_is_tracked() ? ""
                                                 : ", so it stays stopped until that is archived",
                             archive.keep_fault);
    if (archive.kept == 0 || (l->needs_help == 0 && l->uses_library == 0) ||
        in->report.role == ROLE_PRIMARY || archive_push_makes_progress())
        return NULL;
    return instance_text(
        in,
        "%s has %" PRIu64 " WAL file%s that the archive lacks, and other copies "
        "may not have: keep this node's disk until they are archived%s",
        wal_files_path(in, WAL_SPOOL, ""), archive.kept, plural_s(archive.kept),
        archive_push_has_failed() ? ". archive_command fails here: see the copy's log" : "");
}

static const char *find_primary_problem(struct instance *in, const struct ledger *l)
{
    const char *stray = archive.is_on ? archive_watch_timelines(in) : NULL;
    const char *kept = describe_kept_files(in, l, archive.progress.waiting);

    if (kept != NULL || stray != NULL)
        return kept != NULL ? kept : stray;
    if (l->system != 0 && l->has_gap != 0)
        return instance_text(in,
                             "the WAL archive has a gap that cannot be filled, because files were "
                             "given up or a primary had no archive_mode: make archiving work on "
                             "all copies, take a new base backup, and run %s",
                             cluster_delete_command(in, ARCHIVE_PREFIX));
    if (l->count > 0 && elapsed_ms(archive.whole_ms) > PATIENCE_MS)
        return describe_hole(in, l);
    if (archive.is_on && archive.progress.waiting_since != 0 &&
        time(NULL) - archive.progress.waiting_since > WAITING_S)
        return "WAL has waited for archive_command for over a minute, so a restore would lack "
               "commits, and the disk will fill: see the server's log";
    return NULL;
}

static const char *find_standby_problem(struct instance *in, const struct ledger *l)
{
    const char *kept = describe_kept_files(in, l, 0);

    if (kept != NULL)
        return kept;
    if (l->system == 0 || l->has_gap != 0 || !archive.are_known ||
        (archive.is_on && (archive.command != NULL || archive.uses_library)))
        return NULL;
    return "the database has been archiving its WAL, but this copy would not after a failover: put "
           "archive_mode and archive_command into Settings, or else archive_mode=off";
}

/* -------------------------------------------------------------- reconciling */

/* Like archive_push_owed(). What the last primary has left is owed only once the next one runs, and
 * full disks may prevent that. Then owe the ledger's timeline, which has ended, up to the last file
 * of this copy. The first of those files may be duplicates, or archived and gone. */
static uint64_t push_files(struct instance *in, struct ledger *l, const char *command,
                           uint64_t position)
{
    const struct record *r = &in->view.record;

    if (rules_primary_is_running(&in->view) || (r->timeline != 0 && r->timeline <= l->timeline) ||
        l->next == HISTORY_SEGMENT || l->count == OWED_MAX || !ledger_is_kept_up(l) ||
        (!directory_is_full(in) && elapsed_ms(archive.served_ms) < UNSERVED_MS))
        return archive_push_owed(in, l, command, position);
    struct ledger more = *l;

    ledger_owe(&more, (struct wal_range){l->timeline, l->next, UINT64_MAX});
    const struct wal_files files = spool_list_owed(in, &more, position);
    const struct wal_file *last = files.count > 0 ? &files.items[files.count - 1] : nullptr;

    if (last != nullptr && last->range.timeline == l->timeline && last->range.end > l->next) {
        ledger_owe(l, (struct wal_range){l->timeline, l->next, last->range.end});
        l->next = last->range.end;
    }
    return archive_push_owed(in, l, command, position);
}

/* Archive owed files for the primary, if it cannot. A command that has begun is seen through either
 * way: a file that is archived and not noted may be refused when the primary offers it again. */
static void help_primary(struct instance *in, struct ledger *l, const char *command)
{
    bool is_needed = l->needs_help != 0 || !rules_primary_is_running(&in->view);

    if (rules_primary_is_running(&in->view) || archive.served_ms == 0)
        archive.served_ms = clock_boot_ms();
    if (is_needed || archive_push_is_running())
        push_files(in, l, is_needed ? command : NULL, archive.position);
    archive.is_helping = (is_needed || archive_push_is_running()) && archive_push_makes_progress();
}

void archive_reconcile(struct instance *in, uint64_t position)
{
    bool is_primary = in->report.role == ROLE_PRIMARY;
    bool holds = is_primary && in->view.record.handover.timeline != 0;
    struct ledger l = read_ledger(in);
    const char *former = ledger_format(&l, &in->arena);

    if (l.count == 0 || archive.whole_ms == 0 || !is_primary)
        archive.whole_ms = clock_boot_ms();
    archive.position = position;
    archive.served_ms = is_primary ? 0 : archive.served_ms;
    /* A new primary needs its links at once: pg_rewind truncates these files on its predecessor. */
    tend_spool(in, &l);
    if (holds) {
        follow_promotion(in, &l);
        if (l.system != 0)
            write_ledger(in, &l);
        return;
    }
    archive_hold(in, false);
    if (give_up_if_asked(in, &l))
        return;
    if (elapsed_ms(archive.looked_ms) >= LOOK_EVERY_MS) {
        archive.looked_ms = clock_boot_ms();
        read_server_settings(in);
        if (is_primary && archive.are_known) {
            keep_ledger(in, &l, position);
            checkpoint_to_make_room(in, &l);
        }
    }
    if (is_primary && l.system != 0 && l.timeline == in->database.timeline && archive.is_on)
        archive_watch_backlog(in, &l, archive.progress.waiting);
    archive.is_helping = false;
    if (l.system != 0 && archive.is_on && archive.command != NULL && is_primary) {
        uint64_t here = archive_push_owed(in, &l, archive.command, position);

        l.needs_help = here < ledger_count_owed(&l);
    } else if (l.system != 0 && archive.is_on && archive.command != NULL) {
        help_primary(in, &l, archive.command);
    }
    if (strcmp(former, ledger_format(&l, &in->arena)) != 0)
        write_ledger(in, &l);
    notice_warn(TOPIC_ARCHIVE,
                is_primary ? find_primary_problem(in, &l) : find_standby_problem(in, &l));
}

void archive_reconcile_without_server(struct instance *in)
{
    struct ledger l = read_ledger(in);
    const char *former = ledger_format(&l, &in->arena);

    archive.is_helping = false;
    archive.position = server_is_tracked() ? archive.position : 0;
    if (driver_in_maintenance() || give_up_if_asked(in, &l))
        return;
    tend_spool(in, &l);
    if (l.system == 0)
        return;
    follow_promotion(in, &l);
    const char *command = settings_given_value(in, "archive_command");
    /* A primary whose disk is full cannot start, so its archiver would never make room. */
    bool is_stuck = is_last_primary(in) && directory_is_full(in);

    command = command != NULL ? command : instance_read_file(in, work_path(in, COMMAND_FILE));
    if (command != NULL && command[0] != '\0' && l.uses_library == 0) {
        if (is_stuck || archive.replaces_archiver) {
            replace_archiver(in, &l, is_stuck ? command : NULL);
            archive.replaces_archiver = is_stuck || archive_push_is_running();
            archive.is_helping = archive_push_makes_progress();
        } else {
            help_primary(in, &l, command);
        }
    }
    if (is_stuck)
        note_last_progress(in, &l);
    if (strcmp(former, ledger_format(&l, &in->arena)) != 0)
        write_ledger(in, &l);
}

bool archive_needs_this_copy(void)
{
    return archive.is_helping;
}

void archive_pause(struct instance *in)
{
    const struct ledger l = in->view.count > 0 ? read_ledger(in) : (struct ledger){0};
    bool was_primary = in->report.role == ROLE_STOPPED && in->view.record.primary == in->view.self;
    uint64_t waiting = was_primary ? archiver_read_progress(in, &l).waiting : 0;

    archive_watch_cancel();
    free(archive.command);
    archive.command = NULL;
    archive.are_known = false;
    archive.looked_ms = archive.position = archive.checkpointed = archive.progress.next = 0;
    if (l.system == 0 || !was_primary || (l.count == 0 && waiting == 0))
        archive.whole_ms = clock_boot_ms();
    const char *text = describe_kept_files(in, &l, waiting);

    if (text == NULL && elapsed_ms(archive.whole_ms) > PATIENCE_MS)
        text = "the primary has stopped before all its WAL was archived, so a restore would lack "
               "commits: bring the promotion online, and see the server's log";
    notice_warn(TOPIC_ARCHIVE, text);
}

unsigned archive_list_needs(struct instance *in, uint64_t ret[OWED_MAX + 1])
{
    const struct ledger l = read_ledger(in);
    unsigned count = 0;

    if (l.system == 0 || !ledger_is_kept_up(&l))
        return 0;
    ret[count++] = l.next * l.segment_bytes;
    for (const struct wal_range *r = l.owed; r < l.owed + l.count; r++)
        if (r->first != HISTORY_SEGMENT)
            ret[count++] = r->first * l.segment_bytes;
    return count;
}
