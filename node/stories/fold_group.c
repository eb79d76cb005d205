/* Folds the events of groups, and the failures of their resources.
 *
 * An effect begins with an event whose cause is a reason of its own: a request, a node's loss, a
 * failure. All later events of the group belong to it, until the group is as it should be or
 * another such reason takes the group over. */
#include "base/error.h"
#include "base/scan.h"
#include "node/stories/fold.h"

enum {
    TOGETHER_MS = 5000, /* Like changes of several groups within this time share a story. */
    AGAIN_MS = 60000,   /* A resource that fails again within this time continues its story. */
    /* Failures of two groups are usually two matters. Only after so many stories of failures in a
     * row do further ones join the last, or a storm of them would push all else out. */
    FAILURES_APART = 3,
};

static struct effect *open_effect(const struct track *t)
{
    return t->last != NULL && t->last->open ? t->last : NULL;
}

/* --------------------------------------------------------------- failures */

static struct story *storm_of_failures(const struct folding *f)
{
    const struct story *s = f->chronicle->newest;
    uint64_t next_ms = f->event->stamp_ms;

    for (unsigned i = 0; i < FAILURES_APART; i++, s = s->older) {
        if (s == NULL || s->kind != STORY_FAILURE || s->last_ms + TOGETHER_MS < next_ms)
            return NULL;
        next_ms = s->stamp_ms;
    }
    return f->chronicle->newest;
}

static struct story *story_of_failure(const struct folding *f, const struct effect *last)
{
    const struct event *e = f->event;

    if (last != NULL && last->story->kind == STORY_FAILURE && last->failure->id == e->id &&
        last->story->last_ms + AGAIN_MS >= e->stamp_ms)
        return last->story;
    struct story *storm = storm_of_failures(f);
    return storm != NULL ? storm : story_begin(f, STORY_FAILURE);
}

/* The monitor has ended the resource because its lease ran out. */
static struct effect *begin_lapse(const struct folding *f, struct track *t, const char *name)
{
    const struct event *e = f->event;
    const struct silence silence = silences_recent(&f->chronicle->silences, f->cluster, e->node);
    struct story *s = story_to_continue(f, STORY_LAPSE, TOGETHER_MS);

    if (s == NULL)
        s = story_begin(f, STORY_LAPSE);
    s->object = OBJECT_NODE;
    s->name = story_node_name(f, s, s->node);
    story_add_name(s, cluster_node_name(f->cluster, e->node));
    if (silence.ms > s->silence.ms)
        s->silence = silence;
    struct effect *effect = effect_begin(f, s, t, name, e->node);
    if (effect->left_ms == 0 && effect->away_ms == 0)
        effect->left_ms = silence.from_ms;
    return effect;
}

static void fail(const struct folding *f, const struct group *g)
{
    const struct event *e = f->event;
    struct track *t = track_of(f->chronicle, g->id);
    struct effect *effect = open_effect(t);

    /* A group that runs while its operation waits in the queue fails for a reason of its own. */
    if (effect != NULL && (effect->state == GROUP_ONLINE || effect->state == GROUP_PARTIAL_ONLINE))
        effect = effect->index == e->index ? effect : NULL;
    if (e->code == ERROR_CLUSTER_NODE_DOWN &&
        (effect == NULL || effect->story->kind != STORY_LAPSE))
        effect = begin_lapse(f, t, g->name);
    else if (effect == NULL)
        effect = effect_begin(f, story_of_failure(f, t->last), t, g->name, e->node);
    if (effect->failures++ == 0) {
        struct event *first = arena_alloc(&effect->story->arena, sizeof *first);

        event_copy(e, &effect->story->arena, first);
        effect->failure = first;
    }
    effect->state = GROUP_FAILED;
    story_take(f, effect->story);
}

static bool is_verdict(enum cause cause)
{
    return cause == CAUSE_RESTART || cause == CAUSE_FAILOVER || cause == CAUSE_RETURNED ||
           cause == CAUSE_CANNOT_ONLINE_HERE || cause == CAUSE_CANNOT_ONLINE_ANYWHERE ||
           cause == CAUSE_WAITS_FOR_CAPACITY ||
           (cause >= CAUSE_RESTART_ACTION_NONE && cause <= CAUSE_WAS_STOPPING);
}

bool fold_resource(const struct folding *f)
{
    const struct event *e = f->event;

    if (e->object != OBJECT_RESOURCE || e->to != RESOURCE_FAILED ||
        (e->from == e->to && !is_verdict(e->cause)))
        return false;
    const struct resource *r = cluster_resource(f->cluster, e->id);
    if (r == NULL)
        return true; /* The event is from a snapshot, and the resource was deleted since. */
    if (e->from != e->to) {
        fail(f, r->group);
        return true;
    }
    struct effect *effect = open_effect(track_of(f->chronicle, r->group->id));
    if (effect != NULL) {
        effect->verdict = e->cause;
        story_take(f, effect->story);
    }
    return true;
}

/* ------------------------------------------------------------- beginnings */

/* Get the kind of story that the event begins by itself; STORY_NOTE: none. */
static enum story_kind kind_of(const struct event *e)
{
    bool is_queued = e->cause >= CAUSE_WAITS_FOR_LOCK && e->cause <= CAUSE_WAITS_FOR_TURN &&
                     e->operation == e->index;

    if (e->cause == CAUSE_REQUESTED_ONLINE || (is_queued && e->command == COMMAND_GROUP_ONLINE))
        return STORY_START;
    if (e->cause == CAUSE_REQUESTED_MOVE || (is_queued && e->command == COMMAND_GROUP_MOVE))
        return STORY_MOVE;
    switch (e->cause) {
    case CAUSE_REQUESTED_OFFLINE:
        return STORY_STOP;
    case CAUSE_REQUESTED_RESTART:
        return STORY_RESTART;
    case CAUSE_FAILBACK:
        return STORY_FAILBACK;
    case CAUSE_PREEMPTED:
        return STORY_PREEMPTION;
    case CAUSE_ENDED_ITSELF:
    case CAUSE_PROVIDER_ENDED:
        return STORY_END;
    default:
        return STORY_NOTE;
    }
}

static bool is_request(enum story_kind kind)
{
    return kind >= STORY_START && kind <= STORY_RESTART;
}

/* A request for one resource gets the resource's name, while the state still knows it. */
static struct story *begin_for_resource(const struct folding *f, enum story_kind kind)
{
    const struct group *g = cluster_group(f->cluster, f->event->id);
    bool runs = g != NULL && g->operation.id == f->event->index;
    const struct resource *r = runs ? cluster_resource(f->cluster, g->operation.resource) : NULL;
    struct story *s = story_begin(f, kind);

    if (r != NULL) {
        s->object = OBJECT_RESOURCE;
        s->name = text_keep(&s->arena, r->name);
    }
    return s;
}

static struct story *story_of_kind(const struct folding *f, enum story_kind kind,
                                   const struct track *t)
{
    enum command_kind command = f->event->command;
    struct story *s = story_to_continue(f, kind, TOGETHER_MS);

    if (is_request(kind) &&
        (command == COMMAND_RESOURCE_ONLINE || command == COMMAND_RESOURCE_OFFLINE ||
         command == COMMAND_RESOURCE_RESTART))
        return begin_for_resource(f, kind);
    /* The last effect of a group that is in the story is not older than the story. */
    if (s == NULL || s->object != OBJECT_GROUP || (t->last != NULL && t->last->index >= s->index))
        return story_begin(f, kind);
    return s;
}

/* Return whether the event, whose cause is about a node, tells how the group goes on after it has
 * left that node. The new owner is not what the cause is about. */
static bool follows_new_owner(const struct event *e, const struct track *t)
{
    if (t->last == NULL || t->last->story->kind > STORY_RECOVERY)
        return false;
    return t->moved_index == e->index || (t->last->open && t->last->story->kind == STORY_PAUSE &&
                                          e->cause == CAUSE_DRAIN && e->operation != e->index);
}

/* Get the story that the event belongs to; NULL: none. `former` was the group's owner before. */
static struct story *story_of_event(const struct folding *f, const struct track *t, uint32_t former)
{
    const struct event *e = f->event;
    const struct effect *last = t->last;
    struct story *present = open_effect(t) != NULL ? last->story : NULL;
    enum story_kind kind = kind_of(e);

    if (cause_is_of_node(e->cause))
        return follows_new_owner(e, t) ? last->story : story_of_node(f, former, e->cause);
    if (kind != STORY_NOTE) {
        /* The id of an operation is the index of its request. */
        bool goes_on = last != NULL && last->story->kind == kind &&
                       (last->index == e->index ||
                        (last->open && (!is_request(kind) || e->operation <= last->index)));

        return goes_on ? last->story : story_of_kind(f, kind, t);
    }
    if (present != NULL)
        return present;
    if (e->node == former && (e->to != GROUP_PENDING || e->from == e->to))
        return NULL;
    struct story *s = story_of_command(f);
    return s != NULL ? s : story_of_kind(f, STORY_AUTO_START, t);
}

/* ----------------------------------------------------------------- course */

static bool state_runs(uint32_t state)
{
    return state == GROUP_ONLINE || state == GROUP_PARTIAL_ONLINE;
}

/* A group that is told to stop is not missed, and the start of one resource interrupts nothing. */
static bool counts_as_away(const struct story *s)
{
    return s->kind != STORY_STOP && s->kind != STORY_END &&
           !(s->kind == STORY_START && s->object == OBJECT_RESOURCE);
}

static void advance(const struct folding *f, struct effect *effect, bool is_new)
{
    const struct event *e = f->event;
    struct story *s = effect->story;
    bool ran = state_runs(e->from);

    if (is_new && s->kind == STORY_DEPARTURE && s->cause != CAUSE_NONE &&
        (ran || e->from == GROUP_PENDING) && effect->left_ms == 0) {
        effect->with_node = true;
        effect->left_ms = s->silence.from_ms != 0 ? s->silence.from_ms : e->stamp_ms;
    }
    /* Starting the rest of a group that runs in part interrupts nothing either. */
    bool completes = s->kind == STORY_START && e->from == GROUP_PARTIAL_ONLINE;
    if (ran && !state_runs(e->to) && effect->left_ms == 0 && counts_as_away(s) && !completes)
        effect->left_ms = e->stamp_ms;
    if (e->cause == CAUSE_CANCELLED || e->cause == CAUSE_RETURNED ||
        e->cause == CAUSE_STAYED_ONLINE)
        effect->setback = e->cause;
    effect->state = (enum group_state)e->to;
    effect->to = story_node_name(f, s, e->node);
}

/* Return whether the event leaves the group as it should be. */
static bool settles(const struct folding *f, const struct effect *effect)
{
    const struct event *e = f->event;

    if (e->cause == CAUSE_DELETED && e->command == COMMAND_GROUP_DELETE)
        return true;
    /* An event with a code gives an operation up, and the group may have run all along. */
    if (state_runs(e->to))
        return e->from != e->to || (e->code != 0 && effect->left_ms == 0);
    if (e->to != GROUP_OFFLINE)
        return false;
    const struct group *g = cluster_group(f->cluster, e->id);
    return g == NULL || effect->story->kind == STORY_STOP || effect->story->kind == STORY_END ||
           g->resource_count == 0 || (!g->persistent_online && g->operation.kind == OPERATION_NONE);
}

static uint32_t former_owner(const struct folding *f, const struct track *t)
{
    const char *text = f->event->text;

    if (t->owner != 0)
        return t->owner;
    if (cause_is_of_node(f->event->cause) && f->event->about != 0)
        return f->event->about;
    const struct node *n = text != NULL && scan_text(&text, "owner was ")
                               ? cluster_node_by_name(f->cluster, text)
                               : NULL;
    return n != NULL ? n->id : f->event->node;
}

void fold_group(const struct folding *f)
{
    const struct event *e = f->event;
    struct track *t = track_of(f->chronicle, e->id);
    uint32_t former = former_owner(f, t);
    struct story *s = story_of_event(f, t, former);

    if (e->node != former)
        t->moved_index = e->index;
    t->owner = e->node;
    if (s != NULL) {
        bool is_new = t->last == NULL || t->last->story != s;
        struct effect *effect = effect_begin(f, s, t, e->name, former);

        advance(f, effect, is_new);
        if (settles(f, effect)) {
            if (state_runs(e->to))
                effects_tell_return(f->chronicle, t, e->stamp_ms);
            effects_settle(t, e->stamp_ms);
        }
        story_take(f, s);
    }
    if (e->cause == CAUSE_DELETED && e->command == COMMAND_GROUP_DELETE)
        track_delete(f->chronicle, t);
}
