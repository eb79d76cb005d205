#include "node/calls/server/service_caller.h"

#include <stdlib.h>

#include "api/calls.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/limits.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/services/executor/executor.h"
#include "node/services/executor/service_process.h"

enum {
    WAITING_MAX = 256, /* Most lock calls that may wait for their non-root caller to be verified. */
    /* Rate limit for a service's lock and unlock calls, each of which writes a Raft entry: a burst
     * of BURST_CALLS, then one call per interval. */
    CALL_INTERVAL_MS = 500,
    BURST_CALLS = 60,
};

struct process_check {
    uv_work_t work;
    struct deferred *held;
    struct service_question question;
    bool is_proved;
};

bool service_may_call_method(const struct method *m)
{
    return m->is_command &&
           (m->command == COMMAND_RESOURCE_LOCK || m->command == COMMAND_RESOURCE_UNLOCK);
}

static const struct resource *find_local_resource_to_lock(const struct request *r)
{
    const struct cluster *c = replica_cluster(r->api->config.replica);
    enum author_kind kind = r->caller->author.kind;
    const char *name;

    if (!service_may_call_method(r->method) || (kind != AUTHOR_UNIX && kind != AUTHOR_ROOT) ||
        !value_get_str(r->params, "name", NAME_BYTES_MAX, &name))
        return NULL;
    const struct resource *target = cluster_resource_by_name(c, name);
    if (target != NULL && group_is_set(target->group))
        target = clone_instance_on_node(target, r->api->config.self);
    return target != NULL && target->group->owner == r->api->config.self ? target : NULL;
}

const struct resource *find_calling_service_resource(const struct request *r)
{
    const struct resource *target =
        r->caller->service_of != 0 ? find_local_resource_to_lock(r) : NULL;

    return target != NULL && target->id == r->caller->service_of ? target : NULL;
}

static void check_process_belongs_to_service(uv_work_t *work)
{
    struct process_check *e = work->data;

    e->is_proved = service_has_process(&e->question);
}

static void on_process_checked(uv_work_t *work, int status)
{
    struct process_check *e = work->data;
    const struct request *r = &e->held->request;

    (void)status; /* A canceled check leaves `is_proved` false. */
    r->api->services.waiting--;
    if (e->is_proved && !r->api->closing && rpc_request_conn(r->rpc) != NULL) {
        connection_of(r)->caller.service_of = e->question.resource;
        limits_update_priority(connection_of(r));
    }
    dispatch_deferred_request(r, true);
    deferred_free(e->held);
    free(e);
}

/* Refuse `r` if the calling process cannot be identified now. Root is never refused here. */
static bool refuse_if_process_unverifiable(const struct request *r, const struct resource *target)
{
    const struct executor *x = r->api->config.executor;

    if (r->caller->author.kind == AUTHOR_ROOT)
        return false;
    /* A service may ask for a lock before this daemon has learned that the service started. */
    if (!executor_has_monitor(x) || (target->state == RESOURCE_ONLINE_PENDING &&
                                     executor_get_service_root_pid(x, target->id) == 0))
        rpc_reply_error(r->rpc, ERROR_NOT_READY,
                        "this node cannot identify the calling service yet: try again");
    else if (r->api->services.waiting >= WAITING_MAX)
        rpc_reply_error(r->rpc, RPC_S_SERVER_TOO_BUSY,
                        "too many lock requests are waiting; try again");
    else
        return false;
    return true;
}

bool service_caller_verify(const struct request *r)
{
    const struct resource *target = find_local_resource_to_lock(r);
    const struct connection *c = connection_of(r);
    char fault[PARAMS_FAULT_BYTES];
    struct api *a = r->api;

    if (target == NULL || target->id == r->caller->service_of ||
        method_check_params(r->method, r->params, NULL, fault) != 0)
        return false;
    if (refuse_if_process_unverifiable(r, target))
        return true;
    struct process_check *e = xcalloc(1, sizeof *e);
    e->work.data = e;
    e->held = deferred_new(r);
    e->question = (struct service_question){
        .pid = (pid_t)rpc_conn_pid(c->rpc),
        .connected_ms = c->accepted_ms,
        .dir = a->config.file->data_dir,
        .resource = target->id,
        .ancestor = executor_get_service_root_pid(a->config.executor, target->id)};
    a->services.waiting++;
    work_queue_add(&a->services.queue, a->config.loop, r->rpc, &e->work,
                   check_process_belongs_to_service, on_process_checked);
    return true;
}

bool service_caller_refuse_flood(const struct request *r)
{
    const struct resource *own = find_calling_service_resource(r);

    if (own == NULL || r->caller->author.kind == AUTHOR_ROOT)
        return false;
    uint64_t *spent_ms = &r->api->services.spent_ms[own->id % SERVICE_BUDGETS];
    uint64_t now_ms = clock_boot_ms();
    /* A service that has reached its rate limit must still be able to release its locks. */
    uint64_t calls = r->method->command == COMMAND_RESOURCE_UNLOCK ? 2 * BURST_CALLS : BURST_CALLS;

    if (*spent_ms < now_ms + calls * CALL_INTERVAL_MS) {
        *spent_ms = (*spent_ms > now_ms ? *spent_ms : now_ms) + CALL_INTERVAL_MS;
        return false;
    }
    const char *why =
        "a service may lock and unlock at most twice a second: hold one lock for longer";
    audit_request(r, AUDIT_LOG_REFUSAL, why);
    rpc_reply_error(r->rpc, RPC_S_SERVER_TOO_BUSY, why);
    return true;
}
