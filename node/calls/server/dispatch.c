/* Passes each call to its handler. No handler is reached before the caller's permission
 * (permissions.h) and the parameters have been checked against the call's row in the table
 * (calls.h), in this order.
 *
 * Permissions are checked four times, so that a revocation also stops work in progress:
 * - A call arrives: permission_check_call().
 * - A read passes its barrier, or a list continues: refuse_if_not_permitted().
 * - Each replica applies a command, which carries its author: cluster_apply().
 * - Permissions change while a connection is open: disconnect_revoked_callers(). */
#include "api/calls.h"
#include "api/positional.h"
#include "base/error.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/limits.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/replica/metrics.h"

static bool method_is_for_clients(const struct method *m)
{
    return m->right >= RIGHT_READ && m->right <= RIGHT_DIRECT;
}

static uint32_t check_params(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    if (r->params->type == VALUE_MAP || r->params->type == VALUE_NIL)
        return method_check_params(r->method, r->params, NULL, fault);
    positional_format_error(r->method, fault);
    return ERROR_INVALID_PARAMETER;
}

/* Return whether a newer cluster state could change `code`, the result of the permission check. The
 * answer to identity.get itself reports the caller's access. */
static bool call_needs_permission_recheck(const struct request *r, uint32_t code)
{
    const struct author *who = &r->caller->author;
    char fault[PARAMS_FAULT_BYTES];

    if (r->method->describes_caller)
        return !value_is_true(r->params, "stale") && permissions_may_be_stale(r->api, who) &&
               permission_check_access(r->api, who, ACCESS_FULL, fault) != 0;
    return code != 0 && method_is_for_clients(r->method) && permissions_may_be_stale(r->api, who);
}

static void authorize_and_serve_call(struct connection *c, const struct request *r, bool may_wait)
{
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code = permission_check_call(r, fault);

    if (may_wait && call_needs_permission_recheck(r, code) && permission_recheck_enqueue(r))
        return;
    if (code == 0)
        code = check_params(r, fault);
    if (code != 0) {
        api_refuse(r, code, fault);
        return;
    }
    if (limits_refuse_call(r) || service_caller_refuse_flood(r))
        return;
    if (method_is_for_clients(r->method) && find_calling_service_resource(r) == NULL)
        connection_record_access(c);
    r->api->config.calls->serve(r);
}

/* Refuse a method that is not served. A caller that may not read does not learn which methods this
 * build has. `rpc` is NULL for a notification. */
static void refuse_unknown_method(struct connection *c, struct rpc_request *rpc, const char *method)
{
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code = c->caller.is_node
                        ? 0
                        : permission_check_access(c->api, &c->caller.author, ACCESS_READ, fault);

    if (code == ERROR_ACCESS_DENIED)
        audit_caller(c->api, &c->caller.author, AUDIT_LOG_REFUSAL, method, fault);
    if (rpc != NULL && code != 0)
        rpc_reply_error(rpc, code, fault);
    else if (rpc != NULL)
        rpc_reply_error(rpc, ERROR_INVALID_FUNCTION, "there is no such method");
}

static bool refuse_if_not_ready(const struct api *a, struct rpc_request *rpc)
{
    if (!a->closing && a->consensus != NULL)
        return false;
    rpc_reply_error(rpc, ERROR_NOT_READY,
                    "this node is starting or stopping: ask another one, or try again later");
    return true;
}

/* Identify the caller now: only the first message shows whether a connection uses TLS. */
static struct connection *get_connection_and_identify_caller(struct rpc_conn *conn)
{
    struct connection *c = rpc_conn_user(conn);

    if (c != NULL && c->caller.author.kind == AUTHOR_CLUSTER)
        connection_identify(c);
    return c;
}

void dispatch_request(struct rpc_conn *conn, struct rpc_request *rpc, const char *method,
                      const struct value *params, void *data)
{
    struct connection *c = get_connection_and_identify_caller(conn);
    struct request r = {data, method_find(method, false), &c->caller, params, rpc};
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};

    /* Count all unknown methods under one name, or a caller could create any number of metrics. */
    metrics_on_request(r.api->config.metrics, r.method != NULL ? r.method->name : "unknown", rpc);
    if (refuse_if_not_ready(r.api, rpc))
        return;
    c->calls++;
    if (r.method == NULL || !r.method->is_served) {
        refuse_unknown_method(c, rpc, method);
        return;
    }
    /* Positional parameters that cannot be converted to a map stay an array. check_params() refuses
     * them, after the caller's permission has been checked. */
    r.params = positional_params_to_map(r.method, params, &arena);
    if (!service_caller_verify(&r))
        authorize_and_serve_call(c, &r, true);
}

void dispatch_deferred_request(const struct request *held, bool may_wait)
{
    struct rpc_conn *conn = rpc_request_conn(held->rpc);
    struct connection *c = conn != NULL ? rpc_conn_user(conn) : NULL;
    struct request r = *held;

    if (refuse_if_not_ready(r.api, r.rpc))
        return;
    if (c == NULL) { /* The caller is gone, but a refusal still goes to the audit log. */
        char fault[PARAMS_FAULT_BYTES];
        uint32_t code = permission_check_call(&r, fault);

        api_refuse(&r, code != 0 ? code : ERROR_CONNECTION_ABORTED, code != 0 ? fault : NULL);
        return;
    }
    r.caller = &c->caller;
    authorize_and_serve_call(c, &r, may_wait);
}

/* Handle a notification. Drop it if it is invalid, since a notification is not answered. */
void dispatch_notification(struct rpc_conn *conn, const char *method, const struct value *params,
                           void *data)
{
    struct connection *c = get_connection_and_identify_caller(conn);
    char fault[PARAMS_FAULT_BYTES];

    if (c == NULL)
        return;
    struct request r = {data, method_find(method, true), &c->caller, params, NULL};
    if (r.method == NULL) {
        refuse_unknown_method(c, NULL, method);
        return;
    }
    uint32_t code = permission_check_call(&r, fault);
    if (code != 0)
        api_refuse(&r, code, fault);
    else if (check_params(&r, fault) == 0)
        r.api->config.calls->serve(&r);
}
