/* Operations that have ended, as the kept events still show them. Each operation leaves an event of
 * its group when it ends, and none after that: see group_update_state(). */
#include "base/error.h"
#include "node/api/views_private.h"

static const struct event *last_event_of(const struct cluster *c, uint64_t operation)
{
    for (unsigned i = cluster_event_count(c); i > 0; i--)
        if (cluster_event(c, i - 1)->operation == operation)
            return cluster_event(c, i - 1);
    return NULL;
}

/* Get the operation's first event in the group of `end`; NULL: it is no longer kept. The id of an
 * operation is the index of the command that began it. */
static const struct event *first_event_of(const struct cluster *c, const struct event *end)
{
    for (unsigned i = 0; i < cluster_event_count(c); i++) {
        const struct event *e = cluster_event(c, i);

        if (e->operation == end->operation && e->id == end->id)
            return e->index == e->operation ? e : NULL;
    }
    return NULL;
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
    const struct event *end = id != 0 ? last_event_of(v->cluster, id) : NULL;
    struct phrase phrase;

    if (end == NULL)
        return false;
    const struct event *first = first_event_of(v->cluster, end);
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
