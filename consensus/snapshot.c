/* Decides whether a snapshot may be taken now, and takes small ones. snapshot_worker.c takes large
 * ones. */
#include <limits.h>
#include <string.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "consensus/apply_queue.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/storage/image.h"
#include "consensus/storage/room.h"
#include "consensus/storage/segments.h"

enum {
    BACKLOG_MS = 100,
    NO_SPACE_MS = 5000,
    UNCLOSED_MS = 1000,
    UNREADABLE_MS = 30000, /* The commands of this time may have removed the cause. */
    /* Reading a larger snapshot back would block the loop for more than a few milliseconds. */
    READ_BACK_IN_THREAD_BYTES = 256 << 10,
    /* Exit after this many checks find a full Raft segment still open. Checks are counted because a
     * timeout could expire while this process is frozen. */
    UNCLOSED_CHECKS = 10,
};

/* Postpone the next Raft snapshot by `ms`, and stop libraft from requesting it with each entry. */
static void postpone_snapshot(struct consensus *c, unsigned ms)
{
    c->snapshot_retry_ms = clock_boot_ms() + ms;
    raft_set_snapshot_threshold(&c->raft, UINT_MAX);
}

/* Return whether all full segments are closed; only then may a snapshot be taken. Terminates the
 * process if one stays open.
 *
 * An open segment has no index in its name: the next start assumes that it continues the closed
 * segments. If a segment could not be closed and later ones were, entries are missing between the
 * closed segments, and the start is refused. But if a snapshot has the missing entries, the gap
 * does not show, and the entries in the open segment are mistaken for later entries. Therefore no
 * snapshot is taken while a full segment is open. The process terminates before a later segment is
 * closed, so that the next start reads all in order. */
static bool check_segments_closed(struct consensus *c)
{
    bool closed = segments_are_closed(c->dir);

    c->unclosed = closed ? 0 : c->unclosed + 1;
    if (c->unclosed >= UNCLOSED_CHECKS)
        c->callbacks.fatal("closing a full segment of the Raft log failed (several raft/open-* "
                           "files are in use): stopping before a snapshot hides the damage",
                           c->data);
    return closed;
}

/* Return whether the disk answers. If it does not, reading a directory would block. A write that
 * does not finish shows that the disk hangs; an idle node that suspects its disk starts such a
 * write. A snapshot that was postponed because the disk hung is taken when the disk answers
 * again. */
bool snapshot_disk_is_responsive(const struct consensus *c)
{
    enum { HANGS_MS = 500 };

    return guard_stalled_ms(c->guard) < HANGS_MS;
}

bool snapshot_has_disk_space(struct consensus *c, size_t bytes)
{
    bool has_space = room_for_snapshot(c->dir, bytes);

    if (!has_space && c->snapshot_retry_ms == 0)
        log_error("raft",
                  "no disk space for a snapshot in %s (%llu KiB left): the Raft log and memory use "
                  "will grow until you free some space there",
                  c->dir, (unsigned long long)(room_free(c->dir) >> 10));
    return has_space;
}

void snapshot_encode(struct consensus *c, struct bytes *image)
{
    INVARIANT(apply_queue_is_empty(&c->backlog));
    image_begin(image);
    c->callbacks.snapshot(image, c->data);
    image_end(image, c->position);
}

void snapshot_read_back(const struct consensus *c, const uint8_t *image, size_t len,
                        struct snapshot_review *ret)
{
    const uint8_t *state;
    uint64_t position;
    size_t state_len;

    *ret = (struct snapshot_review){.is_readable = true};
    if (!image_open(image, len, &position, &state, &state_len))
        *ret = (struct snapshot_review){.fault = "its checksum does not match its data"};
    else if (c->callbacks.read_back != NULL)
        c->callbacks.read_back(state, state_len, ret);
}

bool snapshot_accept(struct consensus *c, const struct snapshot_review *review)
{
    if (review->is_readable) {
        c->unreadable = (struct snapshot_review){0};
        if (review->fault[0] != '\0')
            c->callbacks.doubted(review->fault, c->data);
        return true;
    }
    if (strcmp(c->unreadable.fault, review->fault) != 0)
        log_error("raft",
                  "a new snapshot was not saved, because this node could not restart from it: %s. "
                  "The older snapshot and the Raft log are kept, so the log grows. This is a fault "
                  "in Holdfast: please report it",
                  review->fault);
    c->unreadable = *review;
    postpone_snapshot(c, UNREADABLE_MS);
    return false;
}

static void copy_snapshot_for_libraft(struct consensus *c, const struct bytes *image,
                                      struct raft_buffer *bufs[], unsigned *n_bufs)
{
    *bufs = raft_malloc(sizeof **bufs);
    void *copy = raft_malloc(image->len);
    if (*bufs == NULL || copy == NULL)
        c->callbacks.fatal("out of memory", c->data);
    memcpy(copy, image->data, image->len);
    (*bufs)[0] = (struct raft_buffer){.base = copy, .len = image->len};
    *n_bufs = 1;
}

void snapshot_replace_if_unreadable(struct consensus *c)
{
    enum { AGAIN_MS = 5000 };
    int fault = guard_pop_snapshot_read_error(c->guard);

    if (fault == 0 || clock_boot_ms() < c->replace_next_ms)
        return;
    c->replace_next_ms = clock_boot_ms() + AGAIN_MS;
    if (fault == RAFT_NOTFOUND)
        log_error("raft",
                  "a Raft snapshot or segment in %s has vanished: taking a new snapshot. Do not "
                  "stop this node until it reports the new snapshot",
                  c->dir);
    else
        log_error("raft",
                  "the newest snapshot in %s cannot be read for another node (%s): taking a new "
                  "one. Check this node's disk",
                  c->dir, raft_strerror(fault));
    consensus_measure(c);
}

void snapshot_retry_later(struct consensus *c)
{
    postpone_snapshot(c, NO_SPACE_MS);
}

void snapshot_record_success(struct consensus *c, size_t bytes, uint64_t position, uint64_t applied)
{
    c->snapshots++;
    c->image_bytes = bytes;
    c->measuring = false;
    raft_set_snapshot_threshold(&c->raft, c->retention.threshold);
    c->snapshot_retry_ms = 0;
    room_spare_keep(c->dir); /* Reserve spare disk space again, in case the disk was full. */
    retention_restart(&c->retention, applied);
    log_info("raft", "saved a Raft snapshot at position %llu, %zu bytes",
             (unsigned long long)position, bytes);
}

int snapshot_take(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    struct bytes image = BYTES_INIT;
    struct snapshot_review review;

    if (!apply_queue_is_empty(&c->backlog) || !snapshot_disk_is_responsive(c)) {
        postpone_snapshot(c, BACKLOG_MS);
        return RAFT_BUSY;
    }
    if (!check_segments_closed(c)) {
        postpone_snapshot(c, UNCLOSED_MS);
        return RAFT_BUSY;
    }
    bool is_large = snapshot_is_large(c);
    if (is_large && !snapshot_has_disk_space(c, c->image_bytes)) {
        postpone_snapshot(c, NO_SPACE_MS);
        return RAFT_NOSPACE;
    }
    /* Set this now: libraft reads the number of trailing entries after this callback. */
    raft_set_snapshot_trailing(&c->raft, retention_trailing(&c->retention));
    if (is_large && snapshot_fork(c)) {
        *bufs = NULL;
        *n_bufs = 0;
        return 0;
    }
    snapshot_encode(c, &image);
    if (!snapshot_has_disk_space(c, image.len)) {
        postpone_snapshot(c, NO_SPACE_MS);
        bytes_release(&image);
        return RAFT_NOSPACE;
    }
    if (image.len >= READ_BACK_IN_THREAD_BYTES) {
        snapshot_finish_in_thread(c, &image);
        *bufs = NULL;
        *n_bufs = 0;
        return 0;
    }
    snapshot_read_back(c, image.data, image.len, &review);
    if (snapshot_accept(c, &review)) {
        copy_snapshot_for_libraft(c, &image, bufs, n_bufs);
        snapshot_record_success(c, image.len, c->position, c->retention.bytes);
    }
    bytes_release(&image);
    return review.is_readable ? 0 : RAFT_BUSY;
}
