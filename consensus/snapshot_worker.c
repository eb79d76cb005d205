/* Large snapshots, written and read away from the loop.
 *
 *   taken:      raft asks -> a thread prepares memory, raft is put off
 *               raft asks again -> fork -> the child writes the image, a thread waits for it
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
#include "consensus/guard/guard.h"
#include "consensus/storage/heap.h"
#include "consensus/storage/image.h"

enum { LARGE_BYTES = 1 << 20 }; /* Smaller snapshots take at most about 10 ms. */

/* The next snapshot may be larger than the last one by all that was applied since. But most
 * commands replace something, and a fork copies the heap with the whole log in it. So a state that
 * was small is measured. */
bool image_is_large(const struct consensus *c)
{
    if (c->image_bytes + c->retention.bytes < LARGE_BYTES)
        return false;
    return c->image_bytes >= LARGE_BYTES || c->preparing || c->prepared ||
           c->callbacks.is_smaller == NULL || !c->callbacks.is_smaller(LARGE_BYTES, c->data);
}

/* --------------------------------------------------------------------- prepared */

struct image_prepare {
    uv_work_t work;
    struct consensus *consensus;
    struct fork_snapshot *forked;
};

static void prepare(uv_work_t *work)
{
    struct image_prepare *p = work->data;

    p->forked = fork_snapshot_prepare(2 * HEAP_BYTES_MAX);
}

static void prepared(uv_work_t *work, int status)
{
    struct image_prepare *p = work->data;
    struct consensus *c = p->consensus;

    (void)status;
    c->preparing = false;
    c->prepared = true;
    c->forked = p->forked;
    free(p);
    consensus_unhold(c);
}

bool image_is_prepared(struct consensus *c)
{
    if (c->prepared || c->preparing)
        return c->prepared;
    struct image_prepare *p = xcalloc(1, sizeof *p);
    p->consensus = c;
    p->work.data = p;
    c->preparing = true;
    consensus_hold(c);
    if (uv_queue_work(c->loop, &p->work, prepare, prepared) != 0)
        abort(); /* Fails only if it is given no function. */
    return false;
}

/* ------------------------------------------------------------------------ taken */

struct image_take {
    uv_work_t work;
    struct consensus *consensus;
    struct fork_snapshot *forked;
    uint64_t position;
    uint64_t applied; /* Bytes of the log applied since the last snapshot. */
    const uint8_t *data;
    size_t len;
    bool complete;
};

static void write_image(struct bytes *out, void *data)
{
    image_make(data, out);
}

static void take_wait(uv_work_t *work)
{
    struct image_take *t = work->data;

    t->complete = fork_snapshot_wait(t->forked, &t->data, &t->len);
}

static void take_free(uv_work_t *work)
{
    struct image_take *t = work->data;

    fork_snapshot_free(t->forked);
}

static void take_freed(uv_work_t *work, int status)
{
    struct image_take *t = work->data;
    struct consensus *c = t->consensus;

    (void)status;
    free(t);
    consensus_unhold(c);
}

static void take_release(void *data)
{
    struct image_take *t = data;

    if (uv_queue_work(t->consensus->loop, &t->work, take_free, take_freed) != 0)
        abort(); /* Fails only if it is given no function. */
}

static void take_done(uv_work_t *work, int status)
{
    struct image_take *t = work->data;
    struct consensus *c = t->consensus;
    struct raft_buffer image = {.base = (void *)t->data, .len = t->len};

    (void)status;
    c->taking = NULL;
    if (c->closing) { /* The guard cancels the snapshot. */
        take_release(t);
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
    if (!t->complete || !snapshot_disk_answers(c) || !snapshot_has_room(c, t->len)) {
        guard_give_image(c->guard, NULL, take_release, t);
        snapshot_try_later(c);
        return;
    }
    snapshot_was_taken(c, t->len, t->position, t->applied);
    guard_give_image(c->guard, &image, take_release, t);
}

bool image_take(struct consensus *c)
{
    struct fork_snapshot *forked = c->forked;

    assert(c->prepared);
    INVARIANT(c->taking == NULL);
    c->prepared = false;
    c->forked = NULL;
    if (c->callbacks.forking != NULL)
        c->callbacks.forking(c->data);
    if (!fork_snapshot_begin(forked, write_image, c)) {
        fork_snapshot_free(forked);
        return false;
    }
    struct image_take *t = xcalloc(1, sizeof *t);
    *t = (struct image_take){
        .consensus = c, .forked = forked, .position = c->position, .applied = c->retention.bytes};
    t->work.data = t;
    c->taking = t;
    consensus_hold(c);
    guard_expect_image(c->guard);
    if (uv_queue_work(c->loop, &t->work, take_wait, take_done) != 0)
        abort(); /* Fails only if it is given no function. */
    return true;
}

void image_cancel(struct consensus *c)
{
    if (c->taking != NULL)
        fork_snapshot_cancel(c->taking->forked);
}

/* ------------------------------------------------------------------------- sent */

struct image_check {
    uv_work_t work;
    struct consensus *consensus;
    struct raft_buffer image; /* Borrowed until guard_has_checked(). */
    bool intact;
};

static void check_image(uv_work_t *work)
{
    struct image_check *k = work->data;

    k->intact = image_is_intact(k->image.base, k->image.len);
}

static void image_was_checked(uv_work_t *work, int status)
{
    struct image_check *k = work->data;
    struct consensus *c = k->consensus;

    (void)status;
    guard_has_checked(c->guard, k->intact);
    free(k);
    consensus_unhold(c);
}

bool image_checking(const struct raft_buffer *image, void *consensus)
{
    struct consensus *c = consensus;

    if (image->len < LARGE_BYTES)
        return false;
    struct image_check *k = xcalloc(1, sizeof *k);
    *k = (struct image_check){.consensus = c, .image = *image};
    k->work.data = k;
    consensus_hold(c);
    if (uv_queue_work(c->loop, &k->work, check_image, image_was_checked) != 0)
        abort(); /* Fails only if it is given no function. */
    return true;
}

/* -------------------------------------------------------------------- installed */

struct image_read {
    uv_work_t work;
    struct consensus *consensus;
    struct raft_buffer image; /* Borrowed: raft keeps it until it is restored. */
    uint64_t position;
    void *read;
};

static void read_image(uv_work_t *work)
{
    struct image_read *r = work->data;
    const uint8_t *state;
    size_t len;

    if (image_open(r->image.base, r->image.len, &r->position, &state, &len))
        r->read = r->consensus->callbacks.read(state, len);
}

static void image_was_read(uv_work_t *work, int status)
{
    struct image_read *r = work->data;
    struct consensus *c = r->consensus;

    (void)status;
    assert(c->read == NULL);
    c->read = r->read;
    c->read_from = r->image.base;
    c->read_position = r->position;
    free(r);
    guard_has_read(c->guard);
    consensus_unhold(c);
}

bool image_installing(const struct raft_buffer *image, void *consensus)
{
    struct consensus *c = consensus;

    apply_queue_clear(&c->backlog); /* Borrows from the log that raft has just freed. */
    if (c->callbacks.read == NULL || image->len < LARGE_BYTES)
        return false;
    if (c->read != NULL) /* From a snapshot that was never restored. */
        c->callbacks.discard(c->read);
    c->read = NULL;
    struct image_read *r = xcalloc(1, sizeof *r);
    *r = (struct image_read){.consensus = c, .image = *image};
    r->work.data = r;
    consensus_hold(c);
    if (uv_queue_work(c->loop, &r->work, read_image, image_was_read) != 0)
        abort(); /* Fails only if it is given no function. */
    return true;
}
