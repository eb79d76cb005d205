#include "consensus/libraft/guard.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/heap.h"

/* The guards of this thread, each found by its raft_io. The methods get nothing but the raft_io,
 * and no field of the raft_io is free for the guard: `data` is raft's, `impl` is raft_uv's. A
 * daemon has one guard, a test several, and each is used by one thread only. */
static __thread struct guard *guards;

struct guard *guard_of(const struct raft_io *io)
{
    struct guard *g = guards;

    while (g != NULL && g->io != io)
        g = g->next;
    assert(g != NULL);
    return g;
}

const char *io_remedy(const char *errmsg)
{
    if (strstr(errmsg, "io_setup") == NULL && strstr(errmsg, "AIO events") == NULL)
        return "";
    return ". Other programs on this machine, databases for instance, use up its asynchronous I/O: "
           "allow more with `sysctl -w fs.aio-max-nr=1048576`";
}

/* Hazard ignored-io-error: in libraft 0.22.1 an error of truncate, set_term, set_vote, append or
 * snapshot_put only skips the rest of that step (legacy.c, tickCb and recvCb only assert that there
 * is none, and Debian builds libraft without assertions). The term or vote has already changed in
 * memory: a vote could be given twice, and a follower's memory could differ from its disk. The
 * guard cannot poll for such an error either, since raft does not become RAFT_UNAVAILABLE.
 * Therefore each of these errors ends the process, and the next process starts from what the disk
 * holds. */
void guard_die(struct guard *g, const char *what, int rv)
{
    char message[768];

    snprintf(message, sizeof message,
             "%s failed (%s%s%s): stopping to keep memory and disk consistent%s", what,
             raft_strerror(rv), g->io->errmsg[0] != '\0' ? ": " : "", g->io->errmsg,
             io_remedy(g->io->errmsg));
    g->fatal(message, g->data);
}

/* ------------------------------------------------------ opening and closing */

static int guard_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                       raft_io_recv_cb recv)
{
    struct guard *g = guard_of(io);

    (void)msecs; /* raft_uv's timer has a fixed period, so it gets no callback, and no repeat. */
    g->recv = recv;
    g->tick = tick;
    io->errmsg[0] = '\0'; /* For guard_watch(). */
    return g->original.start(io, 0, NULL, guard_recv);
}

void guard_go_on_closing(struct guard *g)
{
    if (!g->io_closed || g->reading || g->checked != NULL || g->cut_step != NULL ||
        guard_is_checking_files(g))
        return;
    cut_cancel(&g->cut);
    guard_cancel_put(g);
    guard_finish_file_checks(g);
    g->closed(g->io);
}

static void on_closed(struct raft_io *io)
{
    struct guard *g = guard_of(io);

    g->io_closed = true;
    guard_go_on_closing(g);
}

static void guard_io_close(struct raft_io *io, raft_io_close_cb cb)
{
    struct guard *g = guard_of(io);

    g->closed = cb;
    guard_poll_term_writer(g);
    /* Read all snapshots that still wait to be read: the guard cannot tell raft that a read has
     * failed. */
    guard_start_snapshot_reads(g, true);
    g->original.close(io, on_closed);
}

/* From a disk with a cache that survives a loss of power to one that costs a lease. */
static const struct histogram_scale write_scale = {{250, 500, 1000, 2500, 5000, 10000, 25000, 50000,
                                                    100000, 250000, 500000, 1000000, 2500000,
                                                    10000000}};

struct guard *guard_open(struct raft_io *io, struct acked *acked, guard_fatal fatal, void *data)
{
    struct guard *g = xcalloc(1, sizeof *g);

    g->io = io;
    g->original = *io;
    g->acked = acked;
    g->fatal = g->contradicted = fatal;
    g->data = data;
    g->writing_tail = &g->writing;
    g->write_times.scale = &write_scale;
    g->gets_tail = &g->gets;
    g->delayed_tail = &g->delayed;
    cut_init(&g->cut);
    g->next = guards;
    guards = g;
    io->load = guard_load;
    io->recover = guard_recover;
    io->start = guard_start;
    io->send = guard_io_send;
    io->set_term = guard_set_term;
    io->set_vote = guard_set_vote;
    io->truncate = guard_truncate;
    io->append = guard_append;
    io->snapshot_put = guard_snapshot_put;
    io->snapshot_get = guard_snapshot_get;
    io->close = guard_io_close;
    return g;
}

void guard_close(struct guard *g)
{
    if (g == NULL)
        return;
    for (struct guard **at = &guards; *at != NULL; at = &(*at)->next) {
        if (*at == g) {
            *at = g->next;
            break;
        }
    }
    guard_stop_term_writer(g);
    guard_drop_deferred_commit(g);
    guard_drop_delayed(g);
    heap_sweep(SIZE_MAX);
    free(g);
}

/* Freeing this many blocks takes one or two milliseconds. */
enum { SWEPT_A_TURN = 100 };

/* raft_uv reports a failed write only in its error text (uv_writer.c).
 *
 * Hazard unreported-write-error: a failed write of the open segment is never reported: raft_uv
 * means to repeat it, but starts the wrong timer for that (uv_append.c, uvAliveSegmentWriteCb:
 * prepare_retry instead of append_retry). The timer's data is another struct, which the timer's
 * callback would mistake for the segment. guard_watch() sees the failure in the same turn of the
 * loop, and ends the process before the timer fires. */
void guard_watch(struct guard *g)
{
    static const char *const texts[] = {"write failed", "short write", "io_submit"};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        if (strncmp(g->io->errmsg, texts[i], strlen(texts[i])) == 0)
            guard_die(g, "writing to the open Raft log segment", RAFT_IOERR);
    guard_poll_term_writer(g);
    guard_watch_cut(g);
    guard_go_on_putting(g);
    guard_start_snapshot_reads(g, false);
    guard_go_on_receiving(g);
    guard_check_files_if_due(g);
    if (!pace_expects_delay(&g->pace, g->io->data))
        forget_leader_if_silent(&g->forget_leader, g->io->data,
                                must_defer_to_longer_log(&g->longest, g->io->data),
                                clock_boot_ms());
    heap_sweep(SWEPT_A_TURN);
}

void guard_on_send(struct guard *g, void (*sent)(const struct raft_message *message, void *data),
                   void *data)
{
    g->sent = sent;
    g->sent_data = data;
}

void guard_hold(struct guard *g, bool held)
{
    g->held = held;
}

void guard_let_lead(struct guard *g, raft_term term, raft_index index)
{
    g->longest = (struct log_end){term, index};
}

void guard_on_reach(struct guard *g,
                    void (*reached)(raft_id id, raft_term term, raft_index index, void *data),
                    void *data)
{
    g->reached = reached;
    g->reached_data = data;
}

void guard_ask_room(struct guard *g, bool (*has_room)(uint64_t bytes, void *data), void *data)
{
    g->has_room = has_room;
    g->room_data = data;
}

void guard_set_dir(struct guard *g, const char *dir)
{
    g->cut.dir = dir;
}

bool guard_misses_leader(const struct guard *g)
{
    return leader_contact_is_overdue(&g->forget_leader, g->io->data, clock_boot_ms());
}

bool guard_is_taking_snapshot(const struct guard *g)
{
    return g->taking;
}
