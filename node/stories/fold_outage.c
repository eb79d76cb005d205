/* Folds all that a loss of quorum has caused into one story. With quorum, lease renewals ("pulses")
 * keep the Raft log going, or record how long it was idle. So any other standstill that is longer
 * than a lease may have expired all leases. But a clock jump leaves the same hole in the
 * timestamps, so the story begins only with an event that confirms the outage: a lease that
 * expired, or a node that comes up, unless the other nodes' own clocks show a jump. The loss of a
 * node confirms it only if no node has renewed, since the next leader's clock may be ahead. A jump
 * shows only with the second renewal after it; a story that began sooner is corrected then. */
#include "node/stories/fold.h"

/* Nodes come up, and monitors report expired leases, within this time after an outage. */
enum { AFTERMATH_MS = 30000 };

void outage_begin_command(struct story_log *stories, const struct cluster *c)
{
    struct standstill *still = &stories->standstill;
    uint64_t from_ms = stories->silences.command_ms, now_ms = cluster_now_ms(c);

    if (from_ms == 0 || !silence_outlasts_leases(c, from_ms, now_ms))
        return;
    /* A quorum that was lost again before it had done anything has not ended the standstill. */
    if (still->story == NULL && still->to_ms != 0 && still->to_ms <= from_ms &&
        !silence_outlasts_leases(c, still->to_ms, from_ms)) {
        from_ms = still->from_ms;
    } else {
        still->is_vague = stories->silences.rests;
        renewal_gaps_set_baseline(&stories->silences);
    }
    *still = (struct standstill){from_ms, now_ms, still->is_vague, .index = cluster_index(c)};
}

/* Return whether the standstill is no outage, as far as the nodes' own clocks show by now. */
static bool is_clock_jump(const struct story_log *stories, const struct cluster *c)
{
    const struct standstill *still = &stories->standstill;
    uint64_t jump_ms = renewal_gaps_jump_ms(&stories->silences);

    return jump_ms != 0 && !silence_outlasts_leases(c, still->from_ms + jump_ms, still->to_ms);
}

/* Subtract `jump_ms` from the times of `s`, which all count from the beginning of its outage. */
static void subtract_jump(struct story *s, uint64_t jump_ms)
{
    struct outage *o = s->outage;

    for (unsigned i = 0; i < s->effect_count; i++) {
        struct effect *effect = s->effects[i];

        if (effect->left_ms == o->from_ms)
            effect->left_ms += jump_ms;
        if (effect->away_ms >= jump_ms)
            effect->away_ms -= jump_ms;
    }
    o->from_ms += jump_ms;
}

void outage_note_idle_time(struct story_log *stories, const struct cluster *c, uint64_t from_ms,
                           uint64_t ms)
{
    struct standstill *still = &stories->standstill;

    if (from_ms == stories->silences.command_ms) {
        renewal_gaps_skip_idle(&stories->silences, c, ms);
        return;
    }
    /* The leader that resumed the idle log had just started; another node reports the time. */
    if (!still->is_vague || still->from_ms != from_ms)
        return;
    if (ms > still->to_ms - from_ms)
        ms = still->to_ms - from_ms;
    renewal_gaps_subtract_jump(&stories->silences, from_ms, ms);
    still->from_ms += ms;
    still->is_vague = false;
    if (still->story != NULL) {
        subtract_jump(still->story, ms);
        still->story->outage->is_vague = false;
    } else if (!silence_outlasts_leases(c, still->from_ms, still->to_ms)) {
        *still = (struct standstill){0};
    }
}

/* Deciding on a clock jump is final, so wait for one lease: by then no delayed renewal is left. */
void outage_end_command(struct story_log *stories, const struct cluster *c)
{
    struct standstill *still = &stories->standstill;
    uint64_t now_ms = cluster_now_ms(c), length_ms = still->to_ms - still->from_ms;

    if (now_ms > still->to_ms + AFTERMATH_MS || !silence_outlasts_leases(c, still->to_ms, now_ms) ||
        !is_clock_jump(stories, c))
        return;
    uint64_t jump_ms = renewal_gaps_jump_ms(&stories->silences);
    if (jump_ms > length_ms)
        jump_ms = length_ms;
    if (still->story != NULL) {
        subtract_jump(still->story, jump_ms);
        still->story->outage->jump_ms = jump_ms;
    }
    renewal_gaps_subtract_jump(&stories->silences, still->from_ms, jump_ms);
    *still = (struct standstill){0};
}

bool outage_is_recent(const struct folding *f)
{
    const struct standstill *still = &f->story_log->standstill;

    return still->to_ms != 0 && f->event->stamp_ms <= still->to_ms + AFTERMATH_MS;
}

/* Return whether the event may belong to an outage that has just ended. */
static bool follows_outage(const struct folding *f)
{
    return outage_is_recent(f) &&
           (f->story_log->standstill.story != NULL || !is_clock_jump(f->story_log, f->cluster));
}

static struct story *find_or_begin_outage(const struct folding *f)
{
    struct standstill *still = &f->story_log->standstill;

    if (still->story != NULL)
        return still->story;
    struct story *s = still->story = story_begin(f, STORY_OUTAGE);
    s->object = OBJECT_CLUSTER;
    s->name = arena_copy_text(&s->arena, cluster_name(f->cluster));
    s->outage = arena_alloc(&s->arena, sizeof *s->outage);
    *s->outage = (struct outage){
        .from_ms = still->from_ms, .to_ms = still->to_ms, .is_vague = still->is_vague};
    return s;
}

struct story *outage_of_lease_expiry(const struct folding *f, struct silence silence)
{
    bool is_explained = follows_outage(f) && silence.from_ms < f->story_log->standstill.to_ms;

    return is_explained ? find_or_begin_outage(f) : NULL;
}

/* ------------------------------------------------------------------ nodes */

/* Note in `s` that the event's node has gone down or come up. */
static void add_outage_node(const struct folding *f, struct story *s, struct story_names *list)
{
    struct standstill *still = &f->story_log->standstill;
    const struct node *n = NULL;

    story_add_name(s, list, f->event->name);
    still->node_index = f->event->index;
    do
        n = cluster_next_node(f->cluster, n);
    while (n != NULL && (n->state == NODE_DOWN || n->incarnation >= still->index));
    s->outage->is_total |= n == NULL;
}

static struct casualty *find_casualty(const struct story *s, uint32_t node)
{
    for (unsigned i = 0; s->kind == STORY_OUTAGE && i < s->outage->casualty_count; i++)
        if (s->outage->casualties[i].node == node)
            return &s->outage->casualties[i];
    return NULL;
}

struct story *outage_of_node(const struct folding *f, uint32_t node)
{
    for (struct story *s = f->story_log->newest; s != NULL && s->kind != STORY_GAP; s = s->older) {
        const struct casualty *casualty = find_casualty(s, node);

        if (casualty != NULL)
            return casualty->back_index == 0 || casualty->back_index == f->event->index ? s : NULL;
    }
    return NULL;
}

/* Return whether any node has renewed its lease since the Raft log resumed. */
static bool any_node_has_renewed(const struct folding *f)
{
    const struct story_log *stories = f->story_log;

    for (const struct node *n = NULL; (n = cluster_next_node(f->cluster, n)) != NULL;)
        if (renewal_gaps_last_renewal_ms(&stories->silences, n->id) >= stories->standstill.to_ms)
            return true;
    return false;
}

struct story *outage_of_departure(const struct folding *f, bool has_story)
{
    const struct event *e = f->event;
    const struct standstill *still = &f->story_log->standstill;
    bool restarts = e->cause == CAUSE_NODE_RESTARTED;
    /* An event that has a story already cannot begin another. */
    bool may_begin = !has_story && follows_outage(f) && (restarts || !any_node_has_renewed(f));

    if (e->cause == CAUSE_NODE_STOPPED || (still->story == NULL && !may_begin) ||
        renewal_gaps_last_renewal_ms(&f->story_log->silences, e->node) >= still->to_ms)
        return NULL;
    struct story *s = find_or_begin_outage(f);
    struct outage *o = s->outage;

    add_outage_node(f, s, restarts ? &o->restarted : &o->lost);
    if (!has_story && o->casualty_count < NODES_MAX)
        o->casualties[o->casualty_count++] = (struct casualty){.node = e->node};
    return s;
}

struct story *outage_of_arrival(const struct folding *f)
{
    const struct event *e = f->event;
    const struct standstill *still = &f->story_log->standstill;
    struct story *earlier = outage_of_node(f, e->node);

    if (earlier != NULL)
        find_casualty(earlier, e->node)->back_index = e->index;
    if (still->story != NULL && still->node_index == e->index)
        return still->story; /* The node has restarted. */
    if (!follows_outage(f) || (earlier != NULL && earlier == still->story) ||
        renewal_gaps_last_renewal_ms(&f->story_log->silences, e->node) >= still->to_ms)
        return NULL;
    struct story *s = find_or_begin_outage(f);

    add_outage_node(f, s, &s->outage->returned);
    return s;
}
