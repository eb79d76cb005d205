/* Writes the results of group operations and drains (groupmgr/state/outcomes.h) for
 * operation.get. */
#include "base/error.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/status/views/parts.h"

static bool outcome_is_of_node_drain(const struct outcome *o)
{
    return o->call == COMMAND_NODE_PAUSE;
}

static const char *get_operation_kind_name(const struct outcome *o)
{
    return outcome_is_of_node_drain(o) ? "drain" : operation_kind_name(outcome_operation_kind(o));
}

static const char *get_node_name_or_placeholder(const struct view *v, uint32_t id)
{
    const char *name = view_node_name(v, id);

    return name != NULL ? name : "a node that has left the cluster";
}

static const char *describe_resource_failure(const struct view *v, const struct outcome_fault *f,
                                             struct arena *a)
{
    static const char *const what[] = {
        [FAULT_ENDED] = "exited without a stop request",
        [FAULT_FAILED] = "failed",
        [FAULT_STAYED] = "could not be stopped, and stays online",
        [FAULT_STOP] = "did not stop as requested",
        [FAULT_STATE_LOST] = "runs, but has lost its state",
        [FAULT_UNUSABLE] = "is Online, but not usable",
    };
    bool said = f->text != NULL && f->text[0] != '\0';

    if (said && f->kind == FAULT_STAYED && f->code == ERROR_NODE_CANT_HOST_RESOURCE)
        return arena_printf(a, "resource %s keeps running on %s, because no target fits: %s",
                            f->resource, get_node_name_or_placeholder(v, f->node), f->text);
    return arena_printf(a, "resource %s %s on %s%s%s", f->resource, what[f->kind],
                        get_node_name_or_placeholder(v, f->node),
                        said || f->kind != FAULT_ENDED ? ": " : "",
                        said                     ? f->text
                        : f->kind != FAULT_ENDED ? error_text(f->code)
                                                 : "");
}

static const char *describe_why_operation_ended(const struct view *v, const struct outcome *o,
                                                struct phrase *ret)
{
    return cause_text(o->cause, view_node_name(v, o->owner), ret);
}

static const char *explain_unreached_target_state(const struct view *v, const struct outcome *o,
                                                  struct arena *a)
{
    const struct group *g = cluster_group(v->cluster, o->group);

    if (outcome_is_of_node_drain(o))
        return "a group could not leave the node";
    if (o->owner == 0) /* Only a group set has no owner. */
        return g != NULL && g->resource_count == 0
                   ? "the group has no resources"
                   : "too few instances reached the requested state";
    if (o->target != 0 && o->owner != o->target)
        return arena_printf(a, "the group did not get to %s, and is on %s",
                            get_node_name_or_placeholder(v, o->target),
                            get_node_name_or_placeholder(v, o->owner));
    if (o->owner == o->source)
        return arena_printf(a, "the group is still on %s",
                            get_node_name_or_placeholder(v, o->owner));
    if (g != NULL && g->resource_count == 0)
        return "the group has no resources";
    return arena_printf(a, "the group is %s on %s", group_state_name(o->state),
                        get_node_name_or_placeholder(v, o->owner));
}

static const char *describe_requested_operation(const struct view *v, const struct outcome *o,
                                                struct arena *a)
{
    const struct resource *r = cluster_resource(v->cluster, o->resource);
    const char *call = get_operation_kind_name(o);

    if (r != NULL)
        return arena_printf(a, "The %s of resource %s", call, r->name);
    return arena_printf(a, "The %s %s %s %s", call, o->resource != 0 ? "in" : "of",
                        outcome_is_of_node_drain(o) ? "node" : "group", o->name);
}

/* Return whether the operation has left its group with a saved guest, and nothing has changed. */
static bool has_left_group_saved(const struct view *v, const struct outcome *o)
{
    const struct group *g = cluster_group(v->cluster, o->group);

    return g != nullptr && g->since_ms <= o->ended_ms && group_is_saved(g);
}

static const char *describe_operation_result(const struct view *v, const struct outcome *o,
                                             struct arena *a)
{
    const char *call = describe_requested_operation(v, o, a);
    struct phrase phrase;

    if (o->result == OUTCOME_DONE)
        return arena_printf(a, "%s is done.%s", call,
                            has_left_group_saved(v, o) ? " The guest's memory is saved." : "");
    if (o->result == OUTCOME_CANCELLED)
        return arena_printf(a, "%s was cancelled.", call);
    if (o->result == OUTCOME_ABORTED)
        return arena_printf(a, "%s was aborted: %s.", call,
                            o->cause != CAUSE_OPERATION_ENDED
                                ? describe_why_operation_ended(v, o, &phrase)
                                : "another operation took its place");
    if (o->cause == CAUSE_DRAIN_COMPLETED && o->fault.kind == FAULT_FAILED)
        return arena_printf(a, "%s has left a service down: %s.", call,
                            describe_resource_failure(v, &o->fault, a));
    if (o->fault.kind == FAULT_FAILED && o->cause == CAUSE_DRAIN_FAILED)
        return arena_printf(a, "%s failed: %s. Its group was sent back to %s.", call,
                            describe_resource_failure(v, &o->fault, a), o->name);
    if (o->fault.kind == FAULT_FAILED && o->cause == CAUSE_RETURNED)
        return arena_printf(a, "%s failed: %s. The group was sent back, and is %s on %s.", call,
                            describe_resource_failure(v, &o->fault, a), group_state_name(o->state),
                            get_node_name_or_placeholder(v, o->owner));
    return arena_printf(a, "%s failed: %s.", call,
                        o->fault.kind != FAULT_NONE ? describe_resource_failure(v, &o->fault, a)
                                                    : explain_unreached_target_state(v, o, a));
}

void view_outcome_reason(const struct view *v, const struct outcome_fault *f, const char *message,
                         struct sink *s)
{
    const char *node = view_node_name(v, f->node);

    sink_kv_str(s, "fault", fault_kind_name(f->kind));
    sink_kv_str(s, "resource", f->resource != NULL ? f->resource : "");
    sink_kv_str(s, "fault_node", node != NULL ? node : "");
    sink_kv_str(s, "text", f->text != NULL ? f->text : "");
    sink_kv_str(s, "message", message);
}

static void write_finished_operation(const struct view *v, const struct outcome *o, struct sink *s)
{
    const struct group *g = cluster_group(v->cluster, o->group);
    struct phrase phrase;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map_begin(s);
    sink_kv_uint(s, "id", o->id);
    sink_kv_str(s, "kind", get_operation_kind_name(o));
    sink_kv_bool(s, "ended", true);
    sink_kv_str(s, "outcome", outcome_result_name(o->result));
    sink_kv_uint(s, "code", o->code);
    sink_kv_str(s, "group", g != NULL ? g->name : outcome_is_of_node_drain(o) ? "" : o->name);
    sink_kv_str(s, "state", outcome_is_of_node_drain(o) ? "" : group_state_name(o->state));
    sink_kv_bool(s, "saved", has_left_group_saved(v, o));
    sink_kv_str(s, "owner", view_node_name(v, o->owner));
    sink_kv_uint(s, "since_ms", o->since_ms);
    sink_kv_uint(s, "ended_ms", o->ended_ms);
    sink_kv_uint(s, "decided_ms", o->decided_ms);
    sink_kv_str(s, "end_cause", cause_name(o->cause));
    sink_kv_str(s, "end_text", describe_why_operation_ended(v, o, &phrase));
    view_authorship(v, "by", o->by, s);
    view_outcome_reason(v, &o->fault, describe_operation_result(v, o, &a), s);
    sink_end(s);
}

/* Show an operation as running until its outcome is recorded, even if the group has finished it. */
static void write_unfinished_operation(const struct view *v, const struct outcome *o,
                                       struct sink *s)
{
    static const enum cause causes[] = {[OPERATION_ONLINE] = CAUSE_REQUESTED_ONLINE,
                                        [OPERATION_OFFLINE] = CAUSE_REQUESTED_OFFLINE,
                                        [OPERATION_MOVE] = CAUSE_REQUESTED_MOVE,
                                        [OPERATION_RESTART] = CAUSE_REQUESTED_RESTART};
    const struct group *g = cluster_group(v->cluster, o->group);
    struct operation ended = {.kind = outcome_operation_kind(o),
                              .id = o->id,
                              .target = o->target,
                              .source = o->source,
                              .resource = o->resource,
                              .since_ms = o->since_ms,
                              .by = o->by};

    ended.cause = outcome_is_of_node_drain(o) ? CAUSE_DRAIN : causes[ended.kind];
    if (g != NULL && g->next.id == o->id)
        view_operation(v, g, &g->next, s);
    else if (g != NULL && g->operation.id == o->id)
        view_operation(v, g, &g->operation, s);
    else
        view_open_call(v, g, &ended, o->ended_ms != 0, s);
}

void view_operation_outcome(const struct view *v, const struct outcome *o, struct sink *s)
{
    if (o->result == OUTCOME_OPEN)
        write_unfinished_operation(v, o, s);
    else
        write_finished_operation(v, o, s);
}
