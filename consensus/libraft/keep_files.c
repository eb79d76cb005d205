/* Schedules the checks for deleted Raft files; kept_files.h finds and restores them.
 *
 * Invariant: while a check runs on its thread, raft_uv removes no file that is kept open. raft_uv
 * removes files only for a snapshot or a truncation. These begin only right after a check (cut.h),
 * and the checks during them do not inspect files. So the loop has the kept files to itself
 * whenever a snapshot or a truncation begins or ends. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/dir_watch.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/kept_files.h"

enum { CHECK_MS = 250 };

struct keeper {
    uv_work_t work;
    struct guard *guard;
    struct kept_files *files;
    bool working;
    uint64_t next_ms;        /* When the next check is due. */
    unsigned metadata_files; /* Metadata files written by raft_uv before the last check. */
    /* The worker thread owns the members below while `working` is set. */
    bool checks_files; /* Check the Raft files, too, not only their directory. */
    struct dir_watch watch;
    struct kept_log log;
    struct kept_result result;
};

void guard_keep_files(struct guard *g, uv_loop_t *loop, size_t segment_bytes)
{
    struct keeper *k = xcalloc(1, sizeof *k);

    *k = (struct keeper){.guard = g, .files = kept_files_new(g->cut.dir, segment_bytes)};
    k->work.data = k;
    g->loop = loop;
    g->keeper = k;
    g->cut.needs_check = true;
}

static bool raft_may_be_deleting_files(const struct guard *g)
{
    return g->cut.index != 0 || g->cut.taking > 0;
}

static void prepare_file_check(struct keeper *k, bool is_idle)
{
    const struct guard *g = k->guard;

    k->checks_files = !raft_may_be_deleting_files(g);
    k->metadata_files = g->metadata_writes < 2 ? (unsigned)g->metadata_writes : 2;
    k->log = (struct kept_log){
        .snapshot = g->stored_snapshot, .is_idle = is_idle, .last = g->stored_last};
}

/* Restore the acknowledged-index file before the other Raft files: with that file present, the next
 * start refuses a directory that was only partly restored. */
static void check_raft_files_in_thread(uv_work_t *work)
{
    struct keeper *k = work->data;
    const struct guard *g = k->guard;

    dir_watch_renew(&k->watch, g->cut.dir, "..");
    kept_files_make_dir(g->cut.dir);
    acked_restore(g->acked, g->cut.dir);
    if (k->checks_files)
        k->result = kept_files_check(k->files, k->log);
}

/* Write the vote twice: raft_uv alternates between two files. The next check retries a failure. */
static void restore_metadata(struct guard *g)
{
    for (unsigned i = 0; i < 2; i++)
        if (g->original.set_vote(g->io, g->stored_vote) != 0)
            return;
    log_warn("raft",
             "%s/metadata1 or metadata2 has vanished: recreated both. Do not delete the files of a "
             "running node",
             g->cut.dir);
}

static void handle_file_check_result(struct keeper *k)
{
    struct guard *g = k->guard;
    const struct kept_result *r = &k->result;

    kept_files_replace_writer_fds(k->files);
    if (!r->unreadable && r->metadata_files < k->metadata_files && !guard_is_writing_term(g))
        restore_metadata(g);
    if (r->metadata_files > g->metadata_writes) /* An earlier daemon run wrote these files. */
        g->metadata_writes = r->metadata_files;
    if (r->needs_snapshot)
        g->snapshot_fault = RAFT_NOTFOUND;
    g->cut.paused = r->needs_idle;
    if (g->closed != NULL || r->needs_idle)
        return;
    if (r->restored && !r->failed)
        k->next_ms = 0; /* Check again: more files may have vanished during the copying. */
    else
        cut_go_on_checked(&g->cut, !r->failed);
}

static void on_files_checked(uv_work_t *work, int)
{
    struct keeper *k = work->data;

    k->working = false;
    k->next_ms = clock_boot_ms() + CHECK_MS;
    if (k->checks_files)
        handle_file_check_result(k);
    guard_go_on_closing(k->guard);
}

/* Return whether the last file check was clean, and the Raft log and directory are unchanged. */
static bool can_skip_file_check(const struct keeper *k)
{
    const struct guard *g = k->guard;
    const struct kept_result *r = &k->result;

    return k->checks_files && !r->unreadable && !r->restored && !r->failed && !r->needs_idle &&
           !r->needs_snapshot && r->metadata_files >= k->metadata_files &&
           k->log.last == g->stored_last && !cut_awaits_check(&g->cut, true) &&
           dir_watch_is_unchanged(&k->watch);
}

/* Hazard deleted-files: raft_uv does not notice that its files were deleted. It goes on writing to
 * an open segment that has no name, and crashes when it truncates a log whose segments are gone
 * (uv_truncate.c, uvTruncateWorkCb). Therefore the guard checks the directory four times a second,
 * before each snapshot and truncation, and at the end, and writes again what has vanished: see
 * kept_files.h. */
void guard_check_files_if_due(struct guard *g)
{
    struct keeper *k = g->keeper;

    if (k == NULL || k->working || g->closed != NULL)
        return;
    bool is_idle = g->cut.paused && g->cut.flying == 0;
    /* Check the files at once if raft_uv has just created some, or if log writes are waiting. */
    bool is_urgent = !raft_may_be_deleting_files(g) &&
                     (!k->checks_files || is_idle || cut_awaits_check(&g->cut, !k->result.failed));
    if (!is_urgent && clock_boot_ms() < k->next_ms)
        return;
    if (!is_urgent && can_skip_file_check(k)) {
        k->next_ms = clock_boot_ms() + CHECK_MS;
        return;
    }
    prepare_file_check(k, is_idle);
    k->working = true;
    if (uv_queue_work(g->loop, &k->work, check_raft_files_in_thread, on_files_checked) != 0)
        abort(); /* uv_queue_work() fails only without a function to call. */
}

bool guard_is_checking_files(const struct guard *g)
{
    return g->keeper != NULL && g->keeper->working;
}

void guard_untrack_files(struct guard *g, uint64_t before, uint64_t from)
{
    struct keeper *k = g->keeper;

    if (k == NULL)
        return;
    INVARIANT(!k->working);
    if (before != 0)
        kept_files_release_before(k->files, before);
    if (from != 0)
        kept_files_release_from(k->files, from);
    k->checks_files = false;
}

bool guard_raft_files_have_vanished(const struct guard *g)
{
    return g->keeper != NULL &&
           (kept_files_make_dir(g->cut.dir) || kept_files_any_deleted(g->keeper->files));
}

bool guard_recreate_dir(const struct guard *g)
{
    return g->keeper != NULL && kept_files_make_dir(g->cut.dir);
}

void guard_finish_file_checks(struct guard *g)
{
    struct keeper *k = g->keeper;

    if (k == NULL)
        return;
    INVARIANT(!k->working);
    prepare_file_check(k, true);
    check_raft_files_in_thread(&k->work);
    if (k->checks_files)
        handle_file_check_result(k);
    dir_watch_release(&k->watch);
    kept_files_free(k->files);
    free(k);
    g->keeper = NULL;
}
