/* Assigns the events of groups to event summaries.
 *
 * A group enters a summary with an event that has a root cause: a request, a node's loss, a
 * failure. Its later events belong there, too, until the group reaches its desired state or another
 * root cause takes the group over. */
#include "groupmgr/state/resources/set_state.h"
#include "groupmgr/state/resources/sets.h"
#include "node/replica/history/event_reason.h"
#include "node/replica/history/fold.h"

/* Get the kind of event summary for which this event is the root cause; STORY_NOTE: none. */
static enum story_kind get_summary_kind_for_event(const struct event *e)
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
    case CAUSE_CONDITION_UNMET: /* With a text, the event only announces a delayed move. */
        return e->text == NULL && e->to == GROUP_PENDING ? STORY_CONDITION : STORY_NOTE;
    case CAUSE_DEAD_PORT:
    case CAUSE_CHECK_FAILED:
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

static bool summary_kind_is_user_request(enum story_kind kind)
{
    return kind >= STORY_START && kind <= STORY_RESTART;
}

/* Name the summary of a request for one resource after that resource, if the state still has it. */
static struct story *begin_resource_request_summary(const struct folding *f, enum story_kind kind)
{
    const struct group *g = cluster_group(f->cluster, f->event->id);
    bool runs = g != NULL && g->operation.id == f->event->index;
    const struct resource *r = runs ? cluster_resource(f->cluster, g->operation.resource) : NULL;
    struct story *s = begin_event_summary(f, kind);

    if (r != NULL) {
        s->object = OBJECT_RESOURCE;
        s->name = arena_strdup(&s->arena, r->name);
    }
    return s;
}

static struct story *join_or_begin_event_summary(const struct folding *f, enum story_kind kind,
                                                 const struct track *t)
{
    enum command_kind command = f->event->command;
    struct story *s = find_summary_to_continue(f, kind, GROUPS_TOGETHER_MS);

    if (summary_kind_is_user_request(kind) &&
        (command == COMMAND_RESOURCE_ONLINE || command == COMMAND_RESOURCE_OFFLINE ||
         command == COMMAND_RESOURCE_RESTART))
        return begin_resource_request_summary(f, kind);
    /* Begin a new summary if none fits, or if the group is already in `s` or in a later one. */
    if (s == NULL || s->object != OBJECT_GROUP || (t->last != NULL && t->last->index >= s->index))
        return begin_event_summary(f, kind);
    move_summary_to_top(f, s);
    return s;
}

/* Return whether the event continues a group's move off a lost or drained node. The event's cause
 * is then about the former owner, and not about the new one. */
static bool event_continues_move_off_node(const struct event *e, const struct track *t)
{
    if (t->last == NULL || t->last->story->kind > STORY_RECOVERY)
        return false;
    return t->moved_index == e->index || (t->last->open && t->last->story->kind == STORY_PAUSE &&
                                          e->cause == CAUSE_DRAIN && e->operation != e->index);
}

static struct story *choose_summary_for_group_event(const struct folding *f, const struct track *t,
                                                    uint32_t former)
{
    const struct event *e = f->event;
    const struct effect *last = t->last;
    struct story *present = get_unfinished_group_entry(t) != NULL ? last->story : NULL;
    enum story_kind kind = get_summary_kind_for_event(e);

    if (e->cause == CAUSE_COPY_DRAINED) {
        const struct node *n = cluster_node(f->cluster, e->node);

        return find_or_begin_node_summary(
            f, e->node, n != NULL && n->leaving ? CAUSE_NODE_LEAVING : CAUSE_DRAIN);
    }
    /* A stopped group that waits for a lost node stays in its current summary: the lost node may
     * not be its owner, so the owner's summary would be wrong. */
    if (e->cause == CAUSE_ENDING && e->from == GROUP_OFFLINE && e->to == GROUP_PENDING &&
        e->command != COMMAND_NODE_DOWN)
        return present;
    if (cause_is_node_event(e->cause))
        return event_continues_move_off_node(e, t)
                   ? last->story
                   : find_or_begin_node_summary(f, former, e->cause);
    /* If a group set's stop is undone, a member's restart belongs to the summary of that stop. */
    if (e->id >= COPY_ID_MIN && last != NULL && last->story->kind == STORY_STOP &&
        e->operation == last->index)
        return last->story;
    if (kind != STORY_NOTE) {
        /* Continue the group's last summary unless a newer request has caused the event. Operation
         * ids are log indexes, so the two can be compared. */
        bool continues =
            last != NULL && last->story->kind == kind &&
            (last->index == e->index ||
             (last->open && (!summary_kind_is_user_request(kind) || e->operation <= last->index)));

        return continues ? last->story : join_or_begin_event_summary(f, kind, t);
    }
    if (present != NULL)
        return present;
    if (e->node == former && (e->to != GROUP_PENDING || e->from == e->to))
        return NULL;
    struct story *s = find_node_summary_of_command(f);
    return s != NULL ? s : join_or_begin_event_summary(f, STORY_AUTO_START, t);
}

static bool group_state_is_running(uint32_t state)
{
    return state == GROUP_ONLINE || state == GROUP_PARTIAL_ONLINE;
}

/* Return whether the summary `s` counts downtime. Stops, and starts of one resource, do not. */
static bool summary_counts_downtime(const struct story *s)
{
    return s->kind != STORY_STOP && s->kind != STORY_END &&
           !(s->kind == STORY_START && s->object == OBJECT_RESOURCE);
}

static void update_affected_group_entry(const struct folding *f, struct effect *effect, bool is_new)
{
    const struct event *e = f->event;
    struct story *s = effect->story;
    bool ran = group_state_is_running(e->from);

    if (is_new && s->kind == STORY_DEPARTURE && s->cause != CAUSE_NONE &&
        (ran || e->from == GROUP_PENDING) && effect->left_ms == 0) {
        effect->with_node = true;
        effect->left_ms = s->silence.from_ms != 0 ? s->silence.from_ms : e->stamp_ms;
    }
    if (is_new && s->kind == STORY_OUTAGE && (ran || e->from == GROUP_PENDING))
        effect->left_ms = s->outage->from_ms;
    /* Starting the rest of a group that is partly online is no downtime. */
    bool completes = s->kind == STORY_START && e->from == GROUP_PARTIAL_ONLINE;
    if (ran && !group_state_is_running(e->to) && effect->left_ms == 0 &&
        summary_counts_downtime(s) && !completes)
        effect->left_ms = e->stamp_ms;
    if (e->cause == CAUSE_CANCELLED || e->cause == CAUSE_RETURNED ||
        e->cause == CAUSE_STAYED_ONLINE || e->cause == CAUSE_NO_TARGET_FITS)
        effect->setback = e->cause;
    if (e->cause == CAUSE_NO_TARGET_FITS) /* The group was Pending, but has kept running. */
        effect->left_ms = 0;
    effect->ran_whole |= e->from == GROUP_ONLINE;
    effect->state = (enum group_state)e->to;
    set_owner_of_affected_group(effect, get_node_name_for_summary(f, s, e->node));
}

static bool group_reaches_desired_state(const struct folding *f, const struct effect *effect)
{
    const struct event *e = f->event;

    if (e->cause == CAUSE_DELETED && e->command == COMMAND_GROUP_DELETE)
        return true;
    /* A running group is done if it has just changed state, or if its operation was abandoned (the
     * event has an error code) while it was not down. */
    if (group_state_is_running(e->to))
        return e->from != e->to || (e->code != 0 && effect->left_ms == 0);
    if (e->to != GROUP_OFFLINE)
        return false;
    if (e->cause == CAUSE_CANCELLED && e->command == COMMAND_GROUP_CANCEL &&
        effect->story->kind == STORY_DEPENDENCY)
        return true; /* The dependent group's restart was canceled, so it stays Offline. */
    const struct group *g = cluster_group(f->cluster, e->id);
    return g == NULL || effect->story->kind == STORY_STOP || effect->story->kind == STORY_END ||
           g->resource_count == 0 || member_is_queued_but_not_expected(g) ||
           (!group_should_run(g) && g->operation.kind == OPERATION_NONE);
}

static uint32_t find_former_owner_node(const struct folding *f, const struct track *t)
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

static void finish_summaries_of_offline_group(struct story_log *stories, const struct cluster *c,
                                              const struct group *g)
{
    if (g->state != GROUP_OFFLINE || g->persistent_online || g->operation.kind != OPERATION_NONE)
        return;
    struct track *t = get_group_tracking_entry(stories, g->id);
    if (get_unfinished_group_entry(t) != NULL)
        finish_group_in_all_summaries(t, GROUP_OFFLINE, cluster_now_ms(c));
}

void finish_summaries_on_offline_call(struct story_log *stories, const struct cluster *c,
                                      const char *name)
{
    const struct group *g = name != NULL ? cluster_group_by_name(c, name) : NULL;

    if (g != NULL && !group_is_set(g))
        finish_summaries_of_offline_group(stories, c, g);
    for (unsigned i = 0; g != NULL && i < g->member_count; i++)
        finish_summaries_of_offline_group(stories, c, g->members[i]);
}

void summarize_group_event(const struct folding *f)
{
    const struct event *e = f->event;
    struct track *t = get_group_tracking_entry(f->story_log, e->id);
    uint32_t former = find_former_owner_node(f, t);
    struct story *s = choose_summary_for_group_event(f, t, former);

    if (e->node != former)
        t->moved_index = e->index;
    t->owner = e->node;
    if (e->from == e->to) {
        t->noted_index = e->index;
        t->noted = e->cause;
    }
    if (s != NULL) {
        bool is_new = t->last == NULL || t->last->story != s;
        struct effect *effect = add_or_reopen_affected_group(f, s, t, e->name, former);

        update_affected_group_entry(f, effect, is_new);
        if (group_reaches_desired_state(f, effect)) {
            if (group_state_is_running(e->to))
                report_group_downtime(f->story_log, t, e->stamp_ms);
            else if (e->id >= COPY_ID_MIN)
                /* A spare clone instance that stays Offline had no downtime. */
                effect->left_ms = 0;
            finish_group_in_all_summaries(t, effect->state, e->stamp_ms);
        }
        add_event_to_summary(f, s);
    }
    if (e->cause == CAUSE_DELETED &&
        (e->command == COMMAND_GROUP_DELETE ||
         (e->id >= COPY_ID_MIN && cluster_group(f->cluster, e->id) == NULL)))
        delete_group_tracking_entry(f->story_log, t);
}
