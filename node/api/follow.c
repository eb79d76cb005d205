/* events.follow: clients get events on their connection as they happen. */
#include "base/log.h"
#include "net/msgpack.h"
#include "node/api/connection.h"
#include "node/api/handlers.h"
#include "node/api/private.h"
#include "node/api/rights.h"
#include "node/api/table.h"
#include "node/replica.h"

enum { EVENTS_WAITING_MAX = 16 << 20 }; /* Bytes of events that a follower may leave unread. */

static void send_event(const struct connection *c, const struct event *e)
{
    struct view v = api_view(c->api, replica_cluster(c->api->config.replica));
    struct bytes params = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &params);
    view_event(&v, e, c->with_candidates, &m.sink);
    rpc_notify(c->rpc, "event", &params);
    bytes_release(&params);
}

/* Send the events since `since` at once, all later ones when they happen. */
void serve_follow(const struct request *r)
{
    struct connection *c = connection_of(r);
    struct cluster *cluster = replica_cluster(r->api->config.replica);
    uint64_t since = cluster_index(cluster);
    struct bytes result = BYTES_INIT;
    struct msgpack_sink m;

    loop_gap_note(r->api->config.gap, r->method->name);
    value_get_uint(r->params, "since", &since);
    c->with_candidates = false;
    value_get_bool(r->params, "candidates", &c->with_candidates);
    msgpack_sink_init(&m, &result);
    sink_map(&m.sink, 0);
    rpc_reply(r->rpc, &result);
    bytes_release(&result);
    for (unsigned i = 0; i < cluster_event_count(cluster); i++)
        if (cluster_event(cluster, i)->index > since)
            send_event(c, cluster_event(cluster, i));
    if (!c->follows)
        r->api->follower_count++;
    c->follows = true;
}

/* Disconnect a client that leaves too many events unread, and return true. Disconnecting limits the
 * memory that a slow client takes. The client can connect again, and ask with `since` for what it
 * has missed. */
static bool drop_if_behind(struct connection *c)
{
    size_t waiting = rpc_conn_waiting(c->rpc);

    if (waiting <= EVENTS_WAITING_MAX)
        return false;
    log_warn("api", "%s follows events and does not read them: %zu bytes wait; disconnected",
             c->caller.address, waiting);
    c->follows = false;
    c->api->follower_count--;
    rpc_close(c->rpc);
    return true;
}

void api_on_command(struct api *a)
{
    const struct cluster *cluster = replica_cluster(a->config.replica);
    unsigned count = cluster_change_count(cluster);

    if (a->closing || a->consensus == NULL)
        return;
    rights_review(a); /* Before the events: a caller does not get those of its own removal. */
    if (a->follower_count == 0)
        return;
    for (struct connection *c = count > 0 ? a->connections : NULL; c != NULL; c = c->next)
        for (unsigned i = 0; c->follows && !drop_if_behind(c) && i < count; i++)
            send_event(c, cluster_change(cluster, i));
}

void api_on_restored(struct api *a)
{
    if (!a->closing && a->consensus != NULL)
        rights_review(a);
}
