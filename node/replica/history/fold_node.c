/* Summarizes the events of nodes: a node goes down, comes up, is paused, drained and resumed. */
#include "node/replica/history/event_reason.h"
#include "node/replica/history/fold.h"

/* Nodes that come up for the first time within this time share one event summary. */
enum { TOGETHER_MS = 10000 };

/* ---------------------------------------------------------------- finding */

static struct story *find_unfinished_node_summary(const struct folding *f, enum story_kind kind,
                                                  uint32_t node)
{
    struct story *s = f->story_log->newest;

    while (s != NULL && (s->kind != kind || s->node != node))
        s = s->older;
    /* Also return a summary that this command has just finished: its group events still follow. */
    return s != NULL && (!s->over || s->back_index == f->event->index) ? s : NULL;
}

/* Get the event summary of `kind` that the current command has begun for `node`; 0: any node. */
static struct story *find_summary_begun_by_command(const struct folding *f, enum story_kind kind,
                                                   uint32_t node)
{
    for (struct story *s = f->story_log->newest; s != NULL && s->index == f->event->index;
         s = s->older)
        if (s->kind == kind && (node == 0 || s->node == node))
            return s;
    return NULL;
}

struct story *find_node_summary_of_command(const struct folding *f)
{
    for (struct story *s = f->story_log->newest; s != NULL && s->index == f->event->index;
         s = s->older)
        if (s->kind <= STORY_RECOVERY)
            return s;
    const struct standstill *still = &f->story_log->standstill;
    return still->node_index == f->event->index ? still->story : NULL;
}

static struct story *reuse_or_begin_event_summary(const struct folding *f, struct story *found,
                                                  enum story_kind kind)
{
    return found != NULL ? found : begin_event_summary(f, kind);
}

/* Find the open event summary of `node` going down. Ignore one that has only a failed fencing: the
 * node may have stayed up for months since. */
static struct story *find_node_down_summary(const struct folding *f, uint32_t node)
{
    struct story *s = find_unfinished_node_summary(f, STORY_DEPARTURE, node);
    bool has_ended = s != NULL && s->cause == CAUSE_NONE && !s->leaving &&
                     s->fencing == CAUSE_FENCING_FAILED && s->index != f->event->index;

    return has_ended ? NULL : s;
}

static struct story *find_or_begin_node_down_summary(const struct folding *f)
{
    struct story *s = find_node_down_summary(f, f->event->node);

    if (s == NULL) {
        s = begin_event_summary(f, STORY_DEPARTURE);
        s->cause = CAUSE_NONE;
    }
    return s;
}

bool cause_is_node_event(enum cause cause)
{
    switch (cause) {
    case CAUSE_NODE_LEASE_EXPIRED:
    case CAUSE_NODE_STOPPED:
    case CAUSE_NODE_RESTARTED:
    case CAUSE_NODE_LEAVING:
    case CAUSE_ISOLATED:
    case CAUSE_RESILIENCY_ENDED:
    case CAUSE_ENDING:
    case CAUSE_FENCED:
    case CAUSE_FENCING_CONFIRMED:
    case CAUSE_DRAIN:
    case CAUSE_EVICTED:
    case CAUSE_RECOVERED:
        return true;
    default:
        return false;
    }
}

/* Begin an event summary for a node whose own event was missed, or whose summary was dropped. */
static struct story *begin_incomplete_node_summary(const struct folding *f, enum story_kind kind,
                                                   uint32_t node)
{
    struct story *s = begin_event_summary(f, kind);
    enum cause cause = f->event->cause;

    s->object = OBJECT_NODE;
    s->node = node;
    s->name = get_node_name_for_summary(f, s, node);
    s->incomplete = true;
    s->leaving = cause == CAUSE_NODE_LEAVING;
    if (cause == CAUSE_ISOLATED || cause == CAUSE_RESILIENCY_ENDED || cause == CAUSE_ENDING)
        s->cause = CAUSE_NODE_LEASE_EXPIRED;
    if (cause == CAUSE_DRAIN)
        s->drain = CAUSE_DRAIN;
    if (s->leaving)
        s->cause = CAUSE_NONE;
    return s;
}

struct story *find_or_begin_node_summary(const struct folding *f, uint32_t node, enum cause cause)
{
    enum story_kind kind = cause == CAUSE_DRAIN       ? STORY_PAUSE
                           : cause == CAUSE_EVICTED   ? STORY_EVICTION
                           : cause == CAUSE_RECOVERED ? STORY_RECOVERY
                                                      : STORY_DEPARTURE;
    struct story *s = find_summary_begun_by_command(f, kind, kind == STORY_RECOVERY ? 0 : node);

    if (s == NULL && kind == STORY_RECOVERY)
        for (s = f->story_log->newest; s != NULL && s->kind != kind;)
            s = s->older;
    if (s == NULL)
        s = find_unfinished_node_summary(f, kind, node);
    if (s == NULL && kind == STORY_DEPARTURE)
        s = find_outage_that_lost_node(f, node);
    return s != NULL ? s : begin_incomplete_node_summary(f, kind, node);
}

/* ------------------------------------------------------------ down and up */

/* Move the start of the groups' downtime back to the last contact with their lost node. That time
 * is known only from the event `e`, which comes after the groups' own events. */
static void backdate_downtime_to_last_contact(struct story *s, const struct event *e)
{
    uint64_t ms = event_reason(e).number;

    if (ms == 0 || ms >= e->stamp_ms || s->kind == STORY_OUTAGE)
        return;
    s->silence = (struct silence){.from_ms = e->stamp_ms - ms, .ms = ms};
    for (unsigned i = 0; i < s->effect_count; i++)
        if (s->effects[i]->with_node && s->effects[i]->left_ms != 0)
            s->effects[i]->left_ms = s->silence.from_ms;
}

static struct story *summarize_node_down_event(const struct folding *f)
{
    const struct event *e = f->event;
    struct story *pause = find_unfinished_node_summary(f, STORY_PAUSE, e->node);
    bool has_story = find_node_down_summary(f, e->node) != NULL;
    struct story *outage = find_outage_for_node_down(f, has_story);

    if (pause != NULL)
        pause->over = true;
    if (outage != NULL && !has_story)
        return outage;
    struct story *s = find_or_begin_node_down_summary(f);
    /* Count a restart as a graceful stop if the node was leaving when quorum was lost: in a full
     * shutdown, the last nodes cannot record their stop. */
    s->cause = s->leaving && e->cause == CAUSE_NODE_RESTARTED && outage_is_recent(f)
                   ? CAUSE_NODE_STOPPED
                   : e->cause;
    if (e->cause != CAUSE_NODE_STOPPED)
        s->silence = get_current_renewal_gap(&f->story_log->silences, e->node);
    if (s->silence.ms == 0)
        s->silence.from_ms = e->stamp_ms;
    return s;
}

static struct story *add_node_to_node_up_summary(const struct folding *f, uint64_t absence_ms)
{
    struct story *s =
        absence_ms == 0 ? find_summary_to_continue(f, STORY_ARRIVAL, TOGETHER_MS) : NULL;

    s = reuse_or_begin_event_summary(f, s != NULL && s->absence_ms == 0 ? s : NULL, STORY_ARRIVAL);
    s->absence_ms = absence_ms;
    add_name_to_summary_list(s, &s->names, f->event->name);
    return s;
}

static struct story *summarize_node_up_event(const struct folding *f)
{
    const struct event *e = f->event;
    struct story *gone = find_unfinished_node_summary(f, STORY_DEPARTURE, e->node);
    const struct story *explaining_outage = find_outage_that_lost_node(f, e->node);
    uint64_t left_ms = explaining_outage != NULL ? explaining_outage->outage->from_ms
                       : gone != NULL            ? gone->silence.from_ms
                                                 : 0;
    uint64_t absence_ms = left_ms != 0 && left_ms < e->stamp_ms ? e->stamp_ms - left_ms : 0;
    struct story *outage =
        gone != NULL || explaining_outage != NULL ? find_outage_for_node_up(f) : NULL;

    if (gone != NULL) {
        gone->over = true;
        gone->back_index = e->index;
        gone->absence_ms = absence_ms;
    }
    if (outage != NULL)
        return outage;
    return gone != NULL && gone->cause == CAUSE_NODE_RESTARTED
               ? gone
               : add_node_to_node_up_summary(f, absence_ms);
}

/* A node reports why it lost its lease only in the command that brings it up again. */
static struct story *add_lease_loss_cause_to_summary(const struct folding *f)
{
    struct story *s = f->story_log->newest;

    if (find_outage_that_lost_node(f, f->event->node) != NULL)
        return find_node_summary_of_command(f);
    while (s != NULL && s->kind != STORY_GAP &&
           (s->kind != STORY_DEPARTURE || s->node != f->event->node))
        s = s->older;
    if (s == NULL || s->kind == STORY_GAP)
        return find_node_summary_of_command(f);
    s->lapse = f->event->cause;
    s->lapse_ms = event_reason(f->event).number;
    return s;
}

static struct story *summarize_eviction_event(const struct folding *f)
{
    struct story *gone = find_unfinished_node_summary(f, STORY_DEPARTURE, f->event->node);

    if (gone != NULL)
        gone->over = true;
    return reuse_or_begin_event_summary(
        f, find_summary_begun_by_command(f, STORY_EVICTION, f->event->node), STORY_EVICTION);
}

/* ------------------------------------------------------- pausing, fencing */

static struct story *summarize_drain_event(const struct folding *f)
{
    const struct event *e = f->event;
    struct story *s = find_node_down_summary(f, e->node);

    if (s == NULL || !s->leaving)
        s = find_unfinished_node_summary(f, STORY_PAUSE, e->node);
    /* A paused node may be drained later, and repeatedly: each drain gets its own event summary. */
    if (s == NULL || (e->cause == CAUSE_DRAIN && !s->leaving && s->index != e->index))
        s = begin_event_summary(f, STORY_PAUSE);
    s->drain = e->cause;
    if (e->cause == CAUSE_DRAIN_FAILED)
        add_undrained_groups_to_summary(f, s);
    return s;
}

static struct story *summarize_resume_event(const struct folding *f)
{
    struct story *pause = find_unfinished_node_summary(f, STORY_PAUSE, f->event->node);

    if (pause != NULL)
        pause->over = true;
    return begin_event_summary(f, STORY_RESUME);
}

static struct story *choose_summary_for_node_event(const struct folding *f)
{
    const struct event *e = f->event;
    struct story *s;

    switch (e->cause) {
    case CAUSE_NODE_UP:
        return summarize_node_up_event(f);
    case CAUSE_NODE_LEAVING:
        s = find_or_begin_node_down_summary(f);
        s->leaving = true;
        return s;
    case CAUSE_EVICTED:
        return summarize_eviction_event(f);
    case CAUSE_RECOVERED:
        return reuse_or_begin_event_summary(f, find_summary_begun_by_command(f, STORY_RECOVERY, 0),
                                            STORY_RECOVERY);
    case CAUSE_PAUSED:
        return begin_event_summary(f, STORY_PAUSE);
    case CAUSE_RESUMED:
        return summarize_resume_event(f);
    case CAUSE_DRAIN:
    case CAUSE_DRAIN_COMPLETED:
    case CAUSE_DRAIN_FAILED:
        return summarize_drain_event(f);
    case CAUSE_FENCING_ATTEMPT:
    case CAUSE_FENCING_LEVEL_FAILED:
    case CAUSE_POWERED_ON:
        return find_node_down_summary(f, e->node);
    default:
        break;
    }
    if (cause_is_lapse(e->cause))
        return add_lease_loss_cause_to_summary(f);
    if (e->to == NODE_DOWN && e->from != e->to)
        return summarize_node_down_event(f);
    if (e->cause == CAUSE_NODE_LEASE_EXPIRED) {
        s = find_or_begin_node_summary(f, e->node, e->cause);
        backdate_downtime_to_last_contact(s, e);
        return s;
    }
    if (e->cause < CAUSE_FENCING_BEGUN || e->cause > CAUSE_FENCING_CONFIRMED)
        return NULL;
    s = find_or_begin_node_down_summary(f);
    s->fencing = e->cause;
    return s;
}

bool summarize_node_event(const struct folding *f)
{
    const struct event *e = f->event;
    bool is_own =
        e->object == OBJECT_NODE || (e->object == OBJECT_CLUSTER && e->cause == CAUSE_RECOVERED);
    struct story *s = is_own && e->cause != CAUSE_JOINED ? choose_summary_for_node_event(f) : NULL;

    if (s != NULL)
        add_event_to_summary(f, s);
    return s != NULL;
}
