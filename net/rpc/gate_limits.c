#include <assert.h>

#include "base/array.h"
#include "net/rpc/gate_private.h"

enum {
    SMALL_REQUEST_BYTES = 4 << 10,
    UNAUTHORIZED_REQUESTS_MAX = 4,
    /* The memory of a connection and of a TLS session, beside their buffers. */
    CONNECTION_BYTES = 1500,
    SESSION_BYTES = 32 << 10,
    RELIEF_BYTES = 2 << 20,
    /* Many short connections leave memory resident, even at a low peak. Return it to the kernel
     * once this many connections have closed, and few have closed since the last check. */
    RELIEF_ENDED = 256,
    CALM_ENDED_MAX = 8,
    SWEEP_MS_MAX = 1000,
};

/* ---------------------------------------------------------------- requests */

bool connection_output_is_blocked(const struct rpc_conn *c)
{
    const struct rpc_share *s = c->slot.share;

    return s != NULL && c->writing.len > 0 &&
           (c->slot.rank == RPC_RANK_UNAUTHORIZED ||
            s->held_bytes >= c->slot.gate->config.limits.share_unread_bytes_max);
}

/* Return whether a quota forbids reading from `c` now. Reading is tried again when a write to `c`
 * finishes, when `c` gets a reply, or by client_quota_resume_reading(). */
bool rpc_quota_pauses_reading(const struct rpc_conn *c)
{
    const struct rpc_gate_limits *limits = &c->slot.gate->config.limits;
    struct rpc_share *s = c->slot.share;

    if (connection_output_is_blocked(c))
        return true;
    if (c->slot.rank == RPC_RANK_UNAUTHORIZED)
        return c->in_flight >= UNAUTHORIZED_REQUESTS_MAX;
    if (c->in_flight > 0 && s->requests >= limits->share_requests_max)
        return true;
    if (s->request_bytes < limits->share_request_bytes_max ||
        (c->in_flight == 0 && c->in.len <= SMALL_REQUEST_BYTES))
        return false;
    s->has_parked = true;
    return true;
}

void client_quota_resume_reading(struct rpc_share *s)
{
    if (!s->has_parked || s->request_bytes >= s->gate->config.limits.share_request_bytes_max)
        return;
    s->has_parked = false;
    for (struct rpc_conn *c = s->conns; c != NULL; c = c->slot.next)
        if (c->in.len > 0 || c->in_flight > 0)
            rpc_queue_connection_for_service(c);
}

void rpc_track_orphaned_request(struct rpc_conn *c, struct rpc_request *r)
{
    struct rpc_share *s = c->slot.share;

    if (s == NULL || !quota_is_for_authorized_client(s))
        return;
    r->share = s;
    DL_APPEND(s->orphans, r);
    s->requests++;
    s->request_bytes += r->frame_len;
}

void rpc_release_orphaned_request(struct rpc_request *r)
{
    struct rpc_share *s = r->share;

    if (s == NULL)
        return;
    r->share = NULL;
    DL_DELETE(s->orphans, r);
    s->requests--;
    s->request_bytes -= r->frame_len;
    client_quota_resume_reading(s);
    client_quota_free_if_unused(s);
}

size_t rpc_frame_bytes_max(const struct rpc_conn *c)
{
    if (c->slot.share != NULL && c->slot.rank == RPC_RANK_UNAUTHORIZED)
        return c->slot.gate->config.limits.unauthorized_frame_bytes_max;
    return c->limits.frame_bytes_max;
}

/* ----------------------------------------------------------------- buffers */

static size_t count_connection_buffer_bytes(const struct rpc_conn *c)
{
    bool has_session = c->slot.rank == RPC_RANK_UNAUTHORIZED && c->tls.session != NULL;

    return c->in.size + rpc_conn_waiting(c) + (has_session ? SESSION_BYTES : 0);
}

static void drop_largest_connection(struct rpc_share *s, size_t limit_bytes)
{
    struct rpc_conn *largest = s->conns;

    assert(largest != NULL); /* Only a client with connections can exceed its buffer limit. */
    for (struct rpc_conn *c = s->conns; c != NULL; c = c->slot.next)
        if (c->slot.held_bytes > largest->slot.held_bytes)
            largest = c;
    rpc_drop(largest, "memory",
             "uses %zu bytes of buffers (%zu unread), and clients of its class exceed their total "
             "limit of %zu",
             largest->slot.held_bytes, rpc_conn_waiting(largest), limit_bytes);
}

static struct rpc_share *find_client_using_most_memory(const struct lane *lane)
{
    struct rpc_share *largest = lane->shares;

    assert(largest != NULL);
    for (struct rpc_share *s = lane->shares; s != NULL; s = s->hh.next)
        if (s->held_bytes > largest->held_bytes)
            largest = s;
    return largest;
}

void rpc_update_quota_usage(struct rpc_conn *c)
{
    struct rpc_slot *slot = &c->slot;
    struct rpc_gate *g = slot->gate;
    struct rpc_share *s = slot->share;
    size_t held_bytes = count_connection_buffer_bytes(c), lane_max;
    struct lane *lane;

    if (s == NULL)
        return;
    lane = s->lane;
    /* The differences may be negative: unsigned sums wrap around to the right value. */
    s->requests += c->in_flight - slot->requests;
    s->request_bytes += c->request_bytes - slot->request_bytes;
    s->held_bytes += held_bytes - slot->held_bytes;
    lane->held_bytes += held_bytes - slot->held_bytes;
    slot->requests = c->in_flight;
    slot->request_bytes = c->request_bytes;
    slot->held_bytes = held_bytes;
    if (lane->held_bytes > g->peak_bytes) /* Record peak memory now: a timer could miss it. */
        g->peak_bytes = lane->held_bytes;
    client_quota_resume_reading(s);

    lane_max = quota_is_for_authorized_client(s) ? g->config.limits.clients_bytes_max
                                                 : g->config.limits.unauthorized_bytes_max;
    while (slot->share != NULL && s->held_bytes > g->config.limits.share_bytes_max)
        drop_largest_connection(s, g->config.limits.share_bytes_max);
    while (lane->held_bytes > lane_max)
        drop_largest_connection(find_client_using_most_memory(lane), lane_max);
}

/* ---------------------------------------------------------------- timeouts */

enum overdue { IN_TIME, NO_MESSAGE, NOT_AUTHORIZED, NOT_READING, IDLE };

static enum overdue find_expired_timeout(const struct rpc_conn *c)
{
    const struct rpc_slot *slot = &c->slot;
    const struct rpc_gate_limits *limits = &slot->gate->config.limits;

    if (c->state != RPC_OPEN)
        return IN_TIME; /* A closing connection has a separate deadline. */
    if (slot->unread_ms > limits->unread_ms)
        return NOT_READING;
    if (slot->message_ms > limits->message_ms)
        return NO_MESSAGE;
    /* Give an unauthorized client more time while its call runs: the call may grant permissions. */
    if (slot->unauthorized_ms >
        limits->unauthorized_ms + (c->in_flight > 0 ? limits->message_ms : 0))
        return NOT_AUTHORIZED;
    return slot->idle_ms > limits->idle_ms ? IDLE : IN_TIME;
}

void drop_connection_if_timed_out(struct rpc_conn *c)
{
    const struct rpc_gate_limits *limits = &c->slot.gate->config.limits;

    if (find_expired_timeout(c) == NOT_AUTHORIZED)
        rpc_reclassify_connection(
            c); /* The caller may have got permissions since its last message. */
    if (c->slot.share == NULL)
        return;
    switch (find_expired_timeout(c)) {
    case IN_TIME:
        break;
    case NO_MESSAGE:
        rpc_drop(c, "silence", "sent no complete message in %u ms", limits->message_ms);
        break;
    case NOT_AUTHORIZED:
        rpc_drop(c, "no rights", "was not authorized within %u ms", limits->unauthorized_ms);
        break;
    case NOT_READING:
        rpc_drop(c, "slow reader", "has read nothing for %u ms, and %zu bytes are queued for it",
                 limits->unread_ms, rpc_conn_waiting(c));
        break;
    case IDLE:
        rpc_drop(c, "idle", "was idle for %u ms", limits->idle_ms);
        break;
    }
}

static unsigned advance_or_reset_age(unsigned age_ms, bool goes_on, unsigned passed_ms)
{
    return goes_on ? age_ms + passed_ms : 0;
}

/* Connection timeouts count timer ticks, so that a freeze of this process drops no clients. */
static void advance_connection_timeouts(struct rpc_conn *c, unsigned ms)
{
    struct rpc_slot *slot = &c->slot;
    size_t unwritten = uv_stream_get_write_queue_size(c->stream);
    bool owes_rest = c->in.len > 0 && !c->has_backlog && !rpc_is_stalled(c);

    slot->unread_ms =
        advance_or_reset_age(slot->unread_ms, unwritten > 0 && unwritten == slot->unwritten, ms);
    slot->unwritten = unwritten;
    slot->message_ms = advance_or_reset_age(slot->message_ms, !slot->spoke || owes_rest, ms);
    slot->unauthorized_ms = advance_or_reset_age(
        slot->unauthorized_ms, slot->spoke && slot->rank == RPC_RANK_UNAUTHORIZED, ms);
    slot->idle_ms = advance_or_reset_age(slot->idle_ms, c->in_flight == 0 && !slot->kept, ms);
    /* Queue a timed-out connection instead of closing it here: thousands may expire at once. */
    if (find_expired_timeout(c) != IN_TIME)
        rpc_queue_connection_for_service(c);
}

static void notify_if_load_has_dropped(struct rpc_gate *g)
{
    size_t bytes = (size_t)count_limited_connections(g) * CONNECTION_BYTES;
    bool has_shrunk, has_calmed;

    for (unsigned i = 0; i < LANE_COUNT; i++)
        bytes += g->lanes[i].held_bytes;
    if (bytes > g->peak_bytes)
        g->peak_bytes = bytes;
    g->ended += g->ended_lately;
    has_shrunk = g->peak_bytes >= RELIEF_BYTES && bytes <= g->peak_bytes / 8;
    has_calmed = g->ended >= RELIEF_ENDED && g->ended_lately <= CALM_ENDED_MAX;
    g->ended_lately = 0;
    if (!has_shrunk && !has_calmed)
        return;
    /* The rest of a flood keeps more pages resident than its buffers count, so notify again when
     * it has gone too. */
    g->peak_bytes = bytes > RELIEF_BYTES / 8 && bytes < RELIEF_BYTES ? RELIEF_BYTES : bytes;
    if (has_calmed)
        g->ended = 0;
    if (g->config.relieved != NULL)
        g->config.relieved(g->config.data);
}

static void on_timeout_check_timer(void *data)
{
    struct rpc_gate *g = data;
    unsigned ms = (unsigned)uv_timer_get_repeat(&g->sweep.handle);

    for (unsigned i = 0; i < LANE_COUNT; i++)
        for (struct rpc_share *s = g->lanes[i].shares; s != NULL; s = s->hh.next)
            for (struct rpc_conn *c = s->conns; c != NULL; c = c->slot.next)
                advance_connection_timeouts(c, ms);
    if (count_limited_connections(g) == 0 && g->ended_lately == 0)
        loop_timer_stop(&g->sweep);
    notify_if_load_has_dropped(g);
}

void start_connection_timeout_timer(struct rpc_gate *g)
{
    const struct rpc_gate_limits *l = &g->config.limits;
    const unsigned limits_ms[] = {l->message_ms, l->unauthorized_ms, l->unread_ms, l->idle_ms};
    unsigned ms = SWEEP_MS_MAX;

    if (loop_timer_is_pending(&g->sweep))
        return;
    for (size_t i = 0; i < COUNT(limits_ms); i++)
        if (limits_ms[i] / 4 < ms)
            ms = limits_ms[i] / 4 + 1;
    loop_timer_start(&g->sweep, on_timeout_check_timer, ms, ms);
}
