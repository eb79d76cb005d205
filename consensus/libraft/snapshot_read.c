/* Reads and verifies the snapshots that the leader sends to followers. */
#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/heap.h"
#include "consensus/storage/image.h"

struct guarded_get {
    struct raft_io_snapshot_get req;
    struct raft_io_snapshot_get *user;
    raft_io_snapshot_get_cb cb;
    struct guard *guard;
    struct raft_snapshot *read; /* The loaded snapshot, owned until libraft gets it; or NULL. */
    uint64_t began_ms;
    struct guarded_get *next;
};

/* Complete libraft's snapshot read with an empty snapshot, which guard_io_send() then drops. Given
 * an error instead, libraft would free invalid pointers (hazard corrupt-snapshot). */
static void answer_with_empty_snapshot(const struct guarded_get *get)
{
    struct raft_snapshot *empty = raft_calloc(1, sizeof *empty);
    struct raft_buffer *buffer = raft_calloc(1, sizeof *buffer);
    struct guard *g = get->guard;

    if (empty == NULL || buffer == NULL)
        guard_die(g, "reading a snapshot for a follower", RAFT_NOMEM);
    guard_free_snapshot(get->read);
    *empty = (struct raft_snapshot){.index = UINT64_MAX, .bufs = buffer, .n_bufs = 1};
    g->withholding = true;
    get->cb(get->user, empty, 0);
    g->withholding = false;
}

/* Complete libraft's request to read a snapshot, and free `get`. `fault` is 0 if the snapshot may
 * be sent, else libraft's error code. */
static void finish_snapshot_read(struct guarded_get *get, int fault)
{
    enum { IDLE_SHARE = 10, PAUSE_MS_MAX = 5000 };
    struct guard *g = get->guard;
    uint64_t now = clock_boot_ms(), pause_ms = (now - get->began_ms) * IDLE_SHARE;

    g->getting = false;
    g->get_next_ms = now + (pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX);
    if (fault == 0) {
        get->cb(get->user, get->read, 0);
    } else {
        g->snapshot_fault = fault;
        answer_with_empty_snapshot(get);
    }
    free(get);
}

/* Hazard corrupt-snapshot: a snapshot is sent as it is on the disk. If the snapshot is corrupt, the
 * follower replaces its log by it, and so loses its own data, too. If the snapshot cannot be read,
 * libraft frees pointers that it never set (legacy.c, legacyLoadSnapshotCb). Therefore the guard
 * checks what was read, and in both cases sends nothing. The leader takes a new snapshot:
 * guard_pop_snapshot_read_error(). If the directory has no snapshot, raft_uv reports success and
 * leaves its answer unset (uv_snapshot.c, uvSnapshotGetWorkCb). So the guard has that memory
 * zeroed. */
static void on_snapshot_read(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot,
                             int status)
{
    struct guarded_get *get = req->data;
    struct guard *g = get->guard;

    if (status == 0 && snapshot->n_bufs == 0)
        status = RAFT_NOTFOUND;
    if (status != 0) {
        raft_free(snapshot); /* A failed read leaves the fields unset. */
        finish_snapshot_read(get, status);
        return;
    }
    get->read = snapshot;
    if (g->closed != NULL) { /* Nothing is sent during shutdown, so skip the checksum. */
        finish_snapshot_read(get, 0);
        return;
    }
    assert(g->checked == NULL);
    if (g->checking != NULL && g->checking(&snapshot->bufs[0], g->check_data))
        g->checked = get;
    else
        finish_snapshot_read(
            get, image_is_intact(snapshot->bufs[0].base, snapshot->bufs[0].len) ? 0 : RAFT_CORRUPT);
}

void guard_set_snapshot_checker(struct guard *g,
                                bool (*checking)(const struct raft_buffer *image, void *data),
                                void *data)
{
    g->checking = checking;
    g->check_data = data;
}

void guard_on_snapshot_checked(struct guard *g, bool intact)
{
    struct guarded_get *get = g->checked;

    g->checked = NULL;
    finish_snapshot_read(get, intact ? 0 : RAFT_CORRUPT);
    guard_go_on_closing(g);
}

int guard_pop_snapshot_read_error(struct guard *g)
{
    int fault = g->snapshot_fault;

    g->snapshot_fault = 0;
    return fault;
}

/* Keep one of libraft's queued snapshot read requests, and complete the others with an empty
 * snapshot (hazard snapshot-read-flood). A request does not name its follower, so the pseudo-random
 * `draw` picks the one to keep, which gives each follower a chance. */
static void drop_all_requests_but_one(struct guard *g, uint64_t draw)
{
    struct guarded_get *get = g->gets, *next;
    unsigned count = 1;

    for (next = get->next; next != NULL; next = next->next)
        count++;
    for (unsigned i = 0; get != NULL; i++, get = next) {
        next = get->next;
        if (i == draw % count) {
            get->next = NULL;
            g->gets = get;
            continue;
        }
        answer_with_empty_snapshot(get);
        free(get);
    }
}

/* Hazard snapshot-read-flood: if a follower that needs a snapshot cannot be reached, libraft reads
 * the whole snapshot from the disk with every heartbeat. If the snapshot is large, the next read
 * begins before the last has finished, and the reads use up memory, threads and disk time.
 * Therefore the guard reads one snapshot at a time, and then pauses for ten times as long, 5 s at
 * most. raft asks again with each heartbeat that the follower rejects, so the guard serves only one
 * of the requests that have piled up meanwhile. */
void guard_start_snapshot_reads(struct guard *g, bool all)
{
    uint64_t now = clock_boot_ms();

    while (g->gets != NULL && (all || (!g->getting && now >= g->get_next_ms))) {
        if (!all)
            drop_all_requests_but_one(g, now);
        struct guarded_get *get = g->gets;
        g->gets = get->next;
        if (g->gets == NULL)
            g->gets_tail = &g->gets;
        g->getting = true;
        get->began_ms = now;
        heap_zero(true);
        int rv = g->original.snapshot_get(g->io, &get->req, on_snapshot_read);
        heap_zero(false);
        if (rv != 0)
            guard_die(g, "reading a snapshot for a follower", rv);
    }
}

/* Hazard lost-snapshot: a leader learns from a rejected heartbeat that its snapshot has not
 * arrived. If it has taken a newer one meanwhile, it ignores the rejection (progress.c,
 * progressMaybeDecrement), and waits for its timeout of 5 s. Nothing is committed for that long if
 * the follower's vote is needed. Therefore such a rejection shortens the timeout, until the next
 * snapshot is read. */
void guard_resend_snapshot_soon(struct guard *g, const struct raft_append_entries_result *result)
{
    struct raft *r = g->io->data;

    if (result->rejected == 0 || result->last_log_index >= r->trail.snapshot.index ||
        result->last_log_index > r->trail.offset || g->install_ms != 0)
        return;
    g->install_ms = r->install_snapshot_timeout;
    raft_set_install_snapshot_timeout(r, r->heartbeat_timeout);
}

int guard_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
                       raft_io_snapshot_get_cb cb)
{
    struct guard *g = guard_of(io);
    struct guarded_get *get = xcalloc(1, sizeof *get);

    if (g->install_ms != 0)
        raft_set_install_snapshot_timeout(io->data, g->install_ms);
    g->install_ms = 0;
    guard_note_snapshot_request(g);
    *get = (struct guarded_get){.user = req, .cb = cb, .guard = g};
    get->req.data = get;
    *g->gets_tail = get;
    g->gets_tail = &get->next;
    guard_start_snapshot_reads(g, false);
    return 0;
}
