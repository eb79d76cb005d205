/* Folds the events of resources that a story reports: failures, and stops that took too long. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/stories/event_reason.h"
#include "node/stories/fold.h"

enum {
    /* A resource that fails again within this time continues its story. A failure so soon after a
     * start or move is reported there, too. */
    AGAIN_MS = 60000,
    /* Failures of two groups are usually two problems. Only after so many stories of failures in a
     * row do further ones join the last, or a storm of them would push all else out. */
    FAILURES_APART = 3,
};

static struct story *find_failure_storm(const struct folding *f)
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

static struct story *story_of_failure(const struct folding *f, const struct effect *last)
{
    const struct event *e = f->event;

    if (last != NULL && last->story->kind == STORY_FAILURE && last->failure->id == e->id &&
        last->story->last_ms + AGAIN_MS >= e->stamp_ms)
        return last->story;
    struct story *storm = find_failure_storm(f);
    return storm != NULL ? storm : story_begin(f, STORY_FAILURE);
}

static struct story *story_of_lease_expiry(const struct folding *f, struct silence silence)
{
    struct story *s = story_to_continue(f, STORY_LEASE_EXPIRY, GROUPS_TOGETHER_MS);

    if (s == NULL)
        s = story_begin(f, STORY_LEASE_EXPIRY);
    s->object = OBJECT_NODE;
    s->name = story_node_name(f, s, s->node);
    story_add_name(s, &s->names, cluster_node_name(f->cluster, f->event->node));
    if (silence.ms > s->silence.ms)
        s->silence = silence;
    return s;
}

/* The monitor has stopped the resource because its lease expired. `open` may be NULL. */
static struct effect *fold_lease_expiry(const struct folding *f, const struct group *g,
                                        struct effect *open)
{
    uint32_t node = f->event->node;
    const struct silence silence = renewal_gaps_recent(&f->story_log->silences, f->cluster, node);
    struct story *s = outage_of_lease_expiry(f, silence);

    if (s == NULL && open != NULL && open->story->kind == STORY_LEASE_EXPIRY)
        return open;
    if (s == NULL)
        s = story_of_lease_expiry(f, silence);
    struct effect *effect = effect_begin(f, s, track_get(f->story_log, g->id), g->name, node);
    if (effect->left_ms == 0 && effect->away_ms == 0)
        effect->left_ms = s->kind == STORY_OUTAGE ? s->outage->from_ms : silence.from_ms;
    return effect;
}

/* Let the story that has just brought the group up report that this did not last. */
static void flag_short_lived_start(const struct event *e, const struct track *t)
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
    /* A provider's failure takes its dependents along, and remains the cause. */
    if (e->cause == CAUSE_PROVIDER_FAILED && s->last_failure.resource != NULL)
        return;
    free(s->last_failure.resource);
    free(s->last_failure.text);
    s->last_failure = (struct last_failure){.resource = xstrdup(e->name),
                                            .text = xstrdup(e->text),
                                            .node = story_node_name(f, s, e->node),
                                            .code = e->code};
    /* A story of nodes keeps its time: the node was not lost or drained again. */
    if (s->kind > STORY_LEASE_EXPIRY)
        story_move_to_top(f, s);
}

static void fold_failure(const struct folding *f, const struct group *g)
{
    const struct event *e = f->event;
    struct track *t = track_get(f->story_log, g->id);
    struct effect *effect = track_open_effect(t);

    /* A group that runs while its operation waits in the queue fails for a reason of its own. */
    if (effect != NULL && (effect->state == GROUP_ONLINE || effect->state == GROUP_PARTIAL_ONLINE))
        effect = effect->index == e->index ? effect : NULL;
    if (e->code == ERROR_CLUSTER_NODE_DOWN) {
        effect = fold_lease_expiry(f, g, effect);
    } else {
        if (effect == NULL) {
            flag_short_lived_start(e, t);
            effect = effect_begin(f, story_of_failure(f, t->last), t, g->name, e->node);
        }
        count_failure(f, effect);
    }
    effect->state = GROUP_FAILED;
    story_add_event(f, effect->story);
}

static bool is_stop_timeout(const struct event *e)
{
    if (e->from != RESOURCE_OFFLINE_PENDING || e->to == e->from)
        return false;
    const struct reason r = event_reason(e);
    return e->code == ERROR_RESOURCE_CALL_TIMED_OUT || reason_is(&r, "stop-timed-out");
}

static void record_stop_timeout(const struct folding *f, const struct group *g)
{
    struct effect *effect = track_open_effect(track_get(f->story_log, g->id));

    if (effect == NULL || effect->overdue != NULL)
        return;
    effect->overdue = arena_copy_text(&effect->story->arena, f->event->name);
    if (f->event->to != RESOURCE_FAILED) /* fold_failure() adds a failure's event. */
        story_add_event(f, effect->story);
}

static bool is_recovery_decision(enum cause cause)
{
    return cause == CAUSE_RESTART || cause == CAUSE_FAILOVER || cause == CAUSE_RETURNED ||
           cause == CAUSE_CANNOT_ONLINE_HERE || cause == CAUSE_CANNOT_ONLINE_ANYWHERE ||
           cause == CAUSE_WAITS_FOR_CAPACITY || cause == CAUSE_ELECTION ||
           (cause >= CAUSE_RESTART_ACTION_NONE && cause <= CAUSE_WAS_STOPPING);
}

bool fold_resource(const struct folding *f)
{
    const struct event *e = f->event;
    bool has_failed =
        e->to == RESOURCE_FAILED && (e->from != e->to || is_recovery_decision(e->cause));

    if (e->object != OBJECT_RESOURCE || (!has_failed && !is_stop_timeout(e)))
        return false;
    const struct resource *r = cluster_resource(f->cluster, e->id);
    if (r == NULL)
        return true; /* The event is from a snapshot, and the resource was deleted since. */
    if (is_stop_timeout(e))
        record_stop_timeout(f, r->group);
    if (!has_failed)
        return true;
    if (e->from != e->to) {
        fold_failure(f, r->group);
        return true;
    }
    struct effect *effect = track_open_effect(track_get(f->story_log, r->group->id));
    if (effect != NULL) {
        effect->verdict = e->cause;
        story_add_event(f, effect->story);
    }
    return true;
}
