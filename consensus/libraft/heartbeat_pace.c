#include "consensus/libraft/heartbeat_pace.h"

#include <limits.h>
#include <sys/param.h>

enum { STEP_MS = 5 }; /* Messages carry a delay in one byte, in steps of this length. */

static unsigned get_longest_delay_ms(const struct raft *raft)
{
    return MIN(raft->election_timeout / 2 / STEP_MS, UCHAR_MAX) * STEP_MS;
}

static raft_index get_last_index(const struct raft *raft)
{
    return raft_last_index((struct raft *)raft);
}

/* ------------------------------------------------------------------- as leader */

void pace_begin_rest(struct heartbeat_pace *p, const struct raft *raft, unsigned period_ms)
{
    p->period_ms = period_ms;
    p->rest_index = get_last_index(raft);
    p->rest_term = raft->current_term;
}

/* A handover and a promotion add no entry at first, but libraft times them with its ticks. */
static bool is_resting(const struct heartbeat_pace *p, const struct raft *raft)
{
    return p->period_ms != 0 && raft->state == RAFT_LEADER && raft->current_term == p->rest_term &&
           get_last_index(raft) == p->rest_index && raft->commit_index == p->rest_index &&
           raft->leader_state.transferee == 0 && raft->leader_state.promotee_id == 0;
}

static bool all_have_answered(const struct heartbeat_pace *p)
{
    return p->counts_answers && p->awaited_count == 0;
}

static bool may_sleep(const struct heartbeat_pace *p)
{
    return all_have_answered(p) && p->announced_ms <= p->accepted_ms;
}

static unsigned choose_delay_ms(const struct heartbeat_pace *p, const struct raft *raft,
                                raft_time now_ms)
{
    unsigned gap_ms = p->period_ms - (unsigned)(now_ms % p->period_ms);

    if (!all_have_answered(p) || now_ms < p->calm_ms || gap_ms <= raft->heartbeat_timeout)
        return 0;
    return MIN(gap_ms - raft->heartbeat_timeout, p->accepted_ms);
}

static void await_answers(struct heartbeat_pace *p, const struct raft *raft)
{
    const struct raft_configuration *c = &raft->configuration;

    p->accepted_ms = get_longest_delay_ms(raft);
    p->awaited_count = 0;
    for (unsigned i = 0; i < c->n; i++)
        if (c->servers[i].id != raft->id && c->servers[i].role != RAFT_SPARE)
            p->awaited[p->awaited_count++] = c->servers[i].id;
}

void pace_before_tick(struct heartbeat_pace *p, const struct raft *raft, raft_time now_ms)
{
    bool rests = is_resting(p, raft) && raft->configuration.n <= PACE_SERVERS_MAX;

    if (p->counts_answers && p->awaited_count > 0)
        p->calm_ms = now_ms + PACE_CALM_MS;
    p->announced_ms = rests ? choose_delay_ms(p, raft, now_ms) : 0;
    p->counts_answers = rests;
    if (rests)
        await_answers(p, raft);
    p->ticked_ms = now_ms;
    p->expected_ms = 0;
}

void pace_mark_heartbeat(const struct heartbeat_pace *p, struct raft_append_entries *heartbeat)
{
    heartbeat->version = (unsigned char)((p->announced_ms + STEP_MS - 1) / STEP_MS);
}

bool pace_on_answer(struct heartbeat_pace *p, const struct raft *raft,
                    const struct raft_message *message, raft_time now_ms)
{
    const struct raft_append_entries_result *answer = &message->append_entries_result;

    if (!p->counts_answers || answer->term != p->rest_term || answer->rejected != 0 ||
        answer->last_log_index < p->rest_index || now_ms >= p->ticked_ms + raft->heartbeat_timeout)
        return false;
    p->accepted_ms = MIN(p->accepted_ms, (unsigned)(answer->features >> CHAR_BIT) * STEP_MS);
    for (unsigned i = 0; i < p->awaited_count; i++) {
        if (p->awaited[i] != message->server_id)
            continue;
        p->awaited[i] = p->awaited[--p->awaited_count];
        return p->awaited_count == 0 && is_resting(p, raft);
    }
    return false;
}

/* ----------------------------------------------------------------- as follower */

void pace_mark_answer(const struct raft *raft, struct raft_append_entries_result *answer)
{
    answer->features |= (unsigned short)(get_longest_delay_ms(raft) / STEP_MS << CHAR_BIT);
}

static raft_time get_drawn_timeout_ms(const struct raft *raft)
{
    raft_time least_ms = raft->election_timeout;

    return MAX(least_ms, MIN(raft->follower_state.randomized_election_timeout, 2 * least_ms));
}

/* Get the delay that this follower's leader has used lately; 0: none. The sleep, the leader's
 * timeout and the ticks around them take less than three timeouts. */
static raft_time get_recent_delay_ms(const struct heartbeat_pace *p, const struct raft *raft)
{
    bool is_recent = p->last_delay_term == raft->current_term &&
                     p->heard_ms < p->last_delay_heard_ms + 3 * (raft_time)raft->election_timeout;

    return is_recent ? p->last_delay_ms : 0;
}

/* Let this follower's timeout begin `ms` before the leader's last AppendEntries. */
static void advance_timeout(const struct heartbeat_pace *p, struct raft *raft, raft_time ms)
{
    if (raft->election_timer_start <= p->heard_ms) /* Nothing else has restarted it. */
        raft->election_timer_start = p->heard_ms - MIN(ms, p->heard_ms);
}

void pace_on_entries(struct heartbeat_pace *p, struct raft *raft,
                     const struct raft_message *message)
{
    const struct raft_append_entries *a = &message->append_entries;
    raft_time least_ms = raft->election_timeout;

    if (raft->state != RAFT_FOLLOWER || a->term != raft->current_term)
        return;
    p->expected_ms = MIN((unsigned)a->version * STEP_MS, get_longest_delay_ms(raft));
    p->heard_ms = raft->election_timer_start;
    if (p->expected_ms != 0) {
        p->last_delay_ms = p->expected_ms;
        p->last_delay_heard_ms = p->heard_ms;
        p->last_delay_term = a->term;
        return;
    }
    raft_time delay_ms = get_recent_delay_ms(p, raft);

    if (delay_ms != 0) /* This maps the timeouts T .. 2T evenly to T .. 2T - d. */
        advance_timeout(p, raft, delay_ms * (get_drawn_timeout_ms(raft) - least_ms) / least_ms);
}

void pace_on_step_down(const struct heartbeat_pace *p, struct raft *raft)
{
    advance_timeout(p, raft, get_recent_delay_ms(p, raft));
}

bool pace_expects_delay(const struct heartbeat_pace *p, const struct raft *raft)
{
    return p->expected_ms != 0 && raft->state == RAFT_FOLLOWER &&
           raft->follower_state.current_leader.id != 0 && raft->election_timer_start == p->heard_ms;
}

/* libraft looks at its timeout only in a tick, so a later tick is a longer timeout. This maps the
 * timeouts T .. 2T evenly to T + d .. 2T. A server that does not stand forgets its leader when the
 * first voter may ask for its vote (forget_leader.h). */
static raft_time get_delayed_timeout_ms(const struct heartbeat_pace *p, const struct raft *raft,
                                        bool may_stand)
{
    raft_time least_ms = raft->election_timeout, most_ms = 2 * least_ms;
    raft_time drawn_ms = may_stand ? get_drawn_timeout_ms(raft) : least_ms;

    return drawn_ms + p->expected_ms * (most_ms - drawn_ms) / least_ms;
}

raft_time pace_get_next_tick(const struct heartbeat_pace *p, const struct raft *raft,
                             bool may_stand)
{
    if (is_resting(p, raft) && may_sleep(p))
        return p->ticked_ms + raft->heartbeat_timeout + p->announced_ms;
    if (pace_expects_delay(p, raft))
        return p->heard_ms + get_delayed_timeout_ms(p, raft, may_stand);
    return p->ticked_ms + raft->heartbeat_timeout;
}
