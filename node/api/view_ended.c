/* Operations that have ended, as the kept events still show them. Each operation leaves an event of
 * its group when it ends, and none after that: see group_update_state(). */
#include "base/error.h"
#include "node/api/views_private.h"

/* Find the last event of the operation's group that names it, and return its number; 0: none. The
 * id of an operation is the index of the command that began it, so no earlier event names it. */
static uint64_t last_event_of(const struct view *v, uint64_t operation)
{
    const struct event *e;

    for (uint64_t number = cluster_event_total(v->cluster);
         (e = view_kept_event(v, number)) != NULL && e->index >= operation; number--)
        if (e->operation == operation && e->object == OBJECT_GROUP)
            return number;
    return 0;
}

/* Get the operation's first event in the group of the event `last`; NULL: it is no longer kept. */
static const struct event *first_event_of(const struct view *v, uint64_t last)
{
    const struct event *end = view_kept_event(v, last), *first = end, *e;

    for (uint64_t number = last;
         (e = view_kept_event(v, number)) != NULL && e->index >= end->operation; number--)
        if (e->operation == end->operation && e->object == OBJECT_GROUP && e->id == end->id)
            first = e;
    return first->index == first->operation ? first : NULL;
}

static const char *outcome_of(const struct event *end)
{
    /* An operation that gives way to another has no code, and leaves its group Pending. */
    bool gave_way = end->to == GROUP_PENDING && end->cause != CAUSE_OPERATION_ENDED;

    if (end->code == ERROR_CANCELLED)
        return "cancelled";
    if (end->code == ERROR_OPERATION_ABORTED || (end->code == 0 && gave_way))
        return "aborted";
    return end->code != 0 ? "failed" : "done";
}

bool view_ended_operation(const struct view *v, uint64_t id, struct sink *s)
{
    uint64_t last = id != 0 ? last_event_of(v, id) : 0;
    const struct event *end = view_kept_event(v, last);
    struct phrase phrase;

    if (end == NULL)
        return false;
    const struct event *first = first_event_of(v, last);
    sink_map(s, 12);
    sink_kv_uint(s, "id", id);
    sink_kv_bool(s, "ended", true);
    sink_kv_str(s, "outcome", outcome_of(end));
    sink_kv_uint(s, "code", end->code);
    sink_kv_str(s, "group", end->name);
    sink_kv_str(s, "state", event_state_name(end, end->to));
    sink_kv_str(s, "owner", view_node_name(v, end->node));
    sink_kv_uint(s, "since_ms", first != NULL ? first->stamp_ms : 0);
    sink_kv_uint(s, "ended_ms", end->stamp_ms);
    sink_kv_str(s, "end_cause", cause_name(end->cause));
    sink_kv_str(s, "end_text", view_event_cause(v, end, &phrase));
    view_authorship(v, "by", first != NULL ? first->by : end->by, s);
    return true;
}
