#include "base/format/reason.h"
#include "node/calls/server/api.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/limits.h"
#include "node/calls/server/server.h"
#include "node/calls/server/tcp_listeners.h"
#include "node/host/config/config.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "node/status/views/view_pair.h"

enum { SOCKET_MODE = 0666 }; /* The socket is open to all: dispatch.c checks each call. */

static bool describe_pair_without_quorum(const struct api *a, char *message, size_t size)
{
    const struct view v = api_view(a, replica_cluster(a->config.replica));
    const struct pair p = view_get_pair(&v);
    [[gnu::cleanup(arena_release)]] struct arena arena = {0};

    if (consensus_leader(a->consensus) != 0) /* The tiebreaker is not the cause. */
        return false;
    const struct pair_message m = pair_explain_no_quorum(&p, &arena);
    if (m.text != NULL)
        snprintf(message, size, "%s: %s", m.text, m.advice);
    return m.text != NULL;
}

bool api_describe_refusal(const struct api *a, char *message, size_t size)
{
    struct consensus_server server;

    for (unsigned i = 0; a->consensus != NULL && consensus_server_at(a->consensus, i, &server);
         i++) {
        const char *refusal = peers_refusal(a->config.peers, server.id);

        if (refusal == NULL)
            continue;
        snprintf(message, size, FORMAT_REFUSED_BY_PEER,
                 replica_label(a->config.replica, server.id).text, refusal);
        return true;
    }
    return a->consensus != NULL && describe_pair_without_quorum(a, message, size);
}

uint32_t api_read_failure(const struct api *a, uint32_t code, char *message, size_t size)
{
    message[0] = '\0';
    if (code == ERROR_CLUSTER_NO_QUORUM)
        (void)api_describe_refusal(a, message, size);
    if (code != ERROR_DISK_FULL)
        return code;
    snprintf(message, size,
             FORMAT_LOG_STALLED ": %s is full or too slow. Free some space there; until then "
                                "ask another node, or this one with --stale",
             a->config.file->data_dir);
    return ERROR_TIMEOUT; /* Programs that get this code ask another node. */
}

unsigned api_timeout(const struct value *params)
{
    uint32_t ms = CALL_TIMEOUT_MS;

    if (value_get_u32(params, "timeout_ms", &ms) && ms > CALL_TIMEOUT_MS_MAX)
        ms = CALL_TIMEOUT_MS_MAX;
    return ms;
}

/* ---------------------------------------------------------------- connections */

static void on_accepted(struct rpc_conn *conn, void *data)
{
    struct api *a = data;
    struct connection *c = xcalloc(1, sizeof *c);

    c->api = a;
    c->rpc = conn;
    c->accepted_ms = clock_slewed_ms();
    c->caller = (struct caller){.address = rpc_conn_peer(conn)};
    c->next = a->connections;
    c->at = &a->connections;
    if (c->next != NULL)
        c->next->at = &c->next;
    a->connections = c;
    rpc_conn_set_user(conn, c);
}

void stop_following_events(struct connection *c)
{
    if (!c->follows)
        return;
    c->follows = false;
    c->api->follower_count--;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a head is alone, or has a next. */
    DL_DELETE2(c->api->followers, c, prev_follower, next_follower);
}

static void connection_end(struct connection *c)
{
    *c->at = c->next;
    if (c->next != NULL)
        c->next->at = c->at;
    stop_following_events(c);
    arena_release(&c->web_user);
    free(c->dismissal.why);
    free(c);
}

static void on_closed(struct rpc_conn *conn, uint32_t, void *)
{
    if (rpc_conn_user(conn) != NULL)
        connection_end(rpc_conn_user(conn));
}

struct connection *connection_of(const struct request *r)
{
    return rpc_conn_user(rpc_request_conn(r->rpc));
}

void connection_detach(const struct request *r, void (*done)(uv_stream_t *stream, void *data),
                       void *data)
{
    struct rpc_conn *conn = rpc_request_conn(r->rpc);
    struct connection *c = connection_of(r);

    rpc_reply(r->rpc, NULL);
    rpc_detach(conn, done, data);
    connection_end(c);
    rpc_conn_set_user(conn, NULL);
}

/* Hand the connection over to raft. on_closed() will not be called for it. */
void serve_raft(const struct request *r)
{
    struct rpc_conn *conn = rpc_request_conn(r->rpc);
    struct connection *c = connection_of(r);

    /* A call that waits is checked again later, by the caller of this connection. */
    if (rpc_conn_unanswered(conn) > 1) {
        api_refuse(r, ERROR_ACCESS_DENIED, "raft.connect must be the only call on its connection");
        return;
    }
    const char *refusal = consensus_accept(r->api->consensus, conn, r->rpc, r->params);
    if (refusal != NULL)
        audit_request(r, AUDIT_LOG_REFUSAL, refusal);
    connection_end(c);
    rpc_conn_set_user(conn, NULL);
}

static const struct rpc_handlers handlers = {
    .request = dispatch_request,
    .notification = dispatch_notification,
    .closed = on_closed,
};

/* ------------------------------------------------------------------ lifecycle */

/* Make the socket's directory. If that fails, listening on the socket fails, too, with a message
 * that names its path. */
static void make_dir_of(const char *socket)
{
    char *folder = xstrdup(socket);
    char *slash = strrchr(folder, '/');

    if (slash != NULL && slash != folder) {
        *slash = '\0';
        (void)mkdir(folder, 0755);
    }
    free(folder);
}

uint32_t api_open(const struct api_config *config, struct api **ret, char **ret_why)
{
    struct api *a = xcalloc(1, sizeof *a);
    struct address local = {.is_unix = true};

    a->config = *config;
    if (strlen(config->socket) >= sizeof local.host) {
        *ret_why = xasprintf("the socket's path is too long: %s", config->socket);
        free(a);
        return ERROR_FILENAME_EXCED_RANGE;
    }
    snprintf(local.host, sizeof local.host, "%s", config->socket);
    make_dir_of(config->socket);
    uint32_t code = rpc_server_open(config->loop, &local, SOCKET_MODE, NULL, &handlers, on_accepted,
                                    a, &a->unix_server);
    if (code != 0) {
        *ret_why = xasprintf("cannot listen on %s: %s", config->socket, error_text(code));
        goto failed;
    }
    limits_open(a);
    code = tcp_listeners_open(a, &handlers, on_accepted, ret_why);
    if (code != 0)
        goto failed;
    config->calls->open(a);
    a->audit_log = audit_log_open(config->loop);
    a->seen.complete_ms = clock_boot_ms();
    permission_recheck_open(a);
    loop_timer_init(&a->dismiss_timer, config->loop, a);
    *ret = a;
    return 0;

failed: /* The caller terminates the process, which closes the servers that are open. */
    free(a);
    return code;
}

void api_start(struct api *a, struct consensus *consensus)
{
    a->consensus = consensus;
}

void api_close(struct api *a)
{
    a->closing = true;
    a->config.calls->close(a);
    permission_recheck_close(a);
    uv_close((uv_handle_t *)&a->dismiss_timer.handle, NULL);
    audit_log_close(a->audit_log);
    rpc_server_close(a->unix_server);
    tcp_listeners_close(a);
    limits_close(a);
}

void api_free(struct api *a)
{
    assert(a->connections == NULL);
    recent_callers_release(&a->seen);
    audit_log_free(a->audit_log);
    a->config.calls->release(a);
    bytes_release(&a->overview.answer);
    free(a);
}
