/* A disk that takes entries at once, but closes a segment slowly or not at all: the journal of its
 * file system is busy with what other programs write, or has no room. rename() of this file is what
 * libuv calls. */
#include <criterion/criterion.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "consensus/consensus.h"
#include "consensus/storage/room.h"
#include "tests/unit/consensus/world.h"

enum { CLOSING_MS = 300, LONG = 1000000, SHORT = 4000 };

static _Atomic unsigned closing_ms = CLOSING_MS;
static atomic_bool refuses;
static atomic_uint closed, refused;
static atomic_bool syncs_wait;

__attribute__((visibility("default"))) int fdatasync(int fd)
{
    while (syncs_wait)
        usleep(1000);
    return (int)syscall(SYS_fdatasync, fd);
}

__attribute__((visibility("default"))) int rename(const char *from, const char *to)
{
    if (strstr(from, "/open-") != NULL) {
        if (refuses) {
            refused++;
            errno = ENOSPC;
            return -1;
        }
        usleep(closing_ms * 1000);
        closed++;
    }
    return (int)syscall(SYS_rename, from, to);
}

Test(slow_disk, the_log_waits_for_a_segment_that_takes_long_to_close, .timeout = 120)
{
    enum { COMMANDS = 3 * ROOM_SEGMENT_BYTES / LONG };
    char *command = malloc(LONG + 1);
    struct world w;

    memset(command, 'x', LONG);
    command[LONG] = '\0';
    world_setup(&w, 1, NULL);
    node_open(&w.nodes[0]);
    world_elect(&w);
    for (unsigned i = 0; i < COMMANDS; i++)
        node_commit(&w.nodes[0], command);
    node_close(&w.nodes[0]);
    cr_assert_geq(closed, 2);
    node_open(&w.nodes[0]);
    RUN_UNTIL(&w, w.nodes[0].commands >= COMMANDS);
    world_teardown(&w);
    free(command);
}

/* ------------------------------------------------------------- closed not at all */

static void commit_number(struct node *n, unsigned i)
{
    char command[SHORT + 1];

    snprintf(command, sizeof command, "%0*u", SHORT, i);
    node_commit(n, command);
}

/* Check that each command was applied once, in order. */
static void assert_counts_up(const struct node *n, unsigned count)
{
    const size_t size = sizeof(uint32_t) + SHORT;
    char command[SHORT + 1];

    cr_assert_eq(n->state.len, count * size, "%zu commands of %u", n->state.len / size, count);
    for (unsigned i = 0; i < count; i++) {
        snprintf(command, sizeof command, "%0*u", SHORT, i);
        cr_assert_eq(memcmp(n->state.data + i * size + sizeof(uint32_t), command, SHORT), 0,
                     "command %u", i);
    }
}

/* Commit one and wait until no snapshot is being written, as in a quiet cluster: the segment then
 * ends with the snapshot's last entry. */
static void commit_quietly(struct node *n, unsigned i)
{
    enum { TURNS = 3 };

    commit_number(n, i);
    for (unsigned turn = 0; turn < TURNS; turn++)
        world_step(n->world);
}

enum { THRESHOLD = 8, COMMANDS = 20 };

struct life {
    struct node *node;
    bool stops; /* A graceful stop, which closes the last segment; otherwise it is killed. */
};

/* The second snapshot has the open segment closed, which fails. Earlier ones go with it. */
static int take_snapshots(void *data)
{
    const struct life *life = data;
    struct node *n = life->node;
    unsigned i = 0;

    closing_ms = 0;
    uv_loop_fork(&n->world->loop);
    node_open(n);
    world_elect(n->world);
    while (consensus_snapshots(n->consensus) < 1)
        commit_quietly(n, i++);
    RUN_UNTIL(n->world, closed == 1);
    refuses = true;
    while (consensus_snapshots(n->consensus) < 2)
        commit_quietly(n, i++);
    RUN_UNTIL(n->world, refused == 1);
    refuses = false;
    while (i < COMMANDS)
        commit_quietly(n, i++);
    if (life->stops)
        node_close(n);
    return 0;
}

static void live_and_come_back(bool stops)
{
    struct world w;

    world_setup(&w, 1, NULL);
    w.threshold = w.trailing = THRESHOLD; /* Equal, as in a daemon. */
    struct life life = {.node = &w.nodes[0], .stops = stops};
    cr_assert_eq(in_child(take_snapshots, &life), 0);
    node_open(life.node);
    world_elect(&w);
    commit_number(life.node, COMMANDS);
    assert_counts_up(life.node, COMMANDS + 1);
    world_teardown(&w);
}

Test(slow_disk, a_segment_that_a_snapshot_could_not_close_is_not_applied_again, .timeout = 120)
{
    live_and_come_back(false);
}

Test(slow_disk, nor_is_it_after_a_later_segment_was_closed, .timeout = 120)
{
    live_and_come_back(true);
}

/* Else this process may end with a snapshot and without the note that the next start needs. */
Test(slow_disk, a_snapshot_waits_for_the_note_of_the_open_segment, .timeout = 120)
{
    enum { TURNS = 30 };
    char path[128];
    struct world w;
    unsigned i = 0;

    closing_ms = 0;
    world_setup(&w, 1, NULL);
    w.threshold = w.trailing = THRESHOLD;
    struct node *n = &w.nodes[0];
    node_open(n);
    world_elect(&w);
    syncs_wait = true;
    while (consensus_snapshots(n->consensus) < 1)
        commit_quietly(n, i++);
    for (unsigned turn = 0; turn < TURNS; turn++)
        world_step(&w);
    cr_expect(!file_find(n->dir, "snapshot-", ".meta", 0, path, sizeof path), "%s", path);
    syncs_wait = false;
    RUN_UNTIL(&w, file_find(n->dir, "snapshot-", ".meta", 0, path, sizeof path));
    world_teardown(&w);
}

static int fill_a_segment(void *data)
{
    struct node *n = data;
    unsigned i = 0;

    closing_ms = 0;
    refuses = true;
    uv_loop_fork(&n->world->loop);
    node_open(n);
    world_elect(n->world);
    while (refused == 0)
        commit_number(n, i++);
    refuses = false;
    node_close(n);
    return 0;
}

Test(slow_disk, a_full_segment_that_was_left_open_is_closed_by_the_next_start, .timeout = 120)
{
    struct ask all = {0};
    struct world w;

    world_setup(&w, 1, NULL);
    struct node *n = &w.nodes[0];
    cr_assert_eq(in_child(fill_a_segment, n), 0);
    node_open(n);
    world_elect(&w);
    node_barrier(n, &all);
    RUN_UNTIL(&w, all.finished);
    commit_number(n, n->commands);
    assert_counts_up(n, n->commands);
    cr_assert_gt(n->commands, ROOM_SEGMENT_BYTES / SHORT / 2);
    world_teardown(&w);
}
