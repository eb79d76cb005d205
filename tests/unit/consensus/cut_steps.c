/* A cut leaves its waits for the disk to a thread, and keeps their order. */
#include <criterion/criterion.h>

#include "consensus/libraft/guard_private.h"
#include "tests/unit/consensus/guard_fake.h"

static struct fake f;
static uv_loop_t loop;
static struct raft_io_append first, second;
static bool is_closed;

static void begin(void)
{
    fake_open(&f);
    uv_loop_init(&loop);
    f.guard->loop = &loop;
    fake_append(&f, &first, 1, 9);
    fake_written(&f, 0);
}

static void end(void)
{
    fake_close(&f);
    cr_assert_eq(uv_loop_close(&loop), 0);
}

Test(cut_steps, each_step_follows_the_one_before, .init = begin)
{
    fake_append(&f, &second, 5, 6);
    guard_watch_cut(f.guard);
    cr_assert(f.mark_at_call == 0 && f.write_count == 0);

    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert(f.mark_at_call == 4 && acked_cut(f.acked) == 5);
    guard_watch_cut(f.guard);
    cr_assert_eq(f.write_count, 0);

    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert(acked_cut(f.acked) == 0 && f.write_count == 0);
    guard_watch_cut(f.guard);
    fake_written(&f, 0);
    cr_assert_eq(acked_index(f.acked), 6);
    end();
}

static void on_closed(struct raft_io *io)
{
    (void)io;
    is_closed = true;
}

Test(cut_steps, closing_waits_for_the_thread_and_cancels_the_snapshot, .init = begin)
{
    struct raft_io_snapshot_put put;

    fake_put(&f, &put, 0, 7);
    f.guard->closed = on_closed;
    f.guard->io_closed = true;
    guard_go_on_closing(f.guard);
    cr_assert_not(is_closed);

    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert(is_closed && f.put == NULL && f.status == RAFT_CANCELED);
    end();
}
