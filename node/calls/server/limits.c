/* Clients cannot cost this node its lease:
 * - Clients are served in 4 ms slices.
 * - An identity's calls count against its limits even after it disconnects.
 * - History and log queries get two threads each, and concurrent queries to all nodes are
 *   merged.
 * - Reconnecting peers have their own handshake queue. A false claim to be a peer delays only
 *   peers with the same source address. */
#include "node/calls/server/limits.h"

#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "api/calls.h"
#include "base/error.h"
#include "base/log/log.h"
#include "net/rpc/gate.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/replica/replica.h"

enum {
    /* Descriptors for the node's own files and programs, and four connections to each node. */
    FILES_RESERVED = 128 + 4 * NODES_MAX,
    CONNECTIONS_MIN = 64,
    FOLLOWERS_MAX = 512,
    IDENTITY_FOLLOWERS_MAX = 128,
};

static const struct rpc_gate_limits default_limits = {
    .share_requests_max = 2048,
    .share_request_bytes_max = 4 << 20,
    .share_unread_bytes_max = 16 << 20,
    .share_bytes_max = 192 << 20,
    .clients_bytes_max = 256 << 20,
    .unauthorized_bytes_max = 64 << 20,
    .unauthorized_frame_bytes_max = 64 << 10,
    .message_ms = 30000,
    .unauthorized_ms = 10000,
    .unread_ms = 30000,
    .idle_ms = 3600 * 1000,
};

static const char *const peer_methods[] = {"peer.hello", "raft.connect", NULL};

static unsigned connections_max(void)
{
    struct rlimit files = {.rlim_cur = LIMITS_OPEN_FILES};

    getrlimit(RLIMIT_NOFILE, &files);
    if (files.rlim_cur >= LIMITS_OPEN_FILES)
        return LIMITS_OPEN_FILES - FILES_RESERVED;
    return files.rlim_cur > FILES_RESERVED + CONNECTIONS_MIN
               ? (unsigned)files.rlim_cur - FILES_RESERVED
               : CONNECTIONS_MIN;
}

static enum rpc_rank compute_connection_priority(const struct connection *c)
{
    const struct author *who = &c->caller.author;
    char fault[PARAMS_FAULT_BYTES];
    uint32_t code;

    if (c->caller.is_node)
        return RPC_RANK_PEER;
    if (who->kind == AUTHOR_ROOT)
        return RPC_RANK_LOCAL;
    /* Rank a service as a client: it stays connected to renew its lock. */
    if (c->caller.service_of != 0)
        return RPC_RANK_CLIENT;
    code = permission_check_access(c->api, who, ACCESS_READ, fault);
    /* A client keeps its priority while this node cannot check permissions. But a web user must not
     * inherit root's priority from a connection that root has opened. */
    if (code == ERROR_NOT_READY)
        return c->rank == RPC_RANK_LOCAL ? RPC_RANK_CLIENT : c->rank;
    return code == 0 ? RPC_RANK_CLIENT : RPC_RANK_UNAUTHORIZED;
}

/* Get the name under which a client's quota is counted. Anybody can generate TLS keys, so a key
 * that is not in the access list is counted by its host, like a caller without a key. */
static struct author_text get_client_quota_name(const struct connection *c)
{
    const struct author *who = &c->caller.author;
    struct author_text name = author_name(replica_cluster(c->api->config.replica), who);
    const char *colon = who->address != NULL ? strrchr(who->address, ':') : NULL;

    if (colon != NULL && (strcmp(name.text, "anonymous") == 0 ||
                          strncmp(name.text, "sha256:", strlen("sha256:")) == 0))
        snprintf(name.text, sizeof name.text, "host %.*s", (int)(colon - who->address),
                 who->address);
    return name;
}

void limits_update_priority(struct connection *c)
{
    c->rank = compute_connection_priority(c);
    c->is_over_limit = !rpc_set_connection_class(c->rpc, c->rank, get_client_quota_name(c).text);
}

static void recheck_connection_priority(struct rpc_conn *conn, void *)
{
    struct connection *c = rpc_conn_user(conn);

    if (c == NULL)
        return;
    if (c->caller.author.kind == AUTHOR_CLUSTER)
        connection_identify(c);
    if (c->is_over_limit || compute_connection_priority(c) != c->rank)
        limits_update_priority(c);
}

static void on_connection_dropped(struct rpc_conn *conn, const char *topic, const char *reason,
                                  void *data)
{
    const struct api *a = data;
    const struct connection *c = rpc_conn_user(conn); /* NULL for a Raft connection. */
    struct author_text who = {"a node"};
    char outcome[320];

    if (c != NULL && c->caller.author.kind == AUTHOR_CLUSTER) /* The caller is not yet known. */
        who = (struct author_text){"anonymous"};
    else if (c != NULL)
        who = author_name(replica_cluster(a->config.replica), &c->caller.author);
    snprintf(outcome, sizeof outcome, "%s; connection closed", reason);
    audit_log_add(a->audit_log,
                  &(struct audit_log_entry){AUDIT_LOG_REFUSAL, who.text,
                                            rpc_conn_is_local(conn) ? NULL : rpc_conn_peer(conn),
                                            topic, outcome});
}

static bool refuse_as_busy(const struct request *r, const char *why)
{
    audit_request(r, AUDIT_LOG_REFUSAL, why);
    rpc_reply_error(r->rpc, RPC_S_SERVER_TOO_BUSY, why);
    return true;
}

bool limits_refuse_call(const struct request *r)
{
    /* Without authentication, a peer looks like any client until its first call is accepted. */
    if (!connection_of(r)->is_over_limit || method_is_internal(r->method))
        return false;
    return refuse_as_busy(
        r, "you have reached this node's connection limit: close some connections, or "
           "ask another node");
}

bool limits_refuse_subscriber(const struct request *r)
{
    const struct connection *c = connection_of(r);
    bool is_root = c->rank == RPC_RANK_LOCAL;

    if (c->follows ||
        ((is_root || r->api->follower_count < FOLLOWERS_MAX) &&
         rpc_gate_add_subscriber(c->rpc, is_root ? FOLLOWERS_MAX : IDENTITY_FOLLOWERS_MAX)))
        return false;
    return refuse_as_busy(
        r, "too many connections subscribe to events on this node: close some, or ask another "
           "node");
}

void limits_defer_work_within_quota(struct rpc_request *r, void (*work)(void *data), void *data)
{
    rpc_defer_work_within_quota(r, work, data);
}

/* Return memory after a flood of calls. free() returns only the end of the heap, not its holes. */
static void trim_heap(void *data)
{
    const struct api *a = data;

    loop_latency_begin_task(a->config.gap, "releasing free memory");
    malloc_trim(0);
}

void limits_open(struct api *a)
{
    struct rpc_gate_config config = {.loop = a->config.loop,
                                     .limits = default_limits,
                                     .peer_methods = peer_methods,
                                     .judge = recheck_connection_priority,
                                     .dropped = on_connection_dropped,
                                     .relieved = trim_heap,
                                     .data = a};

    config.limits.connections_max = connections_max();
    if (config.limits.connections_max < LIMITS_OPEN_FILES - FILES_RESERVED)
        log_info("api", "the open file limit allows only %u client connections",
                 config.limits.connections_max);
    a->gate = rpc_gate_open(&config);
    rpc_server_set_gate(a->unix_server, a->gate);
}

void limits_close(struct api *a)
{
    rpc_gate_close(a->gate);
}
