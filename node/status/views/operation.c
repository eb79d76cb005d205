/* Shows finished operations that have no stored outcome (outcome.c), from the retained events:
 * automatic operations, and API calls whose outcome has expired. A group's last
 * event with an operation's id marks the operation's end: see group_update_state(). */
#include "base/error.h"
#include "groupmgr/state/resources/sets.h"
#include "node/status/views/parts.h"

/* Get the number of the last group event that belongs to `operation`; 0: none. An operation's id is
 * the log index of the command that began it, so the search can stop there. */
static uint64_t find_last_operation_event(const struct view *v, uint64_t operation)
{
    const struct event *e;
    uint64_t of_member = 0;

    for (uint64_t number = cluster_event_total(v->cluster);
         (e = view_kept_event(v, number)) != NULL && e->index >= operation; number--) {
        if (e->operation != operation || e->object != OBJECT_GROUP)
            continue;
        if (e->id < COPY_ID_MIN)
            return number;
        of_member = of_member != 0 ? of_member : number; /* Prefer the group set's event. */
    }
    return of_member;
}

/* Get the first event of the operation that ends with event `last`; NULL: no longer retained. */
static const struct event *find_first_operation_event(const struct view *v, uint64_t last)
{
    const struct event *end = view_kept_event(v, last), *first = end, *e;

    for (uint64_t number = last;
         (e = view_kept_event(v, number)) != NULL && e->index >= end->operation; number--)
        if (e->operation == end->operation && e->object == OBJECT_GROUP && e->id == end->id)
            first = e;
    return first->index == first->operation ? first : NULL;
}

/* Find an operation's first event in which a resource failed while stopping, or did not stop or
 * start as instructed; NULL: none. `last` is the number of the operation's last event. */
static const struct event *find_resource_failure_event(const struct view *v, uint64_t last)
{
    const struct event *end = view_kept_event(v, last), *found = NULL, *e;

    for (uint64_t number = last;
         (e = view_kept_event(v, number)) != NULL && e->index >= end->operation; number--) {
        const struct resource *r =
            e->object == OBJECT_RESOURCE ? cluster_resource(v->cluster, e->id) : NULL;
        bool is_own =
            r != NULL && (r->group->id == end->id || group_definition(r->group)->id == end->id);

        if (is_own && e->operation == end->operation && e->code != 0 &&
            (e->cause == CAUSE_REPORTED || e->cause == CAUSE_WAS_STOPPING))
            found = e;
    }
    return found;
}

static const char *get_operation_result_name(const struct event *end)
{
    if (end->code == ERROR_CANCELLED)
        return "cancelled";
    if (end->code == ERROR_OPERATION_ABORTED || event_replaces_operation(end))
        return "aborted";
    return end->code != 0 ? "failed" : "done";
}

bool view_finished_operation(const struct view *v, uint64_t id, struct sink *s)
{
    uint64_t last = id != 0 ? find_last_operation_event(v, id) : 0;
    const struct event *end = view_kept_event(v, last);
    struct phrase phrase;

    if (end == NULL)
        return false;
    const struct event *first = find_first_operation_event(v, last);
    const struct event *e = end->code == 0 ? find_resource_failure_event(v, last) : NULL;
    const char *outcome = e != NULL ? "failed" : get_operation_result_name(end);
    struct outcome_fault fault = {0};
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (e != NULL)
        fault = (struct outcome_fault){e->to == RESOURCE_ONLINE ? FAULT_STATE_LOST : FAULT_STOP,
                                       e->code, e->node, e->name, e->text};
    sink_map_begin(s);
    sink_kv_uint(s, "id", id);
    sink_kv_bool(s, "ended", true);
    sink_kv_str(s, "outcome", outcome);
    sink_kv_uint(s, "code",
                 e != NULL                       ? e->code
                 : event_replaces_operation(end) ? ERROR_OPERATION_ABORTED
                                                 : end->code);
    sink_kv_str(s, "group", end->name);
    sink_kv_str(s, "state", event_state_name(end, end->to));
    sink_kv_str(s, "owner", view_node_name(v, end->node));
    sink_kv_uint(s, "since_ms", first != NULL ? first->stamp_ms : 0);
    sink_kv_uint(s, "ended_ms", end->stamp_ms);
    sink_kv_uint(s, "decided_ms", end->stamp_ms);
    sink_kv_str(s, "end_cause", cause_name(end->cause));
    sink_kv_str(s, "end_text", view_event_cause(v, end, &phrase));
    view_authorship(v, "by", first != NULL ? first->by : end->by, s);
    view_outcome_reason(v, &fault,
                        arena_printf(&a, "The operation of group %s has ended as %s: %s.",
                                     end->name, outcome,
                                     view_event_cause(v, e != NULL ? e : end, &phrase)),
                        s);
    sink_end(s);
    return true;
}
