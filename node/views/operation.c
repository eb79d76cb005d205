/* Operations that have finished and have no outcome (outcome.c), as the kept events still show
 * them: those that the cluster began on its own, and calls whose outcome is no longer kept. Each
 * operation leaves an event of its group when it finishes, and none after that: see
 * group_update_state(). */
#include "base/error.h"
#include "groupmgr/sets.h"
#include "node/views/parts.h"

/* Find the last event of the operation's group that names it, and return its number; 0: none. The
 * id of an operation is the index of the command that began it, so no earlier event names it. */
static uint64_t last_event_of(const struct view *v, uint64_t operation)
{
    const struct event *e;
    uint64_t of_member = 0;

    for (uint64_t number = cluster_event_total(v->cluster);
         (e = view_kept_event(v, number)) != NULL && e->index >= operation; number--) {
        if (e->operation != operation || e->object != OBJECT_GROUP)
            continue;
        if (e->id < COPY_ID_MIN)
            return number;
        of_member = of_member != 0 ? of_member : number; /* The set's own event has precedence. */
    }
    return of_member;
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

/* Find the first event of the operation that ends with the event `last` in which a resource failed
 * while it was to stop, or did not stop or start as it was instructed; NULL: none. */
static const struct event *find_resource_fault(const struct view *v, uint64_t last)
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

static const char *outcome_name(const struct event *end)
{
    if (end->code == ERROR_CANCELLED)
        return "cancelled";
    if (end->code == ERROR_OPERATION_ABORTED || event_replaces_operation(end))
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
    const struct event *e = end->code == 0 ? find_resource_fault(v, last) : NULL;
    const char *outcome = e != NULL ? "failed" : outcome_name(end);
    struct outcome_fault fault = {0};
    struct arena a = {0};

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
    arena_release(&a);
    return true;
}
