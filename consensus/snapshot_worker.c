/* Large snapshots, written and read away from the loop.
 *
 *   taken:      raft asks -> fork -> the child writes the image, a thread waits for it
 *               and reads it back
 *               -> guard_give_image(): raft_uv writes it to the disk in a thread of its own
 *   sent:       raft_uv reads it in a thread -> a thread checks its digest -> raft sends it
 *   installed:  guard_snapshot_put() -> the disk, and beside it a thread that reads the state
 *               -> both done: raft has it restored, which only takes the result over
 *
 * raft does not notice these steps: the disk only seems to take a little longer. The work that raft
 * holds back while a snapshot is taken or installed waits until all steps are done. */
#include <assert.h>
#include <stdlib.h>

#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/fork_snapshot.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/storage/heap.h"
#include "consensus/storage/image.h"

enum { LARGE_BYTES = 1 << 20 }; /* A smaller snapshot blocks the loop for about 10 ms at most. */

/* Estimate the next snapshot's size as the last one plus the log bytes applied since. That is often
 * too high, since most commands only replace data, and each fork costs the loop page faults. So if
 * the last snapshot was small, measure the cluster state. */
bool snapshot_is_large(const struct consensus *c)
{
    if (c->image_bytes + c->retention.bytes < LARGE_BYTES)
        return false;
    return c->image_bytes >= LARGE_BYTES || c->callbacks.is_smaller == NULL ||
           !c->callbacks.is_smaller(LARGE_BYTES, c->data);
}

/* ------------------------------------------------------------ taking a snapshot */

struct own_snapshot {
    uv_work_t work;
    struct consensus *consensus;
    struct fork_snapshot *forked; /* NULL: the loop has written `image`. */
    struct bytes image;
    uint64_t position;
    uint64_t applied; /* Bytes of the log applied since the last snapshot. */
    const uint8_t *data;
    size_t len;
    bool complete;
    struct snapshot_review review; /* Set if the image is complete, and not too large. */
};

static void encode_snapshot_in_child(struct bytes *out, void *data)
{
    snapshot_encode(data, out);
}

static void await_and_read_back(uv_work_t *work)
{
    struct own_snapshot *t = work->data;

    t->complete = t->forked == NULL || fork_snapshot_wait(t->forked, &t->data, &t->len);
    if (t->complete && t->len <= HEAP_BYTES_MAX)
        snapshot_read_back(t->consensus, t->data, t->len, &t->review);
}

static void free_own_snapshot(uv_work_t *work)
{
    struct own_snapshot *t = work->data;

    fork_snapshot_free(t->forked);
    bytes_release(&t->image);
}

static void on_own_snapshot_freed(uv_work_t *work, int)
{
    struct own_snapshot *t = work->data;
    struct consensus *c = t->consensus;

    free(t);
    consensus_unref(c);
}

static void free_own_snapshot_in_thread(void *data)
{
    struct own_snapshot *t = data;

    if (uv_queue_work(t->consensus->loop, &t->work, free_own_snapshot, on_own_snapshot_freed) != 0)
        abort(); /* uv_queue_work() fails only if given no function. */
}

static void on_read_back(uv_work_t *work, int)
{
    struct own_snapshot *t = work->data;
    struct consensus *c = t->consensus;
    struct raft_buffer image = {.base = (void *)t->data, .len = t->len};

    c->taking = NULL;
    if (c->closing) { /* At shutdown, consensus/libraft/ cancels libraft's snapshot request. */
        free_own_snapshot_in_thread(t);
        return;
    }
    if (t->complete && t->len > HEAP_BYTES_MAX) {
        log_error("raft",
                  "the cluster state (%zu bytes) is too large for a snapshot: the Raft log grows, "
                  "and lagging nodes cannot catch up, until you delete resources or groups",
                  t->len);
        t->complete = false;
    } else if (!t->complete)
        log_error("raft", "the process that was writing a snapshot died (out of memory?); the "
                          "snapshot will be retried later");
    if (!t->complete || !snapshot_disk_is_responsive(c) || !snapshot_has_disk_space(c, t->len)) {
        guard_give_image(c->guard, NULL, free_own_snapshot_in_thread, t);
        snapshot_retry_later(c);
        return;
    }
    if (!snapshot_accept(c, &t->review)) {
        guard_give_image(c->guard, NULL, free_own_snapshot_in_thread, t);
        return;
    }
    snapshot_record_success(c, t->len, t->position, t->applied);
    guard_give_image(c->guard, &image, free_own_snapshot_in_thread, t);
}

/* Hold raft's request until a thread has the image of `t`, and has read it back. */
static void hand_to_thread(struct consensus *c, struct own_snapshot *t)
{
    INVARIANT(c->taking == NULL);
    t->consensus = c;
    t->position = c->position;
    t->applied = c->retention.bytes;
    t->work.data = t;
    c->taking = t;
    consensus_ref(c);
    guard_expect_image(c->guard);
    if (uv_queue_work(c->loop, &t->work, await_and_read_back, on_read_back) != 0)
        abort(); /* uv_queue_work() fails only if given no function. */
}

void snapshot_finish_in_thread(struct consensus *c, struct bytes *image)
{
    struct own_snapshot *t = xcalloc(1, sizeof *t);

    *t = (struct own_snapshot){.image = *image, .data = image->data, .len = image->len};
    *image = (struct bytes)BYTES_INIT;
    hand_to_thread(c, t);
}

bool snapshot_fork(struct consensus *c)
{
    if (c->callbacks.forking != NULL)
        c->callbacks.forking(c->data);
    struct fork_snapshot *forked =
        fork_snapshot_begin(2 * HEAP_BYTES_MAX, encode_snapshot_in_child, c);
    if (forked == NULL)
        return false;
    struct own_snapshot *t = xcalloc(1, sizeof *t);
    t->forked = forked;
    hand_to_thread(c, t);
    return true;
}

void snapshot_cancel_fork(struct consensus *c)
{
    if (c->taking != NULL && c->taking->forked != NULL)
        fork_snapshot_cancel(c->taking->forked);
}

/* ----------------------------------------------------------- sending a snapshot */

struct image_check {
    uv_work_t work;
    struct consensus *consensus;
    struct raft_buffer image; /* Borrowed until guard_on_snapshot_checked(). */
    bool intact;
};

static void verify_snapshot_checksum(uv_work_t *work)
{
    struct image_check *k = work->data;

    k->intact = image_is_intact(k->image.base, k->image.len);
}

static void on_snapshot_verified(uv_work_t *work, int)
{
    struct image_check *k = work->data;
    struct consensus *c = k->consensus;

    guard_on_snapshot_checked(c->guard, k->intact);
    free(k);
    consensus_unref(c);
}

bool snapshot_verify_in_thread(const struct raft_buffer *image, void *consensus)
{
    struct consensus *c = consensus;

    if (image->len < LARGE_BYTES)
        return false;
    struct image_check *k = xcalloc(1, sizeof *k);
    *k = (struct image_check){.consensus = c, .image = *image};
    k->work.data = k;
    consensus_ref(c);
    if (uv_queue_work(c->loop, &k->work, verify_snapshot_checksum, on_snapshot_verified) != 0)
        abort(); /* uv_queue_work() fails only if given no function. */
    return true;
}

/* ----------------------------------------------- installing a received snapshot */

struct image_read {
    uv_work_t work;
    struct consensus *consensus;
    struct raft_buffer image; /* Borrowed: raft keeps it until it is restored. */
    uint64_t position;
    void *read;
};

static void decode_received_snapshot(uv_work_t *work)
{
    struct image_read *r = work->data;
    const uint8_t *state;
    size_t len;

    if (image_open(r->image.base, r->image.len, &r->position, &state, &len))
        r->read = r->consensus->callbacks.read(state, len);
}

static void on_snapshot_decoded(uv_work_t *work, int)
{
    struct image_read *r = work->data;
    struct consensus *c = r->consensus;

    assert(c->read == NULL);
    c->read = r->read;
    c->read_from = r->image.base;
    c->read_position = r->position;
    free(r);
    guard_has_read(c->guard);
    consensus_unref(c);
}

bool snapshot_decode_in_thread(const struct raft_buffer *image, void *consensus)
{
    struct consensus *c = consensus;

    apply_queue_clear(&c->backlog); /* The queue points into the log that libraft has freed. */
    if (c->callbacks.read == NULL || image->len < LARGE_BYTES)
        return false;
    if (c->read != NULL) /* Left over from a snapshot that was never restored. */
        c->callbacks.discard(c->read);
    c->read = NULL;
    struct image_read *r = xcalloc(1, sizeof *r);
    *r = (struct image_read){.consensus = c, .image = *image};
    r->work.data = r;
    consensus_ref(c);
    if (uv_queue_work(c->loop, &r->work, decode_received_snapshot, on_snapshot_decoded) != 0)
        abort(); /* uv_queue_work() fails only if given no function. */
    return true;
}
