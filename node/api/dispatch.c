/* Passes each call to its handler. Only this file checks whether the caller has the right to make
 * the call, and whether the parameters fit the call's row in the table (table.h). */
#include <stdio.h>

#include "base/error.h"
#include "node/api/connection.h"
#include "node/api/private.h"
#include "node/api/table.h"

/* Get the reason why the caller may not make this call; NULL: it may. */
static const char *right_fault(const struct request *r, char text[PARAMS_FAULT_BYTES])
{
    const struct method *m = r->method;
    const struct caller *c = r->caller;

    switch (m->right) {
    case RIGHT_NONE:
    case RIGHT_READ:
        break;
    case RIGHT_FULL:
    case RIGHT_STRANGER:
        if (c->author.kind != AUTHOR_UNIX)
            break;
        snprintf(text, PARAMS_FAULT_BYTES, "%s needs full access: be root or the daemon's user",
                 m->does == CHANGES ? "changing the cluster" : m->name);
        return text;
    case RIGHT_LOCAL:
        if (c->author.kind == AUTHOR_ROOT)
            break;
        return "run `holdfast cluster recover` on the machine of a node that is left, as root or "
               "as the daemon's user: it works only through the Unix socket";
    case RIGHT_KNOWN:
        return c->is_node ? NULL : "peer.hello comes first";
    case RIGHT_MEMBER:
        return c->is_node ? node_fault(r->api, c) : "peer.hello comes first";
    }
    return NULL;
}

static uint32_t check(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    const char *why = right_fault(r, fault);

    if (why != NULL) {
        if (why != fault)
            snprintf(fault, PARAMS_FAULT_BYTES, "%s", why);
        return ERROR_ACCESS_DENIED;
    }
    if (r->params->type == VALUE_MAP || r->params->type == VALUE_NIL)
        return method_check(r->method, r->params, NULL, fault);
    snprintf(fault, PARAMS_FAULT_BYTES, "parameters must be a map");
    return ERROR_INVALID_PARAMETER;
}

void dispatch_request(struct rpc_conn *conn, struct rpc_request *rpc, const char *method,
                      const struct value *params, void *data)
{
    struct connection *c = rpc_conn_user(conn);
    struct request r = {data, method_find(method, false), &c->caller, params, rpc};
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code;

    c->caller.tls = rpc_conn_tls(conn);
    if (r.api->closing || r.api->consensus == NULL)
        rpc_reply_error(rpc, ERROR_NOT_READY,
                        "this node is starting or stopping: ask another one, or try again later");
    else if (r.method == NULL || r.method->serve == NULL)
        rpc_reply_error(rpc, ERROR_INVALID_FUNCTION, "there is no such method");
    else if ((code = check(&r, fault)) != 0)
        rpc_reply_error(rpc, code, fault);
    else
        r.method->serve(&r);
}

/* Handle a notification. Drop it if it has a fault, since a notification is not answered. */
void dispatch_notification(struct rpc_conn *conn, const char *method, const struct value *params,
                           void *data)
{
    struct connection *c = rpc_conn_user(conn);
    char fault[PARAMS_FAULT_BYTES];

    if (c == NULL)
        return;
    struct request r = {data, method_find(method, true), &c->caller, params, NULL};
    if (r.method != NULL && check(&r, fault) == 0)
        r.method->serve(&r);
}
