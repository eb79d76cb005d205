/* Wraps libraft's tick, to add the heartbeats that it omits. heartbeat_pace.h says when it is due.
 *
 * Invariant: each tick of a leader sends a heartbeat or entries to every voter and non-voter. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "consensus/libraft/guard_private.h"

/* What libraft has sent and requested during the current tick. */
struct tick {
    bool wants_snapshot;
    unsigned served_count;
    raft_id served[RESEND_SERVERS_MAX]; /* Servers that were sent a heartbeat or entries. */
};

void guard_note_heartbeat(struct guard *g, raft_id id)
{
    struct tick *t = g->ticking;

    if (t != NULL && t->served_count < RESEND_SERVERS_MAX)
        t->served[t->served_count++] = id;
}

void guard_note_snapshot_request(struct guard *g)
{
    if (g->ticking != NULL)
        g->ticking->wants_snapshot = true;
}

static bool server_got_heartbeat_in_tick(const struct tick *t, raft_id id)
{
    for (unsigned i = 0; i < t->served_count; i++)
        if (t->served[i] == id)
            return true;
    return false;
}

static void on_heartbeat_sent(struct raft_io_send *req, int)
{
    free(req);
}

/* Send an empty AppendEntries at index 0. It is always accepted, and only proves liveness. */
static void send_heartbeat(struct guard *g, const struct raft_server *to)
{
    struct raft_io_send *req = xcalloc(1, sizeof *req);
    struct raft_message heartbeat = {.type = RAFT_APPEND_ENTRIES,
                                     .server_id = to->id,
                                     .server_address = to->address,
                                     .append_entries.term = raft_current_term(g->io->data)};

    if (guard_send(g, req, &heartbeat, on_heartbeat_sent) != 0)
        free(req);
}

/* Record the time if this leader has committed its whole log and a quorum has answered lately. */
static void record_time_if_log_is_idle(struct guard *g, struct raft *r)
{
    uint64_t now = clock_boot_ms();
    unsigned voters = 0, heard = 0;

    if (raft_state(r) != RAFT_LEADER || raft_commit_index(r) != raft_last_index(r))
        return;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];

        if (s->role != RAFT_VOTER)
            continue;
        voters++;
        heard += s->id == r->id ||
                 now - resend_heard_ms(&g->resend, s->id) < 2 * (uint64_t)r->heartbeat_timeout;
    }
    if (heard > voters / 2)
        g->idle_ms = now;
}

uint64_t guard_get_last_idle_time(const struct guard *g)
{
    return g->idle_ms;
}

/* Hazard skipped-heartbeat: a tick sends no heartbeat to a follower that was sent anything lately.
 * The next tick considers that follower unreachable, since it has not answered in between
 * (timeout.c, checkContactQuorum), and from then on sends it entries only with heartbeats. So an
 * idle cluster commits up to a heartbeat late, and lease renewals miss their round. Therefore each
 * tick sends heartbeats to all.
 *
 * Hazard snapshot-replaces-heartbeat: when a snapshot's timeout has passed, a tick sends the
 * snapshot again in place of a heartbeat. If the first one is still on its way, the second is
 * dropped, and the follower has nothing to answer. The next tick takes that silence for another
 * failure (timeout.c, checkContactQuorum), and so on for an election timeout. A leader that needs
 * this follower may step down, and the transfer begins again in the next term. Therefore the guard
 * sends the heartbeat that is left out. */
void guard_tick(struct raft_io *io)
{
    struct guard *g = guard_of(io);
    struct raft *r = io->data;
    unsigned heartbeat_ms = r->heartbeat_timeout;
    struct tick tick = {0};

    pace_before_tick(&g->pace, r, io->time(io));
    if (g->held || guard_term_is_unsaved(g) || must_defer_to_longer_log(&g->longest, r))
        return;
    g->ticking = &tick;
    raft_set_heartbeat_timeout(r, 0); /* Make all heartbeats due: hazard skipped-heartbeat. */
    g->tick(io);
    raft_set_heartbeat_timeout(r, heartbeat_ms);
    g->ticking = NULL;
    record_time_if_log_is_idle(g, r);
    if (!tick.wants_snapshot || raft_state(r) != RAFT_LEADER)
        return;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        if (s->id != r->id && s->role != RAFT_SPARE && !server_got_heartbeat_in_tick(&tick, s->id))
            send_heartbeat(g, s);
    }
}

raft_time guard_get_next_tick(const struct guard *g)
{
    struct raft *r = g->io->data;
    bool may_stand = configuration_has_voter(&r->configuration, r->id) &&
                     !must_defer_to_longer_log(&g->longest, r);

    return pace_get_next_tick(&g->pace, r, may_stand);
}

void guard_begin_rest(struct guard *g, unsigned period_ms)
{
    pace_begin_rest(&g->pace, g->io->data, period_ms);
}
