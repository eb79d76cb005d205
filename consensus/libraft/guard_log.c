/* The guard's part for writing: entries, cuts, snapshots. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/heap.h"
#include "consensus/storage/segments.h"

enum {
    ENTRY_OVERHEAD = 24,      /* Bytes for each entry in a segment, about. */
    LOOK_BYTES = 512 << 10,   /* Bytes written between two checks of the segments. */
    UNCLOSED_BYTES = 4 << 20, /* Most bytes to write while a full segment (8 MB) is not closed. */
};

/* ------------------------------------------------------------------ entries */

struct guarded_append {
    struct raft_io_append req;
    struct raft_io_append *user;
    raft_io_append_cb cb;
    struct guard *guard;
    uint64_t began_ms, began_ns;
    uint64_t end;  /* Its last entry. */
    uint64_t last; /* Raise the mark to this entry once all are written. */
    struct cut_call call;
    const struct raft_entry *entries; /* Borrowed until the write is done; so is their memory. */
    unsigned n;
    struct guarded_append *next;
};

static void writing_add(struct guard *g, struct guarded_append *a)
{
    *g->writing_tail = a;
    g->writing_tail = &a->next;
}

static void writing_remove(struct guard *g, struct guarded_append *a)
{
    struct guarded_append **at = &g->writing;

    while (*at != a)
        at = &(*at)->next;
    *at = a->next;
    if (g->writing_tail == &a->next)
        g->writing_tail = at;
}

/* Note that the log will end at `last`, or be written anew from there. libraft truncates while
 * earlier writes are under way, whose callbacks come later. These callbacks must not raise the mark
 * above `last`. Otherwise the log could end below the mark, although nothing was lost. */
static void log_ends_at(struct guard *g, uint64_t last)
{
    guard_wait_for_term_write(g);
    for (struct guarded_append *a = g->writing; a != NULL; a = a->next)
        if (a->last > last)
            a->last = last;
    g->next_append = last + 1;
    /* With a loop, the cut does this on a thread. */
    if (g->loop == NULL && acked_lower(g->acked, last) != 0)
        guard_die(g, "lowering the acknowledged Raft log index", RAFT_IOERR);
}

struct guarded_cut {
    struct cut_call call;
    struct guard *guard;
    raft_index index;
};

/* If closing has begun, the next start finds the record of the cut, as after a crash. */
static void truncate_recorded(void *data)
{
    struct guard *g = data;
    int rv = g->closed == NULL ? g->original.truncate(g->io, g->cut.index) : 0;

    if (rv != 0)
        guard_die(g, "truncating the Raft log", rv);
}

static void truncate_go(struct cut_call *call, bool cancelled)
{
    struct guarded_cut *t = CUT_CALL_OF(call, struct guarded_cut);
    struct guard *g = t->guard;

    if (!cancelled) {
        guard_untrack_files(g, 0, t->index);
        guard_begin_truncation(g, t->index, truncate_recorded, g);
    }
    free(t);
}

int guard_truncate(struct raft_io *io, raft_index index)
{
    struct guard *g = guard_of(io);
    bool cuts = index < g->next_append; /* libraft calls this before every append. */

    assert(index > 0);
    log_ends_at(g, index - 1);
    if (!cuts)
        return 0;
    struct guarded_cut *t = xcalloc(1, sizeof *t);
    *t = (struct guarded_cut){
        .call = {.go = truncate_go, .cuts = true, .removes = true}, .guard = g, .index = index};
    cut_do(&g->cut, &t->call);
    return 0;
}

/* If a full segment is still not closed, hold back further writes before another segment is
 * full. */
static void hold_if_unclosed(struct guard *g, size_t written)
{
    g->unlooked += written;
    if (g->cut.dir == NULL || g->unlooked < LOOK_BYTES)
        return;
    g->unclosed_grew = segments_are_closed(g->cut.dir) ? 0 : g->unclosed_grew + g->unlooked;
    g->unlooked = 0;
    if (g->unclosed_grew >= UNCLOSED_BYTES)
        cut_hold_until_closed(&g->cut);
}

/* Report how far this leader's own log reaches: a leader removes no entries during its own term. */
static void tell_own_reach(const struct guard *g, uint64_t last)
{
    struct raft *r = g->io->data;

    if (g->reached != NULL && raft_state(r) == RAFT_LEADER)
        g->reached(r->id, raft_current_term(r), last, g->reached_data);
}

static void append_done(struct raft_io_append *req, int status)
{
    struct guarded_append *a = req->data;
    struct raft_io_append *user = a->user;
    raft_io_append_cb cb = a->cb;
    struct guard *g = a->guard;

    size_t written = a->call.bytes;

    writing_remove(g, a);
    if (a->call.gone) {
        assert(g->cut.flying > 0 && g->cut.writing >= written);
        g->cut.flying--;
        g->cut.writing -= written;
    }
    INVARIANT(a->last <= a->end); /* The acknowledged index is never too high. */
    g->wrote_ms = clock_boot_ms();
    if (status == 0) {
        histogram_add(&g->write_times, (clock_boot_ns() - a->began_ns) / 1000);
        g->stored_last = a->end;
        guard_store_committed(g, a->last);
    }
    if (status == 0)
        acked_raise(g->acked, a->last);
    else if (status != RAFT_CANCELED)
        guard_die(g, "writing Raft log entries", status);
    if (status == 0)
        tell_own_reach(g, a->last);
    free(a);
    if (status == 0)
        hold_if_unclosed(g, written);
    cb(user, status);
}

static void append_go(struct cut_call *call, bool cancelled)
{
    struct guarded_append *a = CUT_CALL_OF(call, struct guarded_append);
    struct guard *g = a->guard;

    if (cancelled) {
        append_done(&a->req, RAFT_CANCELED);
        return;
    }
    INVARIANT(g->cut.index == 0);
    g->cut.flying++;
    g->cut.writing += a->call.bytes;
    int rv = g->original.append(g->io, &a->req, a->entries, a->n, append_done);
    if (rv != 0)
        guard_die(g, "appending Raft log entries", rv);
}

/* Note when entries came to the log. An entry that replaces another one also replaces its time. */
static void note_arrivals(struct guard *g, raft_index first, unsigned n, uint64_t now_ms)
{
    for (raft_index i = first; i < first + n; i++) {
        g->arrivals[i % ARRIVALS_KEPT].index = i;
        g->arrivals[i % ARRIVALS_KEPT].ms = now_ms;
    }
}

uint64_t guard_arrived_ms(const struct guard *g, raft_index index)
{
    return g->arrivals[index % ARRIVALS_KEPT].index == index ? g->arrivals[index % ARRIVALS_KEPT].ms
                                                             : 0;
}

/* Note that the configuration before the change being appended is committed.
 *
 * Hazard config-rollback: a follower notes a configuration as committed only if it is still the
 * newest when it is applied (replication.c, replicationApplyConfigurationChange). If the next
 * change has already arrived, snapshots get an older configuration. If that next change is cut off,
 * the follower also returns to an older configuration, and may then lead beside another leader. A
 * leader proposes a change only when the previous change is committed. So when a change is
 * appended, the guard notes the previous configuration as committed. */
static void commit_former(struct guard *g, struct raft *r)
{
    raft_configuration_close(&r->configuration_committed);
    r->configuration_committed = g->former;
    r->configuration_committed_index = g->former_index;
    g->former_index = 0;
}

int guard_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
                 unsigned n, raft_io_append_cb cb)
{
    struct guard *g = guard_of(io);
    struct guarded_append *a = xcalloc(1, sizeof *a);

    assert(n > 0 && g->next_append > 0);
    INVARIANT(!guard_term_is_unsaved(g));
    if (g->former_index != 0)
        commit_former(g, io->data);
    a->req.data = a;
    a->user = req;
    a->user->cb = cb;
    a->cb = cb;
    a->guard = g;
    a->began_ms = clock_boot_ms();
    a->began_ns = clock_boot_ns();
    a->end = a->last = g->next_append + n - 1;
    a->call.go = append_go;
    a->entries = entries;
    a->n = n;
    for (unsigned i = 0; i < n; i++)
        a->call.bytes += entries[i].buf.len + ENTRY_OVERHEAD;
    note_arrivals(g, g->next_append, n, a->began_ms);
    guard_note_entry_sizes(g, g->next_append, entries, n);
    guard_note_entry_digests(g, g->next_append, entries, n);
    g->turn_written += a->call.bytes;
    g->next_append += n;
    writing_add(g, a);
    cut_do(&g->cut, &a->call);
    return 0;
}

uint64_t guard_stalled_ms(const struct guard *g)
{
    uint64_t ms = guard_writing_ms(g), done_ms = clock_boot_ms() - g->wrote_ms;

    return ms < done_ms ? ms : done_ms;
}

uint64_t guard_writing_ms(const struct guard *g)
{
    return g->writing == NULL ? 0 : clock_boot_ms() - g->writing->began_ms;
}

const struct histogram *guard_write_times(const struct guard *g)
{
    return &g->write_times;
}

/* Hazard shared-entry-batch: entries that were loaded from one segment share memory, their batch.
 * libraft frees the batch when none of its entries is in the log any more (log.c,
 * isBatchReferenced), even if a message on its way still holds some of them. Those entries are then
 * sent from freed memory, which is freed again afterwards. Therefore the guard gives each loaded
 * entry memory of its own. */
static void entries_part(struct raft_entry *entries, size_t n)
{
    void *batch = NULL;

    for (size_t i = 0; i < n; i++) {
        struct raft_entry *e = &entries[i];
        void *own = raft_malloc(e->buf.len > 0 ? e->buf.len : 1);
        if (own == NULL)
            abort(); /* Out of memory: see base/memory.h. */
        memcpy(own, e->buf.base, e->buf.len);
        e->buf.base = own;
        if (e->batch != batch)
            raft_free(batch);
        batch = e->batch;
        e->batch = NULL;
    }
    raft_free(batch);
}

static void entries_free(struct raft_entry *entries, size_t n)
{
    for (size_t i = 0; i < n; i++)
        raft_free(entries[i].buf.base);
    raft_free(entries);
}

void guard_free_snapshot(struct raft_snapshot *s)
{
    if (s == NULL)
        return;
    for (unsigned i = 0; i < s->n_bufs; i++)
        raft_free(s->bufs[i].base);
    raft_free(s->bufs);
    raft_configuration_close(&s->configuration);
    raft_free(s);
}

static void note_snapshot(struct guard *g, const struct raft_snapshot *s)
{
    unsigned at = g->snapshot_count++ % SNAPSHOTS_KEPT;

    g->snapshots[at].index = s->index;
    g->snapshots[at].term = s->term;
}

/* Hazard lost-log-tail: libraft loads a log that has lost its newest entries as a shorter, valid
 * one. The guard records the acknowledged index (acked.h), and refuses to load a log that ends
 * below it. */
int guard_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
               struct raft_snapshot **snapshot, raft_index *start_index,
               struct raft_entry *entries[], size_t *n_entries)
{
    struct guard *g = guard_of(io);
    int rv = g->original.load(io, term, voted_for, snapshot, start_index, entries, n_entries);

    if (rv != 0)
        return rv;
    entries_part(*entries, *n_entries);
    guard_note_entry_sizes(g, *start_index, *entries, *n_entries);
    guard_note_entry_digests(g, *start_index, *entries, *n_entries);
    uint64_t last = *start_index + *n_entries - 1;
    if (*snapshot != NULL && (*snapshot)->index > last)
        last = (*snapshot)->index;
    g->next_append = last + 1;
    g->stored_last = last;
    g->stored_vote = *voted_for;
    g->metadata_writes = *term > 0;
    if (*snapshot != NULL) {
        g->stored_snapshot = (*snapshot)->index;
        note_snapshot(g, *snapshot);
    }
    if (last >= acked_index(g->acked))
        return 0;
    snprintf(io->errmsg, sizeof io->errmsg,
             "the Raft log ends at entry %" PRIu64 " but this node has acknowledged %" PRIu64
             ": its newest segment is damaged or missing",
             last, acked_index(g->acked));
    entries_free(*entries, *n_entries);
    guard_free_snapshot(*snapshot);
    return RAFT_CORRUPT;
}

/* Hazard recover-short-log: raft_recover() appends the configuration that it forces to whatever log
 * loads. That log may have lost its end, and the appended entry could make it reach the
 * acknowledged index again. Therefore the log is first loaded and compared with that index. */
int guard_recover(struct raft_io *io, const struct raft_configuration *conf)
{
    struct guard *g = guard_of(io);
    struct raft_snapshot *snapshot = NULL;
    struct raft_entry *entries = NULL;
    size_t count = 0;
    raft_index start;
    raft_term term;
    raft_id voted_for;
    int rv = guard_load(io, &term, &voted_for, &snapshot, &start, &entries, &count);

    if (rv != 0)
        return rv;
    entries_free(entries, count);
    guard_free_snapshot(snapshot);
    return g->original.recover(io, conf);
}

/* ---------------------------------------------------------------- snapshots */

struct guarded_put {
    struct raft_io_snapshot_put req;
    struct raft_io_snapshot_put *user;
    raft_io_snapshot_put_cb cb;
    struct guard *guard;
    uint64_t index;
    bool taken;                    /* Taken by this node, not installed from the leader. */
    struct raft_snapshot snapshot; /* As it is written. All borrowed, except */
    bool corrected;                /* the configuration, if it was corrected. */
    unsigned trailing;
    struct cut_call call;
    struct raft_buffer image; /* Given by guard_give_image(), */
    void (*release)(void *data);
    void *release_data; /* with the way to release it; NULL: none. */
    int status;
};

static void put_tell(struct guarded_put *p)
{
    struct raft_io_snapshot_put *user = p->user;
    int status = p->status;
    raft_io_snapshot_put_cb cb = p->cb;

    if (p->corrected)
        raft_configuration_close(&p->snapshot.configuration);
    if (p->release != NULL)
        p->release(p->release_data);
    free(p);
    heap_gather(true); /* raft shortens its log. */
    cb(user, status);
    heap_gather(false);
}

static void put_done(struct raft_io_snapshot_put *req, int status)
{
    struct guarded_put *p = req->data;
    struct guard *g = p->guard;

    /* If files have vanished under this node's own snapshot, give it up: the log is restored. */
    if (status != 0 && status != RAFT_CANCELED && p->taken && guard_raft_files_have_vanished(g))
        status = RAFT_CANCELED;
    if (status != 0 && status != RAFT_CANCELED)
        guard_die(g, "writing a snapshot", status);
    if (status == 0)
        g->stored_snapshot = p->index;
    INVARIANT(!p->call.gone || (p->taken ? g->cut.taking : g->cut.flying) > 0);
    if (p->call.gone && p->taken)
        g->cut.taking--;
    else if (p->call.gone)
        g->cut.flying--;
    if (p->taken)
        g->taking = false;
    else if (status == 0)
        acked_raise(g->acked, p->index);
    p->status = status;
    if (!p->taken && g->reading)
        g->written = p;
    else
        put_tell(p);
}

void guard_has_read(struct guard *g)
{
    struct guarded_put *p = g->written;

    INVARIANT(g->reading);
    g->reading = false;
    g->written = NULL;
    if (p != NULL)
        put_tell(p);
    guard_go_on_closing(g);
}

void guard_on_install(struct guard *g,
                      bool (*installing)(const struct raft_buffer *image, void *data), void *data)
{
    g->installing = installing;
    g->install_data = data;
}

void guard_expect_image(struct guard *g)
{
    g->expecting = true;
}

void guard_give_image(struct guard *g, const struct raft_buffer *image, void (*release)(void *data),
                      void *data)
{
    struct guarded_put *p = g->unready;

    g->unready = NULL;
    if (p == NULL || image == NULL) {
        release(data);
        if (p != NULL)
            put_done(&p->req, RAFT_CANCELED);
        return;
    }
    p->image = *image;
    p->snapshot.bufs = &p->image;
    p->snapshot.n_bufs = 1;
    p->release = release;
    p->release_data = data;
    cut_do(&g->cut, &p->call);
}

void guard_cancel_put(struct guard *g)
{
    struct guarded_put *unready = g->unready, *noting = g->noting;

    g->unready = NULL;
    g->noting = NULL;
    if (unready != NULL)
        put_done(&unready->req, RAFT_CANCELED);
    if (noting != NULL)
        put_done(&noting->req, RAFT_CANCELED);
}

struct raft_configuration guard_copy_configuration(const struct raft_configuration *from)
{
    struct raft_configuration copy;

    raft_configuration_init(&copy);
    for (unsigned i = 0; i < from->n; i++)
        if (raft_configuration_add(&copy, from->servers[i].id, from->servers[i].address,
                                   from->servers[i].role) != 0)
            abort(); /* Out of memory: see base/memory.h. */
    return copy;
}

/* Correct the configuration in a snapshot of this node's own state. The snapshot holds every entry
 * up to its index, so it must have the last configuration up to that index, even if raft has not
 * noted that configuration as committed yet. Returns whether the snapshot was changed.
 *
 * Hazard stale-snapshot-config: a node that reads its log again, or lags, may apply several changes
 * of the configuration at once. If a snapshot is due then, it is taken after the first change: with
 * all entries, but with the configuration of that first change (legacy.c: legacyApply() queues an
 * event for each, and the snapshot is taken between two of these). A node that starts from this
 * snapshot counts votes by an old configuration. The guard writes the right configuration
 * instead. */
static bool correct_configuration(const struct raft *r, struct raft_snapshot *s)
{
    raft_index index = r->configuration_uncommitted_index;

    if (index <= s->configuration_index || index > s->index)
        return false;
    s->configuration = guard_copy_configuration(&r->configuration);
    s->configuration_index = index;
    return true;
}

static void put_start(struct guarded_put *p)
{
    struct guard *g = p->guard;
    int rv = g->original.snapshot_put(g->io, p->trailing, &p->req, &p->snapshot, put_done);

    if (rv != 0)
        guard_die(g, "starting to write a snapshot", rv);
}

/* Note where the open segment belongs, for the next start: segments_close_left(). raft_uv closes
 * that segment when it writes a snapshot, and does not report if closing fails. Invariant: no
 * snapshot is written before the disk has the note, since this process may end as soon as there is
 * a snapshot. */
static void note_open_segment(struct guard *g, struct guarded_put *p)
{
    g->noting = p;
    acked_note_open_segment(g->acked,
                            (struct acked_open){p->index, segments_open_first(g->cut.dir)});
}

static void install_recorded(void *data)
{
    struct guarded_put *p = data;

    if (p->guard->closed == NULL)
        put_start(p);
    else
        p->guard->noting = p; /* For guard_cancel_put(). */
}

static void put_go(struct cut_call *call, bool cancelled)
{
    struct guarded_put *p = CUT_CALL_OF(call, struct guarded_put);
    struct guard *g = p->guard;

    if (cancelled) {
        put_done(&p->req, RAFT_CANCELED);
        return;
    }
    if (!p->taken) { /* An installed snapshot also cuts the log, once it is written. */
        guard_untrack_files(g, UINT64_MAX, 1);
        g->cut.flying++;
        guard_begin_truncation(g, p->index + 1, install_recorded, p);
        return;
    }
    guard_untrack_files(g, p->index > p->trailing ? p->index - p->trailing + 1 : 1, 0);
    g->cut.taking++;
    if (g->cut.dir != NULL)
        note_open_segment(g, p);
    else
        put_start(p);
}

void guard_go_on_putting(struct guard *g)
{
    struct guarded_put *p = g->noting;

    if (p == NULL || g->closed != NULL || !acked_open_segment_is_kept(g->acked) ||
        !segments_are_closed(g->cut.dir))
        return;
    g->noting = NULL;
    if (acked_open_segment(g->acked).first == segments_open_first(g->cut.dir))
        put_start(p);
    else
        note_open_segment(g, p); /* The segment has become full meanwhile. */
}

int guard_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                       const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct guard *g = guard_of(io);
    struct guarded_put *p = xcalloc(1, sizeof *p);

    p->req.data = p;
    p->user = req;
    p->cb = cb;
    p->guard = g;
    p->index = snapshot->index;
    p->snapshot = *snapshot;
    note_snapshot(g, snapshot);
    p->taken = trailing > 0; /* trailing 0: an installed one replaces the whole log. */
    if (p->taken) {
        g->taking = true;
        p->corrected = correct_configuration(io->data, &p->snapshot);
    } else {
        log_ends_at(g, snapshot->index);
        g->reading = g->installing != NULL && g->installing(&snapshot->bufs[0], g->install_data);
    }
    p->trailing = trailing;
    p->call.go = put_go;
    p->call.cuts = !p->taken;
    p->call.removes = true;
    if (p->taken && g->expecting)
        g->unready = p;
    else
        cut_do(&g->cut, &p->call);
    g->expecting = false;
    return 0;
}

/* Hazard unreported-truncate-error: a truncation (cut) of the log rewrites a segment. If that
 * fails, on a full disk for instance, it is not reported: uvTruncateAfterWorkCb and
 * uvFinalizeAfterWorkCb set `errored`, which nothing reads, and the entries that follow are written
 * as if the cut had been done. The next start loads the entries that should have been cut off as
 * part of the log, and puts all later entries after them. The result is a different log, in which
 * nothing seems to be missing. Therefore the guard writes nothing after a cut until the directory
 * shows that the cut is done, and ends the process if the cut does not happen: see cut.h. A full
 * segment that cannot be closed is not reported either. The guard ends the process before another
 * segment is full or a snapshot is taken (snapshot.c), while all segments can still be read in
 * order. If the segment was to be closed for a snapshot, or later ones were closed, the next start
 * closes it: segments_close_left(). */
void guard_watch_cut(struct guard *g)
{
    if (g->cut.index != 0)
        guard_poll_truncation(g);
    else if (cut_look(&g->cut, clock_boot_ms()) == CUT_UNCLOSED)
        g->fatal("closing a full segment of the Raft log failed (several raft/open-* files are in "
                 "use): stopping before the next segment fills up",
                 g->data);
    cut_go_on(&g->cut);
}
