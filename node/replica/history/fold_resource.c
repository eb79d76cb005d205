/* Adds the events of resources to event summaries: failures, and stops that took too long. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/replica/history/event_reason.h"
#include "node/replica/history/fold.h"

enum {
    /* A resource that fails again within this time continues its event summary. A failure so soon
     * after a start or move is mentioned in that summary, too. */
    AGAIN_MS = 60000,
    /* Failures of two groups are usually two problems. After this many failure summaries in a row,
     * further failures join the last summary, or they would push out all others. */
    FAILURES_APART = 3,
};

static struct story *find_summary_of_failure_burst(const struct folding *f)
{
    const struct story *s = f->story_log->newest;
    uint64_t next_ms = f->event->stamp_ms;

    for (unsigned i = 0; i < FAILURES_APART; i++, s = s->older) {
        if (s == NULL || s->kind != STORY_FAILURE || s->last_ms + GROUPS_TOGETHER_MS < next_ms)
            return NULL;
        next_ms = s->stamp_ms;
    }
    return f->story_log->newest;
}

static struct story *choose_summary_for_failure(const struct folding *f, const struct effect *last)
{
    const struct event *e = f->event;

    if (last != NULL && last->story->kind == STORY_FAILURE && last->failure->id == e->id &&
        last->story->last_ms + AGAIN_MS >= e->stamp_ms)
        return last->story;
    struct story *storm = find_summary_of_failure_burst(f);
    return storm != NULL ? storm : begin_event_summary(f, STORY_FAILURE);
}

static struct story *join_or_begin_lease_expiry_summary(const struct folding *f,
                                                        struct silence silence)
{
    struct story *s = find_summary_to_continue(f, STORY_LEASE_EXPIRY, GROUPS_TOGETHER_MS);

    if (s == NULL)
        s = begin_event_summary(f, STORY_LEASE_EXPIRY);
    s->object = OBJECT_NODE;
    s->name = get_node_name_for_summary(f, s, s->node);
    add_name_to_summary_list(s, &s->names, cluster_node_name(f->cluster, f->event->node));
    if (silence.ms > s->silence.ms)
        s->silence = silence;
    return s;
}

/* Record that the monitor process stopped a resource as its lease expired. `open` may be NULL. */
static struct effect *summarize_lease_expiry_event(const struct folding *f, const struct group *g,
                                                   struct effect *open)
{
    uint32_t node = f->event->node;
    const struct silence silence =
        get_recent_long_renewal_gap(&f->story_log->silences, f->cluster, node);
    struct story *s = find_outage_for_lease_expiry(f, silence);

    if (s == NULL && open != NULL && open->story->kind == STORY_LEASE_EXPIRY)
        return open;
    if (s == NULL)
        s = join_or_begin_lease_expiry_summary(f, silence);
    struct effect *effect = add_or_reopen_affected_group(
        f, s, get_group_tracking_entry(f->story_log, g->id), g->name, node);
    if (effect->left_ms == 0 && effect->away_ms == 0)
        effect->left_ms = s->kind == STORY_OUTAGE ? s->outage->from_ms : silence.from_ms;
    return effect;
}

static void flag_failure_soon_after_start(const struct event *e, const struct track *t)
{
    struct effect *last = t->last;

    if (last != NULL && !last->open && last->story->kind != STORY_FAILURE &&
        last->story->kind != STORY_STOP && last->story->kind != STORY_END &&
        e->cause != CAUSE_REQUESTED_FAIL && t->settled_ms + AGAIN_MS >= e->stamp_ms)
        last->then_failed = true;
}

static void count_failure(const struct folding *f, struct effect *effect)
{
    const struct event *e = f->event;
    struct story *s = effect->story;

    if (effect->failures++ == 0) {
        struct event *first = arena_alloc(&s->arena, sizeof *first);

        event_copy(e, &s->arena, first);
        effect->failure = first;
    }
    /* When a dependency fails, its dependents fail too: keep the dependency as the cause. */
    if (e->cause == CAUSE_PROVIDER_FAILED && s->last_failure.resource != NULL)
        return;
    free(s->last_failure.resource);
    free(s->last_failure.text);
    s->last_failure = (struct last_failure){.resource = xstrdup(e->name),
                                            .text = xstrdup(e->text),
                                            .node = get_node_name_for_summary(f, s, e->node),
                                            .code = e->code};
    /* List the summary as the newest, unless it is about a node rather than this failure. */
    if (s->kind > STORY_LEASE_EXPIRY)
        move_summary_to_top(f, s);
}

static void summarize_resource_failure(const struct folding *f, const struct group *g)
{
    const struct event *e = f->event;
    struct track *t = get_group_tracking_entry(f->story_log, g->id);
    struct effect *effect = get_unfinished_group_entry(t);

    /* A running group's failure does not belong in the summary of its queued operation. */
    if (effect != NULL && (effect->state == GROUP_ONLINE || effect->state == GROUP_PARTIAL_ONLINE))
        effect = effect->index == e->index ? effect : NULL;
    if (e->code == ERROR_CLUSTER_NODE_DOWN) {
        effect = summarize_lease_expiry_event(f, g, effect);
    } else {
        if (effect == NULL) {
            flag_failure_soon_after_start(e, t);
            effect = add_or_reopen_affected_group(f, choose_summary_for_failure(f, t->last), t,
                                                  g->name, e->node);
        }
        count_failure(f, effect);
    }
    effect->state = GROUP_FAILED;
    add_event_to_summary(f, effect->story);
}

static bool event_is_stop_timeout(const struct event *e)
{
    if (e->from != RESOURCE_OFFLINE_PENDING || e->to == e->from)
        return false;
    const struct reason r = event_reason(e);
    return e->code == ERROR_RESOURCE_CALL_TIMED_OUT || reason_is(&r, "stop-timed-out");
}

static void record_stop_timeout(const struct folding *f, const struct group *g)
{
    struct effect *effect =
        get_unfinished_group_entry(get_group_tracking_entry(f->story_log, g->id));

    if (effect == NULL || effect->overdue != NULL)
        return;
    effect->overdue = arena_strdup(&effect->story->arena, f->event->name);
    if (f->event->to != RESOURCE_FAILED) /* summarize_resource_failure() adds a failure's event. */
        add_event_to_summary(f, effect->story);
}

static bool cause_is_recovery_decision(enum cause cause)
{
    return cause == CAUSE_RESTART || cause == CAUSE_FAILOVER || cause == CAUSE_RETURNED ||
           cause == CAUSE_CANNOT_ONLINE_HERE || cause == CAUSE_CANNOT_ONLINE_ANYWHERE ||
           cause == CAUSE_WAITS_FOR_CAPACITY || cause == CAUSE_ELECTION ||
           (cause >= CAUSE_RESTART_ACTION_NONE && cause <= CAUSE_WAS_STOPPING);
}

bool summarize_resource_event(const struct folding *f)
{
    const struct event *e = f->event;
    bool has_failed =
        e->to == RESOURCE_FAILED && (e->from != e->to || cause_is_recovery_decision(e->cause));

    if (e->object != OBJECT_RESOURCE || (!has_failed && !event_is_stop_timeout(e)))
        return false;
    const struct resource *r = cluster_resource(f->cluster, e->id);
    if (r == NULL)
        return true; /* The event is from a snapshot, and the resource was deleted since. */
    if (event_is_stop_timeout(e))
        record_stop_timeout(f, r->group);
    if (!has_failed)
        return true;
    if (e->from != e->to) {
        summarize_resource_failure(f, r->group);
        return true;
    }
    struct effect *effect =
        get_unfinished_group_entry(get_group_tracking_entry(f->story_log, r->group->id));
    if (effect != NULL) {
        effect->verdict = e->cause;
        add_event_to_summary(f, effect->story);
    }
    return true;
}
