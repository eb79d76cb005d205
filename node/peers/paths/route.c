#include "node/peers/paths/route.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/rpc/rpc.h"
#include "node/peers/datagrams.h"
#include "node/peers/peers.h"

enum {
    STEP_MS_MAX = 50,
    QUIET_MS_MAX = 250,
    SPARE_MS = 1000,    /* TCP probe interval of a spare path without UDP traffic. */
    ROUTINE_MS = 30000, /* TCP probe interval of a path with UDP traffic. */
    FAILED_DIALS_MAX = 8,
};

struct route_path {
    struct route *route;
    char *address; /* HOST:PORT */
    char host[46];
    struct rpc_dial *probe;
    /* Times on the loop's clock; 0: never. */
    uint64_t probed_ms, connected_ms, datagram_ms;
    uint64_t unanswered_since_ms; /* Start of the first probe since the last success; 0: none. */
    bool has_failed;              /* The result of the last probe. */
};

struct route {
    const struct route_config *config;
    uint32_t id;
    uv_timer_t timer;
    struct route_path *paths[NODE_ADDRESSES_MAX];
    unsigned count;
    struct route_path *current;
    bool is_watched, must_check;
    unsigned dials; /* Connection attempts since the last success or change of path. */
    uint64_t dialled_ms, pinged_ms;
};

static void on_route_check_timer(uv_timer_t *timer);

static uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t get_round_trip_allowance_ms(const struct route *r)
{
    return min_u64(r->config->timing->heartbeat_ms, STEP_MS_MAX);
}

/* Get how long a healthy network path may go without an answer. */
static uint64_t get_path_silence_limit_ms(const struct route *r)
{
    return min_u64(r->config->timing->pulse_ms, QUIET_MS_MAX);
}

static void schedule_route_check(struct route *r)
{
    uv_timer_start(&r->timer, on_route_check_timer, 0, 0);
}

static bool is_connected(const struct route *r)
{
    bool is_tls;

    return peers_speak_tls(r->config->peers, r->id, &is_tls);
}

static bool path_works(const struct route_path *p)
{
    return p->connected_ms != 0 && !p->has_failed;
}

static void probe_cancel(struct route_path *p)
{
    if (p->probe != NULL)
        rpc_dial_cancel(p->probe);
    p->probe = NULL;
}

static void on_path_probe_done(struct rpc_conn *conn, uint32_t code, void *data)
{
    struct route_path *p = data, *current = p->route->current;

    p->probe = NULL;
    if (code == 0) {
        rpc_close(conn);
        p->connected_ms = uv_now(p->route->config->loop);
        p->unanswered_since_ms = 0;
    }
    /* A failed path works again, so the node may have restarted: probe the current path afresh. */
    if (code == 0 && p->has_failed && current->unanswered_since_ms != 0) {
        probe_cancel(current);
        current->unanswered_since_ms = current->probed_ms = 0;
        p->route->must_check = true;
    }
    p->has_failed = code != 0;
    schedule_route_check(p->route);
}

static void probe_begin(struct route_path *p, uint64_t now_ms)
{
    static const struct rpc_handlers none = {0};
    const struct route_config *c = p->route->config;
    const struct rpc_dial_options options = {
        .handlers = &none, .data = p, .connect_timeout_ms = c->timing->election_ms};
    struct address to;

    p->probed_ms = now_ms;
    if (p->unanswered_since_ms == 0)
        p->unanswered_since_ms = now_ms;
    if (p == p->route->current)
        p->route->must_check = false;
    if (address_parse(p->address, 0, &to) == 0)
        p->probe = rpc_dial(c->loop, &to, &options, on_path_probe_done);
}

/* Get when the network path `p` is to be probed next; UINT64_MAX: no probe is scheduled. */
static uint64_t get_next_probe_time(const struct route *r, const struct route_path *p)
{
    const struct route_path *current = r->current;
    uint64_t pause_ms = p == current ? get_path_silence_limit_ms(r) : SPARE_MS;
    uint64_t earliest_ms = p->probed_ms != 0 ? p->probed_ms + pause_ms : 0;
    /* Datagrams go over all paths, so a spare one that falls silent is probed just as soon. */
    uint64_t silent_ms =
        p->datagram_ms + get_path_silence_limit_ms(r) + 2 * get_round_trip_allowance_ms(r);

    if (p->probe != NULL)
        return UINT64_MAX;
    if (p != current && current->unanswered_since_ms != 0 && p->probed_ms <= current->probed_ms)
        return current->probed_ms + get_round_trip_allowance_ms(r);
    if (p == current && r->must_check)
        return earliest_ms;
    if (!r->is_watched)
        return UINT64_MAX;
    if (!path_works(p) || silent_ms < earliest_ms)
        return earliest_ms;
    return min_u64(silent_ms, p->probed_ms + ROUTINE_MS);
}

/* Record which network paths have answered UDP packets, and send a UDP ping if the current one is
 * quiet: that is cheaper than a TCP probe. Returns the time of the next poll. */
static uint64_t poll_datagram_answers(struct route *r, uint64_t now_ms)
{
    struct datagrams *datagrams = peers_get_datagrams(r->config->peers);
    struct datagram_path heard[DATAGRAM_PATHS_MAX];
    unsigned count = datagrams_list_path_states(datagrams, r->id, heard);

    for (unsigned i = 0; i < count; i++)
        for (unsigned k = 0; k < r->count; k++)
            if (strcmp(heard[i].address, r->paths[k]->host) == 0)
                r->paths[k]->datagram_ms = heard[i].answered_ms;
    if (!r->is_watched || !is_connected(r))
        return UINT64_MAX;
    if (r->pinged_ms < r->current->datagram_ms)
        r->pinged_ms = r->current->datagram_ms;
    if (now_ms >= r->pinged_ms + get_path_silence_limit_ms(r) + get_round_trip_allowance_ms(r)) {
        datagrams_send(datagrams, r->id, DATAGRAM_PROBE, NULL, 0);
        r->pinged_ms = now_ms;
    }
    return r->pinged_ms + get_path_silence_limit_ms(r) + get_round_trip_allowance_ms(r);
}

static void switch_path(struct route *r, struct route_path *p, const char *from)
{
    r->current = p;
    r->dials = 0;
    r->config->moved(r->id, from, p->address, r->config->data);
}

/* Get the next path, round robin, that has answered after `since_ms`; NULL: none. */
static struct route_path *next_working_path(const struct route *r, uint64_t since_ms)
{
    unsigned at = 0;

    while (r->paths[at] != r->current)
        at++;
    for (unsigned i = 1; i < r->count; i++) {
        struct route_path *p = r->paths[(at + i) % r->count];

        if (p->unanswered_since_ms == 0 && p->connected_ms > since_ms)
            return p;
    }
    return NULL;
}

/* Switch to another network path if the current one is dead. Returns when to check again. */
static uint64_t fail_over_if_dead(struct route *r, uint64_t now_ms)
{
    const struct route_path *p = r->current;
    struct route_path *other = next_working_path(r, p->unanswered_since_ms);

    if (is_connected(r) || p->has_failed)
        r->dials = 0;
    if (other == NULL)
        return UINT64_MAX;
    /* Connections keep failing though probes succeed: a duplicate address, or too small an MTU. */
    if (p->unanswered_since_ms == 0 && r->dials > FAILED_DIALS_MAX)
        switch_path(r, other, NULL);
    /* Ignore a lost TCP probe while UDP is answered and the connections stay up. */
    if (p->unanswered_since_ms == 0 || (p->datagram_ms + get_path_silence_limit_ms(r) > now_ms &&
                                        r->dialled_ms + SPARE_MS < now_ms))
        return UINT64_MAX;
    if (now_ms < p->unanswered_since_ms + 2 * get_round_trip_allowance_ms(r))
        return p->unanswered_since_ms + 2 * get_round_trip_allowance_ms(r);
    switch_path(r, other, p->address);
    return UINT64_MAX;
}

static void on_route_check_timer(uv_timer_t *timer)
{
    struct route *r = timer->data;
    uint64_t now_ms = uv_now(r->config->loop);
    uint64_t next_ms = poll_datagram_answers(r, now_ms);

    next_ms = min_u64(next_ms, fail_over_if_dead(r, now_ms));
    for (unsigned i = 0; i < r->count; i++)
        if (get_next_probe_time(r, r->paths[i]) <= now_ms)
            probe_begin(r->paths[i], now_ms);
    for (unsigned i = 0; i < r->count; i++)
        next_ms = min_u64(next_ms, get_next_probe_time(r, r->paths[i]));
    if (next_ms != UINT64_MAX)
        uv_timer_start(timer, on_route_check_timer, next_ms > now_ms ? next_ms - now_ms : 1, 0);
}

static void paths_free(struct route *r)
{
    for (unsigned i = 0; i < r->count; i++) {
        if (r->paths[i] == NULL)
            continue;
        probe_cancel(r->paths[i]);
        free(r->paths[i]->address);
        free(r->paths[i]);
    }
}

static struct route_path *reuse_or_create_path(struct route *r, const char *address)
{
    struct route_path *p;

    for (unsigned i = 0; i < r->count; i++) {
        p = r->paths[i];
        if (p != NULL && strcmp(p->address, address) == 0) {
            r->paths[i] = NULL;
            return p;
        }
    }
    p = xcalloc(1, sizeof *p);
    *p = (struct route_path){.route = r, .address = xstrdup(address)};
    return p;
}

void route_update(struct route *r, const char *configured, const struct node_addresses *all,
                  bool is_watched)
{
    struct route_path *paths[NODE_ADDRESSES_MAX] = {0};
    bool was_first = r->current == r->paths[0], stays = false;
    char text[300];

    assert(all->count > 0);
    for (unsigned i = 0; i < all->count; i++) {
        struct address to = {.port = all->port};

        memcpy(to.host, all->hosts[i], sizeof all->hosts[i]);
        paths[i] =
            reuse_or_create_path(r, i == 0 ? configured : address_format(&to, text, sizeof text));
        memcpy(paths[i]->host, all->hosts[i], sizeof all->hosts[i]);
        stays |= paths[i] == r->current;
    }
    /* If the node's configured address has changed, it may have moved: drop the current path. */
    stays &= r->paths[0] == NULL;
    paths_free(r);
    memcpy(r->paths, paths, sizeof paths);
    r->count = all->count;
    r->is_watched = is_watched;
    if (was_first)
        r->current = paths[0];
    else if (!stays)
        switch_path(r, paths[0], NULL);
    schedule_route_check(r);
}

void route_schedule_probe(struct route *r)
{
    r->must_check = true;
    schedule_route_check(r);
}

const char *route_get_connect_address(struct route *r, const char *configured)
{
    if (strcmp(configured, r->paths[0]->address) != 0)
        return configured;
    r->dials++;
    r->dialled_ms = uv_now(r->config->loop);
    route_schedule_probe(r);
    return r->current->address;
}

enum path_verdict route_get_path_status(const struct route *r, const char *host)
{
    const struct route_path *p = host == NULL ? r->paths[0] : NULL;
    bool node_answers = false;

    for (unsigned i = 0; i < r->count; i++) {
        node_answers |= path_works(r->paths[i]);
        if (host != NULL && strcmp(r->paths[i]->host, host) == 0)
            p = r->paths[i];
    }
    if (p == NULL || !r->is_watched)
        return PATH_UNUSED;
    if (path_works(p))
        return PATH_WORKS;
    return p->has_failed && node_answers ? PATH_FAILS : PATH_UNKNOWN;
}

struct route *route_open(const struct route_config *config, uint32_t id)
{
    struct route *r = xcalloc(1, sizeof *r);

    *r = (struct route){.config = config, .id = id};
    uv_timer_init(config->loop, &r->timer);
    r->timer.data = r;
    return r;
}

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

void route_close(struct route *r)
{
    paths_free(r);
    uv_close((uv_handle_t *)&r->timer, on_closed);
}
