#include "groupmgr/next_stop.h"

#include "groupmgr/rules/failure.h"
#include "groupmgr/state/record.h"

bool resource_stops_for_operation(const struct resource *r)
{
    return operation_runs(&r->group->operation) && (resource_record(r)->plan & PLAN_STOP) != 0;
}

bool resource_stop_is_instructed(const struct resource *r)
{
    const struct operation *op = &r->group->operation;
    enum cause cause = resource_record(r)->plan_cause;

    if (!resource_stops_for_operation(r))
        return false;
    if (cause == CAUSE_PROVIDER_STOPS || cause == CAUSE_PROVIDER_LOST)
        return false;
    if (op->kind == OPERATION_FAILOVER)
        return resource_stops_on_request(resource_record(r));
    return op->resource == 0 || (cause != CAUSE_PROVIDER_FAILED && cause != CAUSE_PROVIDER_ENDED);
}

/* Only calls for a whole group are queued. */
static bool is_queued_stop(const struct operation *op)
{
    return op->queued && (op->kind == OPERATION_OFFLINE || op->kind == OPERATION_MOVE);
}

const struct operation *resource_next_stop(const struct resource *r)
{
    const struct group *g = r->group;

    if (resource_stop_is_instructed(r) || is_queued_stop(&g->operation))
        return &g->operation;
    return is_queued_stop(&g->next) ? &g->next : NULL;
}

bool resource_is_forced_offline(const struct resource *r)
{
    const struct operation *op = &r->group->operation;

    return r->terminate && op->kind == OPERATION_OFFLINE && op->resource != 0 &&
           (op->flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) != 0;
}
