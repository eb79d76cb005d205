#include "groupmgr/next_stop.h"

#include "groupmgr/state/record.h"

bool resource_stops_for_operation(const struct resource *r)
{
    return operation_runs(&r->group->operation) && (resource_record(r)->plan & PLAN_STOP) != 0;
}

/* Only calls for a whole group are queued. */
static bool is_queued_stop(const struct operation *op)
{
    return op->queued && (op->kind == OPERATION_OFFLINE || op->kind == OPERATION_MOVE);
}

const struct operation *resource_next_stop(const struct resource *r)
{
    const struct group *g = r->group;

    if (resource_stops_for_operation(r) || is_queued_stop(&g->operation))
        return &g->operation;
    return is_queued_stop(&g->next) ? &g->next : NULL;
}

bool resource_is_forced_offline(const struct resource *r)
{
    const struct operation *op = &r->group->operation;

    return r->terminate && op->kind == OPERATION_OFFLINE && op->resource != 0 &&
           (op->flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) != 0;
}
