/* Schedules RPC connections. The poll only notes that one is readable. The scheduler (gate) does
 * all work for it later in the same loop iteration: reading, handshake, handlers, deferred answers,
 * writing. So the gate can measure that work, and stop.
 *
 * The clients (shares) of a priority class (lane) are served by deficit round robin: each round
 * allows a share SLICE_NS, and a share that has used more sits out rounds.
 *
 * Equal time is not enough for a client that makes one call after another: its call needs several
 * loop iterations, and in each it would wait for a share with many calls (a "crowd"). So while such
 * a "modest" share is active, crowds are served only in the first quarter of each period. Most of
 * its calls then meet an idle loop. */
#include <poll.h>
#include <stdlib.h>

#include "base/error.h"
#include "net/rpc/gate_private.h"

enum {
    SLICE_NS = 100000,
    /* Time for serving clients per loop iteration. A single busy client gets TURN_NS, so that many
     * of its changes are batched into one Raft entry. Several get SHORT_TURN_NS, for low latency:
     * each API call needs a few iterations. */
    TURN_NS = RPC_GATE_TURN_US * 1000,
    SHORT_TURN_NS = 200000,
    CONTENDED_NS = 100000000,
    UNAUTHORIZED_PART = 4, /* Unauthorized clients get 1/4 of the loop's time. */
    /* The CPU credit of unauthorized clients is capped, to allow only a few TLS handshakes in a
     * burst. Debt is capped, too, because it may include time in which this thread did not run. */
    CREDIT_NS_MAX = 10000000,
    DEBT_NS_MAX = 50000000,
    /* A new connection jumps the queue this many times, which is enough for a TLS handshake. */
    FIRST_SERVICES = 4,
    MODEST_MAX = 8, /* A low-load client has at most this many connections, and requests. */
    CROWD_MIN = 64, /* A high-load client has this many requests plus ready connections. */
    MODEST_ACTIVE_NS = 3000000,
    PERIOD_NS = 16000000,
};

struct rpc_work {
    void (*run)(void *data);
    void *data;
    struct rpc_work *prev, *next;
};

static void on_idle(uv_idle_t *idle);
static void on_check(uv_check_t *check);

/* ------------------------------------------------------------------ queues */

static void start_scheduler_callbacks(struct rpc_gate *g)
{
    uv_idle_start(&g->idle, on_idle);
    uv_check_start(&g->check, on_check);
}

void rpc_queue_connection_for_service(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;
    struct rpc_share *s = slot->share;

    if (slot->queued)
        return;
    slot->queued = true;
    s->ready_count++;
    if (s->ready == NULL)
        DL_APPEND(s->lane->ready, s);
    /* Serve started TLS handshakes first; otherwise a connection flood would delay them all. */
    if (slot->rank == RPC_RANK_UNAUTHORIZED && slot->services > 0 &&
        slot->services < FIRST_SERVICES)
        DL_PREPEND2(s->ready, c, slot.ready_prev, slot.ready_next);
    else
        DL_APPEND2(s->ready, c, slot.ready_prev, slot.ready_next);
    start_scheduler_callbacks(slot->gate);
}

void dequeue_ready_connection(struct rpc_conn *c)
{
    struct rpc_share *s = c->slot.share;

    if (!c->slot.queued)
        return;
    c->slot.queued = false;
    s->ready_count--;
    DL_DELETE2(s->ready, c, slot.ready_prev, slot.ready_next);
    if (s->ready == NULL)
        DL_DELETE(s->lane->ready, s);
}

void rpc_queue_readable_connection(struct rpc_conn *c)
{
    /* Stop polling a socket that is reported readable twice, or the loop would spin. Not stopping
     * the first time saves a system call: most connections are served before the next poll. */
    if (c->slot.readable)
        uv_read_stop(c->stream);
    c->slot.readable = true;
    classify_connection_by_first_bytes(c);
    rpc_queue_connection_for_service(c);
}

/* ----------------------------------------------------------- deferred work */

void rpc_defer_work_within_quota(struct rpc_request *r, void (*work)(void *data), void *data)
{
    struct rpc_conn *c = r->conn;
    struct rpc_work *w;

    if (c == NULL || c->slot.share == NULL) {
        work(data);
        return;
    }
    w = xmalloc(sizeof *w);
    *w = (struct rpc_work){.run = work, .data = data};
    DL_APPEND(c->slot.works, w);
    rpc_queue_connection_for_service(c);
}

static void run_next_deferred_work(struct rpc_conn *c)
{
    struct rpc_work *first = c->slot.works;
    struct rpc_work w = *first;

    DL_DELETE(c->slot.works, first);
    free(first);
    w.run(w.data);
}

void rpc_gate_finish_deferred_work(struct rpc_conn *c)
{
    while (c->slot.works != NULL)
        run_next_deferred_work(c);
}

/* ---------------------------------------------------------- one connection */

bool rpc_time_slice_remains(const struct rpc_conn *c)
{
    const struct rpc_gate *g = c->slot.gate;

    return c->slot.share == NULL || (c->slot.share == g->serving && uv_hrtime() < g->slice_end_ns);
}

/* Return whether a client disconnected while it waited for its TLS handshake. Time wasted on such
 * handshakes would make the clients behind it time out, too. */
static bool client_hung_up_before_handshake(const struct rpc_conn *c)
{
    struct pollfd p = {.fd = -1, .events = POLLRDHUP};
    uint8_t first = 0;

    if (c->tls.phase != RPC_UNDECIDED || uv_fileno((uv_handle_t *)c->stream, &p.fd) != 0)
        return false;
    return poll(&p, 1, 0) > 0 && recv(p.fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) == 1 &&
           first == TLS_FIRST_BYTE;
}

static void conn_read(struct rpc_conn *c)
{
    c->slot.readable = false;
    if (client_hung_up_before_handshake(c))
        rpc_end(c, ERROR_CONNECTION_ABORTED);
    else
        rpc_read_now(c);
}

/* Serve connection `c` for one time slice. Each step makes some progress even if time is up. */
static void serve_connection_time_slice(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;

    slot->services += slot->readable && slot->services < FIRST_SERVICES;
    drop_connection_if_timed_out(c);
    for (bool go = true; go && slot->works != NULL && !connection_output_is_blocked(c);
         go = rpc_time_slice_remains(c))
        run_next_deferred_work(c);
    if (slot->readable && (c->state == RPC_DRAINING ||
                           (c->state == RPC_OPEN && !c->has_backlog && !rpc_is_stalled(c))))
        conn_read(c);
    else if (c->state == RPC_OPEN)
        rpc_dispatch(c);
    if (slot->share == NULL)
        return; /* The connection has closed, or is a node's and so has no quota. */
    dequeue_ready_connection(c);
    rpc_write_out(c);
    rpc_update_quota_usage(c);
    if (slot->share == NULL)
        return;
    if (c->state == RPC_DRAINING)
        rpc_read_start(c);
    if (slot->share != NULL &&
        ((slot->works != NULL && !connection_output_is_blocked(c)) ||
         (c->state == RPC_OPEN && (c->has_backlog || slot->readable) && !rpc_is_stalled(c))))
        rpc_queue_connection_for_service(c);
    else if (c->state == RPC_OPEN && !rpc_is_stalled(c))
        rpc_read_start(c); /* The write may have lifted the backpressure. */
}

/* --------------------------------------- serving each class of connections */

static bool busy_client_is_throttled(const struct rpc_share *s, uint64_t now_ns)
{
    const struct rpc_gate *g = s->gate;

    return now_ns < g->modest_until_ns && s != g->modest &&
           s->requests + s->ready_count >= CROWD_MIN && now_ns % PERIOD_NS >= PERIOD_NS / 4;
}

static bool class_has_ready_client(const struct lane *lane, uint64_t now_ns)
{
    for (const struct rpc_share *s = lane->ready; s != NULL; s = s->next)
        if (!busy_client_is_throttled(s, now_ns))
            return true;
    return false;
}

/* Choose the next client by deficit round robin. `lane` must have a client ready at `now_ns`. */
static struct rpc_share *pick_next_client(struct lane *lane, uint64_t now_ns)
{
    struct rpc_share *s;

    while ((s = lane->ready)->debt_ns > 0 || busy_client_is_throttled(s, now_ns)) {
        if (s->debt_ns > 0)
            s->debt_ns -= SLICE_NS;
        DL_DELETE(lane->ready, s);
        DL_APPEND(lane->ready, s);
    }
    return s;
}

static void track_client_contention(struct rpc_gate *g, const struct rpc_share *s, uint64_t now_ns)
{
    if (s != g->last_client) {
        g->last_client = s;
        g->contended_until_ns = now_ns + CONTENDED_NS;
    }
    if (s->conn_count <= MODEST_MAX && s->requests <= MODEST_MAX) {
        g->modest = s;
        g->modest_until_ns = now_ns + MODEST_ACTIVE_NS;
    }
}

/* Serve the next ready connection of the class `lane`. Returns the uv_hrtime() afterwards. */
static uint64_t serve_next_connection(struct rpc_gate *g, struct lane *lane, uint64_t now_ns)
{
    struct rpc_share *s = pick_next_client(lane, now_ns);
    struct rpc_conn *c = s->ready;
    uint64_t end_ns;

    if (quota_is_for_authorized_client(s))
        track_client_contention(g, s, now_ns);
    dequeue_ready_connection(c);
    g->serving = s;
    g->slice_end_ns = now_ns + SLICE_NS;
    serve_connection_time_slice(c);
    g->serving = NULL;
    end_ns = uv_hrtime();
    s->debt_ns += (int64_t)(end_ns - now_ns);
    if (s->debt_ns > DEBT_NS_MAX)
        s->debt_ns = DEBT_NS_MAX;
    client_quota_free_if_unused(s);
    return end_ns;
}

static uint64_t serve_authorized_clients(struct rpc_gate *g, uint64_t begin_ns)
{
    struct lane *lane = &g->lanes[LANE_CLIENTS];
    uint64_t now_ns = begin_ns;

    while (class_has_ready_client(lane, now_ns) &&
           now_ns - begin_ns < (now_ns < g->contended_until_ns ? SHORT_TURN_NS : TURN_NS))
        now_ns = serve_next_connection(g, lane, now_ns);
    return now_ns;
}

static uint64_t serve_unauthorized_clients(struct rpc_gate *g, struct lane *lane, uint64_t begin_ns)
{
    uint64_t now_ns = begin_ns;

    while (class_has_ready_client(lane, now_ns) && lane->credit_ns > 0 &&
           now_ns - begin_ns < SLICE_NS)
        now_ns = serve_next_connection(g, lane, now_ns);
    lane->credit_ns -= (int64_t)(now_ns - begin_ns);
    if (lane->credit_ns < -CREDIT_NS_MAX)
        lane->credit_ns = -CREDIT_NS_MAX;
    return now_ns;
}

static void add_cpu_credit(struct lane *lane, uint64_t passed_ns)
{
    lane->credit_ns += (int64_t)(passed_ns / UNAUTHORIZED_PART);
    if (lane->credit_ns > CREDIT_NS_MAX)
        lane->credit_ns = CREDIT_NS_MAX;
}

static void on_throttle_timer(uv_timer_t *timer)
{
    start_scheduler_callbacks(timer->data);
}

static void serve_ready_connections(struct rpc_gate *g)
{
    struct lane *expected = &g->lanes[LANE_EXPECTED], *unauthorized = &g->lanes[LANE_UNAUTHORIZED];
    const struct lane *clients = &g->lanes[LANE_CLIENTS];
    uint64_t now_ns = uv_hrtime();

    add_cpu_credit(expected, now_ns - g->credited_ns);
    add_cpu_credit(unauthorized, now_ns - g->credited_ns);
    g->credited_ns = now_ns;
    now_ns = serve_unauthorized_clients(g, expected, now_ns);
    now_ns = serve_authorized_clients(g, now_ns);
    now_ns = serve_unauthorized_clients(g, unauthorized, now_ns);
    if (g->closing || class_has_ready_client(clients, now_ns) ||
        (class_has_ready_client(expected, now_ns) && expected->credit_ns > 0) ||
        (class_has_ready_client(unauthorized, now_ns) && unauthorized->credit_ns > 0))
        return;
    uv_idle_stop(&g->idle);
    uv_check_stop(&g->check);
    if (expected->ready != NULL || clients->ready != NULL || unauthorized->ready != NULL)
        uv_timer_start(&g->pause, on_throttle_timer, 1, 0);
}

static void on_idle(uv_idle_t *idle)
{
    serve_ready_connections(idle->data);
}

static void on_check(uv_check_t *check)
{
    serve_ready_connections(check->data);
}

void gate_schedule_init(struct rpc_gate *g)
{
    uv_idle_init(g->config.loop, &g->idle);
    uv_check_init(g->config.loop, &g->check);
    uv_timer_init(g->config.loop, &g->pause);
    g->idle.data = g->check.data = g->pause.data = g;
}
