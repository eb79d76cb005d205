/* Folds all that a time without a majority has caused into one story.
 *
 * While there is a majority, pulses keep the log going, or say for how long it has rested. So any
 * other standstill that is longer than a lease may have expired all leases. A clock that jumps
 * leaves the same hole in the stamps: therefore the story begins only with an event that bears the
 * outage out. That is a lease that ran out, or a node that comes up, unless the other nodes' own
 * clocks show the jump. The loss of a node does not, since the next leader's clock may be ahead,
 * unless no node has renewed.
 *
 * A jump shows only with the second renewal after it. A story that began sooner is taken back. */
#include "node/stories/fold.h"

/* Nodes come up, and monitors report the end of their leases, within this time after an outage. */
enum { AFTERMATH_MS = 30000 };

void outage_begin_command(struct story_log *ch, const struct cluster *c)
{
    struct standstill *still = &ch->standstill;
    uint64_t from_ms = ch->silences.command_ms, now_ms = cluster_now_ms(c);

    if (from_ms == 0 || !silence_outlasts_leases(c, from_ms, now_ms))
        return;
    /* A majority that was gone again before it had done anything has not ended the standstill. */
    if (still->story == NULL && still->to_ms != 0 && still->to_ms <= from_ms &&
        !silence_outlasts_leases(c, still->to_ms, from_ms)) {
        from_ms = still->from_ms;
    } else {
        still->is_vague = ch->silences.rests;
        renewal_gaps_mark(&ch->silences);
    }
    *still = (struct standstill){from_ms, now_ms, still->is_vague, .index = cluster_index(c)};
}

/* Return whether the standstill is no outage, as far as the nodes' own clocks show by now. */
static bool is_jump(const struct story_log *ch, const struct cluster *c)
{
    const struct standstill *still = &ch->standstill;
    uint64_t jump_ms = renewal_gaps_jump_ms(&ch->silences);

    return jump_ms != 0 && !silence_outlasts_leases(c, still->from_ms + jump_ms, still->to_ms);
}

/* Take `jump_ms` out of the times of `s`, which all count from the beginning of its outage. */
static void take_back(struct story *s, uint64_t jump_ms)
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

void outage_note_rest(struct story_log *ch, const struct cluster *c, uint64_t from_ms, uint64_t ms)
{
    struct standstill *still = &ch->standstill;

    if (from_ms == ch->silences.command_ms) {
        renewal_gaps_pass_rest(&ch->silences, c, ms);
        return;
    }
    /* The leader that woke the log had just started. A node that has seen the rest tells of it. */
    if (!still->is_vague || still->from_ms != from_ms)
        return;
    if (ms > still->to_ms - from_ms)
        ms = still->to_ms - from_ms;
    renewal_gaps_take_out(&ch->silences, from_ms, ms);
    still->from_ms += ms;
    still->is_vague = false;
    if (still->story != NULL) {
        take_back(still->story, ms);
        still->story->outage->is_vague = false;
    } else if (!silence_outlasts_leases(c, still->from_ms, still->to_ms)) {
        *still = (struct standstill){0};
    }
}

/* The verdict is final, so it waits for a lease: by then no renewal is one that was held up. */
void outage_end_command(struct story_log *ch, const struct cluster *c)
{
    struct standstill *still = &ch->standstill;
    uint64_t now_ms = cluster_now_ms(c), length_ms = still->to_ms - still->from_ms;

    if (now_ms > still->to_ms + AFTERMATH_MS || !silence_outlasts_leases(c, still->to_ms, now_ms) ||
        !is_jump(ch, c))
        return;
    uint64_t jump_ms = renewal_gaps_jump_ms(&ch->silences);
    if (jump_ms > length_ms)
        jump_ms = length_ms;
    if (still->story != NULL) {
        take_back(still->story, jump_ms);
        still->story->outage->jump_ms = jump_ms;
    }
    renewal_gaps_take_out(&ch->silences, still->from_ms, jump_ms);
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
           (f->story_log->standstill.story != NULL || !is_jump(f->story_log, f->cluster));
}

static struct story *outage_story(const struct folding *f)
{
    struct standstill *still = &f->story_log->standstill;

    if (still->story != NULL)
        return still->story;
    struct story *s = still->story = story_begin(f, STORY_OUTAGE);
    s->object = OBJECT_CLUSTER;
    s->name = text_keep(&s->arena, cluster_name(f->cluster));
    s->outage = arena_alloc(&s->arena, sizeof *s->outage);
    *s->outage = (struct outage){
        .from_ms = still->from_ms, .to_ms = still->to_ms, .is_vague = still->is_vague};
    return s;
}

struct story *outage_of_lapse(const struct folding *f, struct silence silence)
{
    bool is_explained = follows_outage(f) && silence.from_ms < f->story_log->standstill.to_ms;

    return is_explained ? outage_story(f) : NULL;
}

/* ------------------------------------------------------------------ nodes */

/* Note in `s` that the event's node has gone or come. */
static void note_node(const struct folding *f, struct story *s, struct story_names *list)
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

static struct casualty *casualty_of(const struct story *s, uint32_t node)
{
    for (unsigned i = 0; s->kind == STORY_OUTAGE && i < s->outage->casualty_count; i++)
        if (s->outage->casualties[i].node == node)
            return &s->outage->casualties[i];
    return NULL;
}

struct story *outage_of_node(const struct folding *f, uint32_t node)
{
    for (struct story *s = f->story_log->newest; s != NULL && s->kind != STORY_GAP; s = s->older) {
        const struct casualty *casualty = casualty_of(s, node);

        if (casualty != NULL)
            return casualty->back_index == 0 || casualty->back_index == f->event->index ? s : NULL;
    }
    return NULL;
}

/* Return whether any node has renewed its lease since the log went on. */
static bool is_any_heard(const struct folding *f)
{
    const struct story_log *ch = f->story_log;

    for (const struct node *n = NULL; (n = cluster_next_node(f->cluster, n)) != NULL;)
        if (renewal_gaps_heard_ms(&ch->silences, n->id) >= ch->standstill.to_ms)
            return true;
    return false;
}

struct story *outage_of_departure(const struct folding *f, bool has_story)
{
    const struct event *e = f->event;
    const struct standstill *still = &f->story_log->standstill;
    bool restarts = e->cause == CAUSE_NODE_RESTARTED;
    /* An event that has a story already cannot begin another. */
    bool may_begin = !has_story && follows_outage(f) && (restarts || !is_any_heard(f));

    if (e->cause == CAUSE_NODE_STOPPED || (still->story == NULL && !may_begin) ||
        renewal_gaps_heard_ms(&f->story_log->silences, e->node) >= still->to_ms)
        return NULL;
    struct story *s = outage_story(f);
    struct outage *o = s->outage;

    note_node(f, s, restarts ? &o->restarted : &o->lost);
    if (!has_story && o->casualty_count < NODES_MAX)
        o->casualties[o->casualty_count++] = (struct casualty){.node = e->node};
    return s;
}

struct story *outage_of_arrival(const struct folding *f)
{
    const struct event *e = f->event;
    const struct standstill *still = &f->story_log->standstill;
    struct story *took = outage_of_node(f, e->node);

    if (took != NULL)
        casualty_of(took, e->node)->back_index = e->index;
    if (still->story != NULL && still->node_index == e->index)
        return still->story; /* The node has restarted. */
    if (!follows_outage(f) || (took != NULL && took == still->story) ||
        renewal_gaps_heard_ms(&f->story_log->silences, e->node) >= still->to_ms)
        return NULL;
    struct story *s = outage_story(f);

    note_node(f, s, &s->outage->returned);
    return s;
}
