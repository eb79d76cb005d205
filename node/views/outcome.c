/* Outcomes of calls (groupmgr/outcomes.h), as operation.get shows them. */
#include "base/error.h"
#include "node/views/parts.h"

static bool is_drain(const struct outcome *o)
{
    return o->call == COMMAND_NODE_PAUSE;
}

static const char *call_kind_name(const struct outcome *o)
{
    return is_drain(o) ? "drain" : operation_kind_name(outcome_operation_kind(o));
}

static const char *name_of_node(const struct view *v, uint32_t id)
{
    const char *name = view_node_name(v, id);

    return name != NULL ? name : "a node that has left the cluster";
}

/* --------------------------------------------------------------- messages */

static const char *fault_text(const struct view *v, const struct outcome_fault *f, struct arena *a)
{
    static const char *const what[] = {
        [FAULT_ENDED] = "exited without a stop request",
        [FAULT_FAILED] = "failed",
        [FAULT_STAYED] = "could not be stopped, and stays online",
        [FAULT_STOP] = "did not stop as requested",
        [FAULT_STATE_LOST] = "runs, but has lost its state",
    };
    bool said = f->text != NULL && f->text[0] != '\0';

    return arena_printf(a, "resource %s %s on %s%s%s", f->resource, what[f->kind],
                        name_of_node(v, f->node), said || f->kind != FAULT_ENDED ? ": " : "",
                        said                     ? f->text
                        : f->kind != FAULT_ENDED ? error_text(f->code)
                                                 : "");
}

static const char *outcome_cause_text(const struct view *v, const struct outcome *o,
                                      struct phrase *ret)
{
    return cause_text(o->cause, view_node_name(v, o->owner), ret);
}

/* Describe why a call failed in which no resource was at fault. */
static const char *missed_goal_text(const struct view *v, const struct outcome *o, struct arena *a)
{
    const struct group *g = cluster_group(v->cluster, o->group);

    if (is_drain(o))
        return "a group could not leave the node";
    if (o->owner == 0) /* The group is a set. */
        return g != NULL && g->resource_count == 0 ? "the group has no resources"
                                                   : "too few copies are as requested";
    if (o->target != 0 && o->owner != o->target)
        return arena_printf(a, "the group did not get to %s, and is on %s",
                            name_of_node(v, o->target), name_of_node(v, o->owner));
    if (o->owner == o->source)
        return arena_printf(a, "the group is still on %s", name_of_node(v, o->owner));
    if (g != NULL && g->resource_count == 0)
        return "the group has no resources";
    return arena_printf(a, "the group is %s on %s", group_state_name(o->state),
                        name_of_node(v, o->owner));
}

static const char *call_text(const struct view *v, const struct outcome *o, struct arena *a)
{
    const struct resource *r = cluster_resource(v->cluster, o->resource);
    const char *call = call_kind_name(o);

    if (r != NULL)
        return arena_printf(a, "The %s of resource %s", call, r->name);
    return arena_printf(a, "The %s %s %s %s", call, o->resource != 0 ? "in" : "of",
                        is_drain(o) ? "node" : "group", o->name);
}

static const char *outcome_text(const struct view *v, const struct outcome *o, struct arena *a)
{
    const char *call = call_text(v, o, a);
    struct phrase phrase;

    if (o->result == OUTCOME_DONE)
        return arena_printf(a, "%s is done.", call);
    if (o->result == OUTCOME_CANCELLED)
        return arena_printf(a, "%s was cancelled.", call);
    if (o->result == OUTCOME_ABORTED)
        return arena_printf(a, "%s was aborted: %s.", call,
                            o->cause != CAUSE_OPERATION_ENDED ? outcome_cause_text(v, o, &phrase)
                                                              : "another operation took its place");
    if (o->cause == CAUSE_DRAIN_COMPLETED && o->fault.kind == FAULT_FAILED)
        return arena_printf(a, "%s has left a service down: %s.", call,
                            fault_text(v, &o->fault, a));
    return arena_printf(a, "%s failed: %s.", call,
                        o->fault.kind != FAULT_NONE ? fault_text(v, &o->fault, a)
                                                    : missed_goal_text(v, o, a));
}

/* ------------------------------------------------------------------ views */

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

static void view_decided_outcome(const struct view *v, const struct outcome *o, struct sink *s)
{
    const struct group *g = cluster_group(v->cluster, o->group);
    struct phrase phrase;
    struct arena a = {0};

    sink_map_begin(s);
    sink_kv_uint(s, "id", o->id);
    sink_kv_str(s, "kind", call_kind_name(o));
    sink_kv_bool(s, "ended", true);
    sink_kv_str(s, "outcome", outcome_result_name(o->result));
    sink_kv_uint(s, "code", o->code);
    sink_kv_str(s, "group", g != NULL ? g->name : is_drain(o) ? "" : o->name);
    sink_kv_str(s, "state", is_drain(o) ? "" : group_state_name(o->state));
    sink_kv_str(s, "owner", view_node_name(v, o->owner));
    sink_kv_uint(s, "since_ms", o->since_ms);
    sink_kv_uint(s, "ended_ms", o->ended_ms);
    sink_kv_uint(s, "decided_ms", o->decided_ms);
    sink_kv_str(s, "end_cause", cause_name(o->cause));
    sink_kv_str(s, "end_text", outcome_cause_text(v, o, &phrase));
    view_authorship(v, "by", o->by, s);
    view_outcome_reason(v, &o->fault, outcome_text(v, o, &a), s);
    sink_end(s);
    arena_release(&a);
}

/* Show a call whose outcome is open as an operation that runs, even if that has finished. */
static void view_open_outcome(const struct view *v, const struct outcome *o, struct sink *s)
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

    ended.cause = is_drain(o) ? CAUSE_DRAIN : causes[ended.kind];
    if (g != NULL && g->next.id == o->id)
        view_operation(v, g, &g->next, s);
    else if (g != NULL && g->operation.id == o->id)
        view_operation(v, g, &g->operation, s);
    else
        view_open_call(v, g, &ended, o->ended_ms != 0, s);
}

void view_outcome(const struct view *v, const struct outcome *o, struct sink *s)
{
    if (o->result == OUTCOME_OPEN)
        view_open_outcome(v, o, s);
    else
        view_decided_outcome(v, o, s);
}
