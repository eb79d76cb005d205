#include "node/calls/server/permissions.h"

#include <stdio.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "consensus/consensus.h"
#include "groupmgr/state/access/limited_operator.h"
#include "net/tls/check_own_certificate.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/server.h"
#include "node/host/identity/keyring.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

bool api_is_secured(const struct api *a)
{
    return keyring_is_secured(a->config.keyring) ||
           (cluster_is_secured(api_cluster(a)) &&
            !keyring_is_newer_than_state(a->config.keyring, api_cluster(a)));
}

/* Return whether the permissions in this replica may be out of date by more than the usual lag. If
 * both cluster and replica are unsecured, lag is harmless: all callers may read everything. */
static bool permissions_may_be_far_behind(const struct api *a)
{
    if (!api_is_secured(a))
        return cluster_is_secured(api_cluster(a));
    return !cluster_is_secured(api_cluster(a)) || !relay_has_caught_up(a->config.relay) ||
           keyring_is_newer_than_state(a->config.keyring, api_cluster(a));
}

static bool caller_has_identity(const struct author *who)
{
    return who->address == NULL || !key_id_is_none(&who->key) || author_is_web_user(who);
}

/* Return whether this node cannot know what `who` may do. After a start without quorum, an
 * unsecured cluster's replica may be empty, and a valid token must not be rejected as unknown. */
static bool caller_access_level_is_unknown(const struct api *a, const struct author *who)
{
    if (author_bypasses_access_list(who))
        return false;
    return permissions_may_be_far_behind(a) ||
           (who->kind == AUTHOR_TOKEN && consensus_leader(a->consensus) == 0 &&
            !relay_has_caught_up(a->config.relay) &&
            cluster_access(api_cluster(a), who) == ACCESS_NONE);
}

static uint32_t set_refusal_reason(uint32_t code, const char *why, char fault[PARAMS_FAULT_BYTES])
{
    snprintf(fault, PARAMS_FAULT_BYTES, "%s", why);
    return code;
}

uint32_t permission_check_access(const struct api *a, const struct author *who, enum access needed,
                                 char fault[PARAMS_FAULT_BYTES])
{
    if (who->kind == AUTHOR_ROOT)
        return 0;
    if (!caller_access_level_is_unknown(a, who)) {
        if (cluster_access(api_cluster(a), who) >= needed)
            return 0;
        return set_refusal_reason(ERROR_ACCESS_DENIED,
                                  format_call_denied(api_cluster(a), who, needed).text, fault);
    }
    if (!caller_has_identity(who) && api_is_secured(a))
        return set_refusal_reason(ERROR_ACCESS_DENIED,
                                  format_call_denied(api_cluster(a), who, needed).text, fault);
    return set_refusal_reason(
        ERROR_NOT_READY,
        "this node has not caught up with the cluster, so it cannot check permissions: "
        "ask another node, or run the command as root on this node",
        fault);
}

bool permissions_may_be_stale(const struct api *a, const struct author *who)
{
    if (author_bypasses_access_list(who) || !caller_has_identity(who) ||
        consensus_leader(a->consensus) == 0)
        return false;
    return permissions_may_be_far_behind(a) || !consensus_is_leader(a->consensus);
}

struct author get_request_author(const struct request *r)
{
    struct author who = r->caller->author;

    who.operates = r->method->right == RIGHT_OPERATE && who.kind != AUTHOR_ROOT;
    return who;
}

/* Get the kind of object by which a limited operator's call of `m` is judged; 0: it is refused. */
static enum object_kind get_operated_object(const struct method *m)
{
    if (m->right != RIGHT_OPERATE)
        return 0;
    if (m->does == READS) /* A drill asks for more than the operation of one group. */
        return strcmp(m->name, "resource.logs") == 0 ? OBJECT_RESOURCE : 0;
    return limited_operator_object(m->command);
}

/* Check only the object that the call names. The state machine checks that again, and also the
 * other groups that a change would affect. */
static uint32_t check_limited_operator(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    struct reply why = {0};
    uint32_t code = limited_operator_check_object(api_cluster(r->api), &r->caller->author,
                                                  get_operated_object(r->method),
                                                  value_text(r->params, "name"), &why);

    if (code != ERROR_ACCESS_DENIED && r->method->does == CHANGES)
        return 0; /* The state machine reports an unknown object, in its usual way. */
    return set_refusal_reason(code, why.detail, fault);
}

/* Authorize a call that needs more than read access. Do not reword the message for local users of
 * an unsecured cluster, who mostly need sudo: scripts and people know it. */
static uint32_t check_write_access(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    const struct author *who = &r->caller->author;
    bool may_be_operator = r->method->right == RIGHT_OPERATE;
    enum access needed = may_be_operator ? ACCESS_OPERATE : ACCESS_FULL;
    const char *needs = may_be_operator ? "access to operate" : "full access";

    if (who->kind == AUTHOR_WEB && r->method->command == COMMAND_REGISTRY_WRITE)
        return 0;
    bool is_denied =
        service_may_call_method(r->method) && author_is_denied(api_cluster(r->api), who);
    if (find_calling_service_resource(r) != NULL && !is_denied)
        return 0;
    uint32_t code = permission_check_access(r->api, who, needed, fault);
    if (code == ERROR_ACCESS_DENIED && author_is_limited_operator(api_cluster(r->api), who))
        return get_operated_object(r->method) != 0 ? check_limited_operator(r, fault) : code;
    if (code == ERROR_ACCESS_DENIED && who->kind == AUTHOR_UNIX &&
        service_may_call_method(r->method) && !is_denied)
        snprintf(fault, PARAMS_FAULT_BYTES,
                 "%s needs %s, unless a running service calls it for its own resource",
                 r->method->name, needs);
    else if (code == ERROR_ACCESS_DENIED && who->kind == AUTHOR_UNIX && !api_is_secured(r->api) &&
             cluster_access(api_cluster(r->api), who) == ACCESS_READ)
        snprintf(fault, PARAMS_FAULT_BYTES, "%s needs full access: be root or the daemon's user%s",
                 r->method->does == CHANGES ? "changing the cluster" : r->method->name,
                 may_be_operator ? ". For this call, a grant with `holdfast access grant uid:NAME "
                                   "--operate` is enough"
                                 : "");
    else if (code == ERROR_ACCESS_DENIED && r->method->does != CHANGES && !author_is_web_user(who))
        snprintf(fault, PARAMS_FAULT_BYTES, "%s needs %s: %s", r->method->name, needs,
                 format_call_denied(api_cluster(r->api), who, needed).text);
    return code;
}

static uint32_t check_unauthenticated_node(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    const struct author *who = &r->caller->author;

    if (!api_is_secured(r->api))
        return who->kind == AUTHOR_UNIX || who->kind == AUTHOR_WEB ? check_write_access(r, fault)
                                                                   : 0;
    if (key_id_is_none(&who->key))
        return set_refusal_reason(
            ERROR_ACCESS_DENIED,
            FORMAT_KEY_REQUIRED
            "accepts calls between nodes only over TLS with a node's key: initial members need the "
            "same `[cluster] secret`; to add a node, run `holdfast node invite`",
            fault);
    if (cluster_user_with_key(api_cluster(r->api), &who->key) != NULL)
        return set_refusal_reason(
            ERROR_ACCESS_DENIED,
            "this is a user's key, and calls between nodes need a node's key: to add a "
            "node, run `holdfast node invite`",
            fault);
    return 0;
}

/* Explain a denial caused by an expired certificate, which otherwise reads as an unknown key. */
static uint32_t explain_expired_certificate(const struct request *r, uint32_t code,
                                            char fault[PARAMS_FAULT_BYTES])
{
    const struct tls_peer *peer = r->caller->tls;

    if (code == ERROR_ACCESS_DENIED && tls_peer_certificate_is_invalid(peer) &&
        cluster_user_with_key(api_cluster(r->api), &peer->key) == NULL)
        snprintf(fault, PARAMS_FAULT_BYTES,
                 "the CA does not validate the caller's certificate: %s. Ask the CA for a new "
                 "certificate",
                 peer->distrust);
    return code;
}

/* This is an allowlist, so that web users cannot call methods with a newly added permission. */
static bool method_allows_web_users(const struct method *m)
{
    return m->right == RIGHT_READ || m->right == RIGHT_OPERATE || m->right == RIGHT_FULL ||
           m->describes_caller;
}

uint32_t permission_check_call(const struct request *r, char fault[PARAMS_FAULT_BYTES])
{
    const struct caller *c = r->caller;
    const char *why = NULL;

    if (author_is_web_user(&c->author) && !method_allows_web_users(r->method))
        return set_refusal_reason(
            ERROR_ACCESS_DENIED,
            "this call is not available through holdfast-web, for any role: use the "
            "command `holdfast` on a node",
            fault);
    switch (r->method->right) {
    case RIGHT_NONE:
        break;
    case RIGHT_READ:
        return explain_expired_certificate(
            r, permission_check_access(r->api, &c->author, ACCESS_READ, fault), fault);
    case RIGHT_OPERATE:
    case RIGHT_FULL:
    case RIGHT_DIRECT:
        return explain_expired_certificate(r, check_write_access(r, fault), fault);
    case RIGHT_WEB:
        if (c->author.kind != AUTHOR_ROOT && c->author.kind != AUTHOR_WEB)
            why = "only root, the daemon's user and `[node] web_user` may act for a web user, and "
                  "only through the Unix socket";
        break;
    case RIGHT_LOCAL:
        if (c->author.kind != AUTHOR_ROOT)
            why = "run this on the machine of a node, as root or as the daemon's user: it works "
                  "only through the Unix socket";
        break;
    case RIGHT_STRANGER:
        return check_unauthenticated_node(r, fault);
    case RIGHT_KNOWN:
        why = c->is_node ? NULL : "peer.hello must be called first";
        break;
    case RIGHT_MEMBER:
        why = c->is_node ? peer_incompatibility(r->api, c) : "peer.hello must be called first";
        break;
    }
    return why != NULL ? set_refusal_reason(ERROR_ACCESS_DENIED, why, fault) : 0;
}

bool refuse_if_not_permitted(struct api *a, struct rpc_request *rpc, const struct method *m)
{
    struct rpc_conn *conn = rpc_request_conn(rpc);
    char fault[PARAMS_FAULT_BYTES];

    if (conn == NULL) {
        rpc_reply_error(rpc, ERROR_CONNECTION_ABORTED, NULL);
        return true;
    }
    struct connection *c = rpc_conn_user(conn);
    struct request r = {.api = a, .method = m, .caller = &c->caller, .rpc = rpc};
    uint32_t code = permission_check_call(&r, fault);
    if (code != 0)
        api_refuse(&r, code, fault);
    return code != 0;
}

void disconnect_revoked_callers(struct api *a)
{
    uint64_t index = cluster_access_list_version(api_cluster(a));
    char fault[PARAMS_FAULT_BYTES];

    if (index == a->reviewed_index)
        return;
    a->reviewed_index = index;
    for (struct connection *c = a->connections; c != NULL; c = c->next) {
        if (!c->admitted || cluster_access(api_cluster(a), &c->caller.author) != ACCESS_NONE)
            continue;
        uint32_t code = permission_check_access(a, &c->caller.author, ACCESS_READ, fault);
        connection_disconnect(c, code, fault);
    }
}

/* Return why the calling node is incompatible with this cluster, or NULL. Such a node may still
 * connect and call the data directory rollback check (peer.mark): no leader is elected without it,
 * and the node needs the Raft log to learn the current settings. So this is checked for each later
 * call, and not in serve_hello(). */
const char *peer_incompatibility(const struct api *a, const struct caller *caller)
{
    const struct cluster *c = api_cluster(a);

    if (keyring_node_is_being_evicted(a->config.keyring, caller->node_id))
        return "it was evicted: only its vote is accepted, while quorum depends on it";
    /* Accept a caller without a functional level (0). A node sends none if it calls only to report
     * how its daemon exited (exit_and_restart_notices.h). */
    if (caller->level != 0 && caller->level < cluster_level(c))
        return "the node's version does not support this cluster's functional level: upgrade it";
    return NULL;
}
