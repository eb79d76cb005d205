#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "net/rpc/gate_private.h"
#include "net/socket.h"

enum {
    GREETING_BYTES = 512,
    /* A node opens several connections at once. Up to this many are never closed to free slots. */
    EXPECTED_CONNECTIONS = 8,
    PEER_REQUESTS_MAX = 8192,
    /* Without this limit, the kernel keeps megabytes for each client that does not read. */
    UNSENT_BYTES_MAX = 128 << 10,
    UNACKNOWLEDGED_MS_MAX = 60000,
};

/* ------------------------------------------------------- quotas of clients */

static struct rpc_share *find_client_quota(struct lane *lane, const char *name)
{
    struct rpc_share *s;

    HASH_FIND_STR(lane->shares, name, s);
    return s;
}

void client_quota_free_if_unused(struct rpc_share *s)
{
    if (s->conns != NULL || s->orphans != NULL || s == s->gate->serving)
        return;
    assert(s->ready == NULL && s->requests == 0 && s->held_bytes == 0);
    HASH_DEL(s->lane->shares, s);
    free(s->name);
    free(s);
}

static void remove_connection_from_quota(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;
    struct rpc_share *s = slot->share;

    if (s == NULL)
        return;
    dequeue_ready_connection(c);
    DL_DELETE2(s->conns, c, slot.prev, slot.next);
    s->conn_count--;
    s->kept_count -= slot->kept;
    s->requests -= slot->requests;
    s->request_bytes -= slot->request_bytes;
    s->held_bytes -= slot->held_bytes;
    s->lane->conn_count--;
    s->lane->held_bytes -= slot->held_bytes;
    slot->requests = 0;
    slot->request_bytes = slot->held_bytes = 0;
    slot->share = NULL;
    client_quota_resume_reading(s);
    client_quota_free_if_unused(s);
}

/* Assign connection `c` to the quota `name`; rpc_update_quota_usage() then charges that quota. */
static void move_connection_to_quota(struct rpc_conn *c, enum lane_kind kind, const char *name)
{
    struct lane *lane = &c->slot.gate->lanes[kind];
    struct rpc_share *s = find_client_quota(lane, name);

    if (s != NULL && s == c->slot.share)
        return;
    remove_connection_from_quota(c);
    if (s == NULL) {
        s = xcalloc(1, sizeof *s);
        s->name = xstrdup(name);
        s->gate = c->slot.gate;
        s->lane = lane;
        HASH_ADD_KEYPTR(hh, lane->shares, s->name, strlen(s->name), s);
    }
    DL_APPEND2(s->conns, c, slot.prev, slot.next);
    s->conn_count++;
    s->kept_count += c->slot.kept;
    lane->conn_count++;
    c->slot.share = s;
}

/* --------------------------------------------------------------- unauthorized clients */

/* Get the remote IP address of a connection, or "uid N" for a Unix socket. */
static void format_remote_host(const struct rpc_conn *c, char host[HOST_BYTES_MAX])
{
    const char *colon = strrchr(c->peer, ':');

    if (c->local)
        snprintf(host, HOST_BYTES_MAX, "uid %ld", c->uid);
    else
        snprintf(host, HOST_BYTES_MAX, "%.*s", colon != NULL ? (int)(colon - c->peer) : 0, c->peer);
}

static bool connection_is_from_node_host(const struct rpc_conn *c)
{
    char host[HOST_BYTES_MAX];

    format_remote_host(c, host);
    for (unsigned i = 0; i < PEER_HOSTS_MAX && host[0] != '\0'; i++)
        if (strcmp(c->slot.gate->peer_hosts[i], host) == 0)
            return true;
    return false;
}

/* Assign an unauthorized connection to a quota of its host. Connections that have sent nothing,
 * that claim to be nodes, and all others have separate quotas, so a flood affects only its kind. */
static void move_to_unauthorized_quota(struct rpc_conn *c, enum lane_kind lane, const char *kind)
{
    char host[HOST_BYTES_MAX], name[2 * HOST_BYTES_MAX];

    format_remote_host(c, host);
    snprintf(name, sizeof name, "%s %s", kind, host);
    move_connection_to_quota(c, lane, name);
}

static bool connection_claims_to_be_node(const struct rpc_conn *c)
{
    const char *const *method = c->slot.gate->config.peer_methods;
    char first[GREETING_BYTES];
    uv_os_fd_t fd = -1;
    ssize_t len;

    uv_fileno((uv_handle_t *)c->stream, &fd);
    len = c->local ? 0 : recv(fd, first, sizeof first, MSG_PEEK | MSG_DONTWAIT);
    if (len <= 0)
        return false;
    if (first[0] == TLS_FIRST_BYTE)
        return memmem(first, (size_t)len, TLS_PEER_PROTOCOL, strlen(TLS_PEER_PROTOCOL)) != NULL;
    for (; method != NULL && *method != NULL; method++)
        if (memmem(first, (size_t)len, *method, strlen(*method)) != NULL)
            return true;
    return false;
}

void classify_connection_by_first_bytes(struct rpc_conn *c)
{
    if (c->slot.greeted || c->slot.rank != RPC_RANK_UNAUTHORIZED)
        return;
    c->slot.greeted = true;
    if (connection_claims_to_be_node(c))
        move_to_unauthorized_quota(
            c, connection_is_from_node_host(c) ? LANE_EXPECTED : LANE_UNAUTHORIZED, "peer");
    else
        move_to_unauthorized_quota(c, LANE_UNAUTHORIZED, "caller");
}

/* -------------------------------------------------------- connection limit */

unsigned count_limited_connections(const struct rpc_gate *g)
{
    unsigned count = 0;

    for (unsigned i = 0; i < LANE_COUNT; i++)
        count += g->lanes[i].conn_count;
    return count;
}

static void drop_oldest_unauthorized(struct rpc_gate *g)
{
    struct rpc_share *most = g->lanes[LANE_UNAUTHORIZED].shares;

    assert(most != NULL); /* The connection just accepted is unauthorized, so one exists. */
    for (struct rpc_share *s = most; s != NULL; s = s->hh.next)
        if (s->conn_count > most->conn_count)
            most = s;
    for (struct rpc_share *s = g->lanes[LANE_EXPECTED].shares; s != NULL; s = s->hh.next)
        if (s->conn_count > most->conn_count && s->conn_count > EXPECTED_CONNECTIONS)
            most = s;
    rpc_drop(most->conns, "no room", "is not authorized, and all %u connections are in use",
             g->config.limits.connections_max);
}

static bool has_slot_for_client(struct rpc_gate *g, enum rpc_rank rank, const char *name)
{
    unsigned max = g->config.limits.connections_max;
    struct lane *lane = &g->lanes[LANE_CLIENTS];
    const struct rpc_share *s = find_client_quota(lane, name);

    if (rank == RPC_RANK_LOCAL)
        return lane->conn_count < max - max / 8;
    return lane->conn_count < max - max / 4 && (s == NULL || s->conn_count < max / 2);
}

void rpc_start_limiting_connection(struct rpc_conn *c, struct rpc_gate *g)
{
    uv_os_fd_t fd = -1;

    c->slot.gate = g;
    move_to_unauthorized_quota(c, LANE_UNAUTHORIZED, "silent");
    if (!c->local && uv_fileno((uv_handle_t *)c->stream, &fd) == 0)
        socket_limit_unsent(fd, UNSENT_BYTES_MAX, UNACKNOWLEDGED_MS_MAX);
    start_connection_timeout_timer(g);
}

void rpc_enforce_connection_limit(struct rpc_conn *c)
{
    struct rpc_gate *g = c->slot.gate;

    if (c->slot.share == NULL)
        return;
    if (count_limited_connections(g) > g->config.limits.connections_max)
        drop_oldest_unauthorized(g);
    if (c->local)
        rpc_reclassify_connection(c);
}

void rpc_stop_limiting_connection(struct rpc_conn *c)
{
    if (c->slot.gate != NULL)
        c->slot.gate->ended_lately++;
    remove_connection_from_quota(c);
    c->slot.gate = NULL;
}

/* -------------------------------------------------- classes of connections */

void rpc_reclassify_connection(struct rpc_conn *c)
{
    if (c->slot.share != NULL && c->state == RPC_OPEN &&
        (c->tls.phase == RPC_PLAIN || c->tls.phase == RPC_SECURE))
        c->slot.gate->config.judge(c, c->slot.gate->config.data);
}

static void exempt_node_from_quotas(struct rpc_conn *c)
{
    struct rpc_gate *g = c->slot.gate;
    uv_os_fd_t fd = -1;

    if (!connection_is_from_node_host(c))
        format_remote_host(c, g->peer_hosts[g->peer_host_next++ % PEER_HOSTS_MAX]);
    if (!c->local && uv_fileno((uv_handle_t *)c->stream, &fd) == 0)
        socket_limit_unsent(fd, 0, UNACKNOWLEDGED_MS_MAX);
    remove_connection_from_quota(c);
    /* Allow a node more requests, so that the client calls it forwards do not block its own. */
    c->limits.in_flight_max = PEER_REQUESTS_MAX;
}

bool rpc_set_connection_class(struct rpc_conn *c, enum rpc_rank rank, const char *share)
{
    struct rpc_slot *slot = &c->slot;
    bool is_client = rank == RPC_RANK_CLIENT || rank == RPC_RANK_LOCAL;

    if (slot->share == NULL ||
        (rank == slot->rank && (!is_client || strcmp(share, slot->share->name) == 0)))
        return true;
    if (is_client && slot->rank == RPC_RANK_UNAUTHORIZED &&
        !has_slot_for_client(slot->gate, rank, share))
        return false;
    slot->rank = rank;
    slot->greeted = true;
    slot->unauthorized_ms = 0;
    if (is_client)
        move_connection_to_quota(c, LANE_CLIENTS, share);
    else if (rank == RPC_RANK_UNAUTHORIZED)
        move_to_unauthorized_quota(c, LANE_UNAUTHORIZED, "caller");
    else
        exempt_node_from_quotas(c);
    rpc_turn_schedule(c); /* Queue the connection again: a change of quota dequeues it. */
    return true;
}

bool rpc_gate_add_subscriber(struct rpc_conn *c, unsigned share_max)
{
    struct rpc_share *s = c->slot.share;

    if (s == NULL || c->slot.kept)
        return true;
    if (s->kept_count >= share_max)
        return false;
    s->kept_count++;
    c->slot.kept = true;
    return true;
}

void rpc_report_dropped_connection(struct rpc_conn *c, const char *topic, const char *reason)
{
    c->slot.gate->config.dropped(c, topic, reason, c->slot.gate->config.data);
}

/* --------------------------------------------------------------- lifecycle */

struct rpc_gate *rpc_gate_open(const struct rpc_gate_config *config)
{
    struct rpc_gate *g = xcalloc(1, sizeof *g);

    g->config = *config;
    gate_schedule_init(g);
    loop_timer_init(&g->sweep, config->loop, g);
    uv_unref((uv_handle_t *)&g->sweep.handle);
    g->handles_open = 4;
    return g;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct rpc_gate *g = handle->data;

    if (--g->handles_open == 0)
        free(g);
}

void rpc_gate_close(struct rpc_gate *g)
{
    assert(count_limited_connections(g) == 0);
    g->closing = true;
    for (struct rpc_share *s = g->lanes[LANE_CLIENTS].shares, *next; s != NULL; s = next) {
        struct rpc_request *r, *after;

        next = s->hh.next;
        DL_FOREACH_SAFE(s->orphans, r, after)
        rpc_release_orphaned_request(r); /* Releasing the last request frees `s`. */
    }
    uv_close((uv_handle_t *)&g->idle, on_handle_closed);
    uv_close((uv_handle_t *)&g->check, on_handle_closed);
    uv_close((uv_handle_t *)&g->pause, on_handle_closed);
    uv_close((uv_handle_t *)&g->sweep.handle, on_handle_closed);
}
