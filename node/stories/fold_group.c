/* Folds the events of groups.
 *
 * An effect begins with an event whose cause is a reason of its own: a request, a node's loss, a
 * failure. All later events of the group belong to it, until the group reaches its desired state or
 * another such reason takes the group over. */
#include "groupmgr/set_state.h"
#include "groupmgr/sets.h"
#include "node/stories/event_reason.h"
#include "node/stories/fold.h"

/* ------------------------------------------------------------- beginnings */

/* Get the kind of story that the event begins on its own; STORY_NOTE: none. */
static enum story_kind story_kind_of_event(const struct event *e)
{
    bool is_queued = ((e->cause >= CAUSE_WAITS_FOR_LOCK && e->cause <= CAUSE_WAITS_FOR_TURN) ||
                      e->cause == CAUSE_WAITS_FOR_PROVIDER || e->cause == CAUSE_WAITS_FOR_SCORE) &&
                     e->operation == e->index;

    if (e->cause == CAUSE_REQUESTED_ONLINE || (is_queued && e->command == COMMAND_GROUP_ONLINE))
        return STORY_START;
    if (e->cause == CAUSE_REQUESTED_MOVE || (is_queued && e->command == COMMAND_GROUP_MOVE))
        return STORY_MOVE;
    if (e->cause == CAUSE_ENOUGH_COPIES && e->command == COMMAND_GROUP_SET)
        return STORY_STOP;
    switch (e->cause) {
    case CAUSE_REQUESTED_OFFLINE:
        return STORY_STOP;
    case CAUSE_REQUESTED_RESTART:
        return STORY_RESTART;
    case CAUSE_FAILBACK:
        return STORY_FAILBACK;
    case CAUSE_PROVIDER_STOPS:
    case CAUSE_PROVIDER_LOST:
        return STORY_DEPENDENCY;
    case CAUSE_CONDITION_UNMET: /* The event that begins ConditionDelay has the condition. */
        return e->text == NULL && e->to == GROUP_PENDING ? STORY_CONDITION : STORY_NOTE;
    case CAUSE_DEAD_PORT:
        return STORY_CONDITION;
    case CAUSE_SCORE_LOST:
        return STORY_SCORE;
    case CAUSE_GIVES_WAY:
        return STORY_GIVE_WAY;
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
static struct story *begin_resource_story(const struct folding *f, enum story_kind kind)
{
    const struct group *g = cluster_group(f->cluster, f->event->id);
    bool runs = g != NULL && g->operation.id == f->event->index;
    const struct resource *r = runs ? cluster_resource(f->cluster, g->operation.resource) : NULL;
    struct story *s = story_begin(f, kind);

    if (r != NULL) {
        s->object = OBJECT_RESOURCE;
        s->name = arena_copy_text(&s->arena, r->name);
    }
    return s;
}

static struct story *join_or_begin_story(const struct folding *f, enum story_kind kind,
                                         const struct track *t)
{
    enum command_kind command = f->event->command;
    struct story *s = story_to_continue(f, kind, GROUPS_TOGETHER_MS);

    if (is_request(kind) &&
        (command == COMMAND_RESOURCE_ONLINE || command == COMMAND_RESOURCE_OFFLINE ||
         command == COMMAND_RESOURCE_RESTART))
        return begin_resource_story(f, kind);
    /* The last effect of a group that is in the story is not older than the story. */
    if (s == NULL || s->object != OBJECT_GROUP || (t->last != NULL && t->last->index >= s->index))
        return story_begin(f, kind);
    story_move_to_top(f, s);
    return s;
}

/* Return whether the event, whose cause is about a node, shows how the group continues after it has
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
    struct story *present = track_open_effect(t) != NULL ? last->story : NULL;
    enum story_kind kind = story_kind_of_event(e);

    if (e->cause == CAUSE_COPY_DRAINED) {
        const struct node *n = cluster_node(f->cluster, e->node);

        return story_of_node(f, e->node,
                             n != NULL && n->leaving ? CAUSE_NODE_LEAVING : CAUSE_DRAIN);
    }
    /* The group has stopped, and waits for a lost node that need not be its owner. */
    if (e->cause == CAUSE_ENDING && e->from == GROUP_OFFLINE && e->to == GROUP_PENDING &&
        e->command != COMMAND_NODE_DOWN)
        return present;
    if (cause_is_node_event(e->cause))
        return follows_new_owner(e, t) ? last->story : story_of_node(f, former, e->cause);
    /* A member that has stopped starts again if the call for its set is undone. */
    if (e->id >= COPY_ID_MIN && last != NULL && last->story->kind == STORY_STOP &&
        e->operation == last->index)
        return last->story;
    if (kind != STORY_NOTE) {
        /* The id of an operation is the index of its request. */
        bool continues = last != NULL && last->story->kind == kind &&
                         (last->index == e->index ||
                          (last->open && (!is_request(kind) || e->operation <= last->index)));

        return continues ? last->story : join_or_begin_story(f, kind, t);
    }
    if (present != NULL)
        return present;
    if (e->node == former && (e->to != GROUP_PENDING || e->from == e->to))
        return NULL;
    struct story *s = story_of_command(f);
    return s != NULL ? s : join_or_begin_story(f, STORY_AUTO_START, t);
}

/* --------------------------------------------------------------- progress */

static bool is_running_state(uint32_t state)
{
    return state == GROUP_ONLINE || state == GROUP_PARTIAL_ONLINE;
}

/* Return whether `s` counts downtime. A requested stop, or the start of one resource, does not. */
static bool counts_as_away(const struct story *s)
{
    return s->kind != STORY_STOP && s->kind != STORY_END &&
           !(s->kind == STORY_START && s->object == OBJECT_RESOURCE);
}

static void update_effect(const struct folding *f, struct effect *effect, bool is_new)
{
    const struct event *e = f->event;
    struct story *s = effect->story;
    bool ran = is_running_state(e->from);

    if (is_new && s->kind == STORY_DEPARTURE && s->cause != CAUSE_NONE &&
        (ran || e->from == GROUP_PENDING) && effect->left_ms == 0) {
        effect->with_node = true;
        effect->left_ms = s->silence.from_ms != 0 ? s->silence.from_ms : e->stamp_ms;
    }
    if (is_new && s->kind == STORY_OUTAGE && (ran || e->from == GROUP_PENDING))
        effect->left_ms = s->outage->from_ms;
    /* Starting the rest of a group that is partly online interrupts nothing either. */
    bool completes = s->kind == STORY_START && e->from == GROUP_PARTIAL_ONLINE;
    if (ran && !is_running_state(e->to) && effect->left_ms == 0 && counts_as_away(s) && !completes)
        effect->left_ms = e->stamp_ms;
    if (e->cause == CAUSE_CANCELLED || e->cause == CAUSE_RETURNED ||
        e->cause == CAUSE_STAYED_ONLINE)
        effect->setback = e->cause;
    effect->ran_whole |= e->from == GROUP_ONLINE;
    effect->state = (enum group_state)e->to;
    effect_set_owner(effect, story_node_name(f, s, e->node));
}

/* Return whether the event leaves the group in its desired state. */
static bool reaches_desired_state(const struct folding *f, const struct effect *effect)
{
    const struct event *e = f->event;

    if (e->cause == CAUSE_DELETED && e->command == COMMAND_GROUP_DELETE)
        return true;
    /* An event with a code gives an operation up, and the group may have run all along. */
    if (is_running_state(e->to))
        return e->from != e->to || (e->code != 0 && effect->left_ms == 0);
    if (e->to != GROUP_OFFLINE)
        return false;
    if (e->cause == CAUSE_CANCELLED && e->command == COMMAND_GROUP_CANCEL &&
        effect->story->kind == STORY_DEPENDENCY)
        return true; /* The group no longer comes back with its provider. */
    const struct group *g = cluster_group(f->cluster, e->id);
    return g == NULL || effect->story->kind == STORY_STOP || effect->story->kind == STORY_END ||
           g->resource_count == 0 || member_waits_as_standby(g) ||
           (!group_should_run(g) && g->operation.kind == OPERATION_NONE);
}

static uint32_t former_owner(const struct folding *f, const struct track *t)
{
    if (t->owner != 0)
        return t->owner;
    if (cause_is_node_event(f->event->cause) && f->event->about != 0)
        return f->event->about;
    const struct reason r = event_reason(f->event);
    const struct node *n =
        reason_is(&r, "owner-changed") ? cluster_node_by_name(f->cluster, r.subject) : NULL;
    return n != NULL ? n->id : f->event->node;
}

static void close_if_desired_offline(struct story_log *stories, const struct cluster *c,
                                     const struct group *g)
{
    if (g->state != GROUP_OFFLINE || g->persistent_online || g->operation.kind != OPERATION_NONE)
        return;
    struct track *t = track_get(stories, g->id);
    if (track_open_effect(t) != NULL)
        effects_close(t, GROUP_OFFLINE, cluster_now_ms(c));
}

void fold_offline_call(struct story_log *stories, const struct cluster *c, const char *name)
{
    const struct group *g = name != NULL ? cluster_group_by_name(c, name) : NULL;

    if (g != NULL && !group_is_set(g))
        close_if_desired_offline(stories, c, g);
    for (unsigned i = 0; g != NULL && i < g->member_count; i++)
        close_if_desired_offline(stories, c, g->members[i]);
}

void fold_group(const struct folding *f)
{
    const struct event *e = f->event;
    struct track *t = track_get(f->story_log, e->id);
    uint32_t former = former_owner(f, t);
    struct story *s = story_of_event(f, t, former);

    if (e->node != former)
        t->moved_index = e->index;
    t->owner = e->node;
    if (e->from == e->to) {
        t->noted_index = e->index;
        t->noted = e->cause;
    }
    if (s != NULL) {
        bool is_new = t->last == NULL || t->last->story != s;
        struct effect *effect = effect_begin(f, s, t, e->name, former);

        update_effect(f, effect, is_new);
        if (reaches_desired_state(f, effect)) {
            if (is_running_state(e->to))
                effects_notify_return(f->story_log, t, e->stamp_ms);
            else if (e->id >= COPY_ID_MIN)
                effect->left_ms = 0; /* A member that stays Offline as a spare was not away. */
            effects_close(t, effect->state, e->stamp_ms);
        }
        story_add_event(f, s);
    }
    if (e->cause == CAUSE_DELETED &&
        (e->command == COMMAND_GROUP_DELETE ||
         (e->id >= COPY_ID_MIN && cluster_group(f->cluster, e->id) == NULL)))
        track_delete(f->story_log, t);
}
