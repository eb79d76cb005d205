/* The poll only notes that a connection can be read. The gate does all work for it later in the
 * same loop iteration: reading, handshake, handlers, deferred answers, writing. So the gate can
 * measure that work, and stop.
 *
 * The shares of a lane take turns by deficit round robin: each round allows a share SLICE_NS, and a
 * share that has used more sits out rounds.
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
    /* The gate's time in one loop iteration is short while several shares are busy, because a call
     * needs a few iterations. It is long for one share alone, because the changes of an iteration
     * make one entry of the log. */
    TURN_NS = RPC_GATE_TURN_US * 1000,
    SHORT_TURN_NS = 200000,
    CONTENDED_NS = 100000000,
    UNAUTHORIZED_PART = 4, /* Of the loop's time: a quarter. */
    /* Credit has an upper limit so that it serves a few handshakes at once and no more. The lower
     * limits forgive time in which this thread did not run. */
    CREDIT_NS_MAX = 10000000,
    DEBT_NS_MAX = 50000000,
    /* A new connection goes first in its share this many times: enough for a handshake. */
    FIRST_SERVICES = 4,
    MODEST_MAX = 8, /* Connections of a modest share, and its requests. */
    CROWD_MIN = 64, /* Requests and waiting connections of a crowd, together. */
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

static void start_serving(struct rpc_gate *g)
{
    uv_idle_start(&g->idle, on_idle);
    uv_check_start(&g->check, on_check);
}

void rpc_gate_queue(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;
    struct rpc_share *s = slot->share;

    if (slot->queued)
        return;
    slot->queued = true;
    s->ready_count++;
    if (s->ready == NULL)
        DL_APPEND(s->lane->ready, s);
    /* Prefer handshakes that were begun, or in a flood of connections all would finish late. */
    if (slot->rank == RPC_RANK_UNAUTHORIZED && slot->services > 0 &&
        slot->services < FIRST_SERVICES)
        DL_PREPEND2(s->ready, c, slot.ready_prev, slot.ready_next);
    else
        DL_APPEND2(s->ready, c, slot.ready_prev, slot.ready_next);
    start_serving(slot->gate);
}

void gate_unqueue(struct rpc_conn *c)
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

void rpc_gate_readable(struct rpc_conn *c)
{
    /* A connection that still waits would end each poll at once. Stop polling it only now: most
     * connections are served before the next poll, and need no system call for that. */
    if (c->slot.readable)
        uv_read_stop(c->stream);
    c->slot.readable = true;
    gate_classify_first_bytes(c);
    rpc_gate_queue(c);
}

/* ----------------------------------------------------------- deferred work */

void rpc_gate_defer(struct rpc_request *r, void (*work)(void *data), void *data)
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
    rpc_gate_queue(c);
}

static void work_run_first(struct rpc_conn *c)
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
        work_run_first(c);
}

/* ---------------------------------------------------------- one connection */

bool rpc_gate_has_time(const struct rpc_conn *c)
{
    const struct rpc_gate *g = c->slot.gate;

    return c->slot.share == NULL || (c->slot.share == g->serving && uv_hrtime() < g->slice_end_ns);
}

/* Return whether a client has given up while it waited for its handshake. Handshakes with such
 * clients would make all later clients time out, too. */
static bool has_left_before_handshake(const struct rpc_conn *c)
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
    if (has_left_before_handshake(c))
        rpc_end(c, ERROR_CONNECTION_ABORTED);
    else
        rpc_read_now(c);
}

/* Do some work for `c`. Each step does something even if the time is over, so `c` never starves. */
static void conn_serve(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;

    slot->services += slot->readable && slot->services < FIRST_SERVICES;
    gate_check_timeouts(c);
    for (bool go = true; go && slot->works != NULL && !gate_is_backed_up(c);
         go = rpc_gate_has_time(c))
        work_run_first(c);
    if (slot->readable && (c->state == RPC_DRAINING ||
                           (c->state == RPC_OPEN && !c->has_backlog && !rpc_is_stalled(c))))
        conn_read(c);
    else if (c->state == RPC_OPEN)
        rpc_dispatch(c);
    if (slot->share == NULL)
        return; /* `c` has closed, or is a peer's and bypasses the gate. */
    gate_unqueue(c);
    rpc_write_out(c);
    rpc_gate_account(c);
    if (slot->share == NULL)
        return;
    if (c->state == RPC_DRAINING)
        rpc_read_start(c);
    if (slot->share != NULL &&
        ((slot->works != NULL && !gate_is_backed_up(c)) ||
         (c->state == RPC_OPEN && (c->has_backlog || slot->readable) && !rpc_is_stalled(c))))
        rpc_gate_queue(c);
    else if (c->state == RPC_OPEN && !rpc_is_stalled(c))
        rpc_read_start(c); /* The write may have ended a stall. */
}

/* ------------------------------------------------------------------- lanes */

static bool share_is_throttled(const struct rpc_share *s, uint64_t now_ns)
{
    const struct rpc_gate *g = s->gate;

    return now_ns < g->modest_until_ns && s != g->modest &&
           s->requests + s->ready_count >= CROWD_MIN && now_ns % PERIOD_NS >= PERIOD_NS / 4;
}

static bool lane_is_ready(const struct lane *lane, uint64_t now_ns)
{
    for (const struct rpc_share *s = lane->ready; s != NULL; s = s->next)
        if (!share_is_throttled(s, now_ns))
            return true;
    return false;
}

/* `lane` must be ready at `now_ns`. */
static struct rpc_share *lane_next(struct lane *lane, uint64_t now_ns)
{
    struct rpc_share *s;

    while ((s = lane->ready)->debt_ns > 0 || share_is_throttled(s, now_ns)) {
        if (s->debt_ns > 0)
            s->debt_ns -= SLICE_NS;
        DL_DELETE(lane->ready, s);
        DL_APPEND(lane->ready, s);
    }
    return s;
}

static void note_client_served(struct rpc_gate *g, const struct rpc_share *s, uint64_t now_ns)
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

/* Serve one connection of `lane`. Returns the time after that. */
static uint64_t lane_serve_one(struct rpc_gate *g, struct lane *lane, uint64_t now_ns)
{
    struct rpc_share *s = lane_next(lane, now_ns);
    struct rpc_conn *c = s->ready;
    uint64_t end_ns;

    if (share_is_of_clients(s))
        note_client_served(g, s, now_ns);
    gate_unqueue(c);
    g->serving = s;
    g->slice_end_ns = now_ns + SLICE_NS;
    conn_serve(c);
    g->serving = NULL;
    end_ns = uv_hrtime();
    s->debt_ns += (int64_t)(end_ns - now_ns);
    if (s->debt_ns > DEBT_NS_MAX)
        s->debt_ns = DEBT_NS_MAX;
    share_free_if_unused(s);
    return end_ns;
}

static uint64_t clients_serve(struct rpc_gate *g, uint64_t begin_ns)
{
    struct lane *lane = &g->lanes[LANE_CLIENTS];
    uint64_t now_ns = begin_ns;

    while (lane_is_ready(lane, now_ns) &&
           now_ns - begin_ns < (now_ns < g->contended_until_ns ? SHORT_TURN_NS : TURN_NS))
        now_ns = lane_serve_one(g, lane, now_ns);
    return now_ns;
}

static uint64_t unauthorized_serve(struct rpc_gate *g, struct lane *lane, uint64_t begin_ns)
{
    uint64_t now_ns = begin_ns;

    while (lane_is_ready(lane, now_ns) && lane->credit_ns > 0 && now_ns - begin_ns < SLICE_NS)
        now_ns = lane_serve_one(g, lane, now_ns);
    lane->credit_ns -= (int64_t)(now_ns - begin_ns);
    if (lane->credit_ns < -CREDIT_NS_MAX)
        lane->credit_ns = -CREDIT_NS_MAX;
    return now_ns;
}

static void lane_add_credit(struct lane *lane, uint64_t passed_ns)
{
    lane->credit_ns += (int64_t)(passed_ns / UNAUTHORIZED_PART);
    if (lane->credit_ns > CREDIT_NS_MAX)
        lane->credit_ns = CREDIT_NS_MAX;
}

static void on_pause_over(uv_timer_t *timer)
{
    start_serving(timer->data);
}

static void gate_serve(struct rpc_gate *g)
{
    struct lane *expected = &g->lanes[LANE_EXPECTED], *unauthorized = &g->lanes[LANE_UNAUTHORIZED];
    const struct lane *clients = &g->lanes[LANE_CLIENTS];
    uint64_t now_ns = uv_hrtime();

    lane_add_credit(expected, now_ns - g->credited_ns);
    lane_add_credit(unauthorized, now_ns - g->credited_ns);
    g->credited_ns = now_ns;
    now_ns = unauthorized_serve(g, expected, now_ns);
    now_ns = clients_serve(g, now_ns);
    now_ns = unauthorized_serve(g, unauthorized, now_ns);
    if (g->closing || lane_is_ready(clients, now_ns) ||
        (lane_is_ready(expected, now_ns) && expected->credit_ns > 0) ||
        (lane_is_ready(unauthorized, now_ns) && unauthorized->credit_ns > 0))
        return;
    uv_idle_stop(&g->idle);
    uv_check_stop(&g->check);
    if (expected->ready != NULL || clients->ready != NULL || unauthorized->ready != NULL)
        uv_timer_start(&g->pause, on_pause_over, 1, 0);
}

static void on_idle(uv_idle_t *idle)
{
    gate_serve(idle->data);
}

static void on_check(uv_check_t *check)
{
    gate_serve(check->data);
}

void gate_schedule_init(struct rpc_gate *g)
{
    uv_idle_init(g->config.loop, &g->idle);
    uv_check_init(g->config.loop, &g->check);
    uv_timer_init(g->config.loop, &g->pause);
    g->idle.data = g->check.data = g->pause.data = g;
}
