#include "clients/web/http/connection_limits.h"

#include <assert.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/memory.h"

/* An IP address that has connection slots. */
struct peer {
    struct peer *prev, *next;
    char address[INET6_ADDRSTRLEN];
    unsigned count;
    unsigned in_state[CONNECTION_SLOT_STREAMING + 1];
};

struct connection_slot {
    struct connection_slot *prev, *next;
    struct connection_slots *seats;
    struct peer *peer;
    int fd;
    enum connection_slot_state state;
    uint64_t since_ms;
    size_t held_bytes;
    bool ended; /* The slot no longer counts, and its thread is about to free it. */
};

struct connection_slots {
    pthread_mutex_t lock;
    struct connection_slot *list;
    struct peer *peers;
    unsigned count;
    unsigned in_state[CONNECTION_SLOT_STREAMING + 1];
    size_t held_bytes;
};

struct connection_slots *connection_slots_new(void)
{
    struct connection_slots *s = xcalloc(1, sizeof *s);

    pthread_mutex_init(&s->lock, NULL);
    return s;
}

void connection_slots_free(struct connection_slots *s)
{
    assert(s->list == NULL);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

static void count_in(struct connection_slot *seat)
{
    seat->seats->count++;
    seat->seats->in_state[seat->state]++;
    seat->peer->in_state[seat->state]++;
    seat->seats->held_bytes += seat->held_bytes;
}

static void count_out(struct connection_slot *seat)
{
    seat->seats->count--;
    seat->seats->in_state[seat->state]--;
    seat->peer->in_state[seat->state]--;
    seat->seats->held_bytes -= seat->held_bytes;
}

static void seat_end(struct connection_slot *seat)
{
    count_out(seat);
    seat->ended = true;
    shutdown(seat->fd, SHUT_RDWR);
}

static bool waits_for_caller(const struct connection_slot *seat)
{
    return !seat->ended &&
           (seat->state == CONNECTION_SLOT_READING || seat->state == CONNECTION_SLOT_SENDING);
}

static unsigned waiting_of(const struct peer *peer)
{
    return peer->in_state[CONNECTION_SLOT_READING] + peer->in_state[CONNECTION_SLOT_SENDING];
}

/* Close the slot that has waited longest, of the address with the most slots that wait. With
 * `holding`, choose among the slots that hold memory. Returns false if there is none but `spared`.
 */
static bool end_one(struct connection_slots *s, const struct connection_slot *spared, bool holding)
{
    struct connection_slot *worst = NULL;

    for (struct connection_slot *seat = s->list; seat != NULL; seat = seat->next) {
        if (seat == spared || !waits_for_caller(seat) || (holding && seat->held_bytes == 0))
            continue;
        if (worst == NULL || waiting_of(seat->peer) > waiting_of(worst->peer) ||
            (waiting_of(seat->peer) == waiting_of(worst->peer) && seat->since_ms < worst->since_ms))
            worst = seat;
    }
    if (worst != NULL)
        seat_end(worst);
    return worst != NULL;
}

void connection_slots_sweep(struct connection_slots *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t now_ms = clock_boot_ms();
    for (struct connection_slot *seat = s->list; seat != NULL; seat = seat->next)
        if (waits_for_caller(seat) &&
            now_ms - seat->since_ms >
                (seat->state == CONNECTION_SLOT_READING ? READING_MS : SENDING_MS))
            seat_end(seat);
    pthread_mutex_unlock(&s->lock);
}

bool connection_slots_close(struct connection_slots *s)
{
    pthread_mutex_lock(&s->lock);
    for (struct connection_slot *seat = s->list; seat != NULL; seat = seat->next)
        if (!seat->ended && seat->state == CONNECTION_SLOT_READING)
            seat_end(seat);
    bool closed = s->count == 0;
    pthread_mutex_unlock(&s->lock);
    return closed;
}

static struct peer *peer_of(struct connection_slots *s, const char *address)
{
    struct peer *peer = s->peers;

    while (peer != NULL && strcmp(peer->address, address) != 0)
        peer = peer->next;
    if (peer == NULL) {
        peer = xcalloc(1, sizeof *peer);
        snprintf(peer->address, sizeof peer->address, "%s", address);
        DL_APPEND(s->peers, peer);
    }
    return peer;
}

struct connection_slot *connection_slot_take(struct connection_slots *s, int fd, const char *peer)
{
    _Static_assert(WORKING_MAX + WAITERS_MAX + STREAMS_MAX < CONNECTION_SLOTS_MAX,
                   "some seat always waits for its caller");
    struct connection_slot *seat = xcalloc(1, sizeof *seat);

    pthread_mutex_lock(&s->lock);
    if (s->count >= CONNECTION_SLOTS_MAX)
        end_one(s, NULL, false);
    *seat = (struct connection_slot){.seats = s, .peer = peer_of(s, peer), .fd = fd};
    seat->since_ms = clock_boot_ms();
    seat->peer->count++;
    DL_APPEND(s->list, seat);
    count_in(seat);
    pthread_mutex_unlock(&s->lock);
    return seat;
}

static void peer_drop(struct connection_slots *s, struct peer *peer)
{
    if (--peer->count > 0)
        return;
    DL_DELETE(s->peers, peer);
    free(peer);
}

void connection_slot_leave(struct connection_slot *seat)
{
    struct connection_slots *s = seat->seats;

    pthread_mutex_lock(&s->lock);
    if (!seat->ended)
        count_out(seat);
    DL_DELETE(s->list, seat);
    peer_drop(s, seat->peer);
    pthread_mutex_unlock(&s->lock);
    free(seat);
}

const char *connection_slot_peer(const struct connection_slot *seat)
{
    return seat->peer->address;
}

/* A working connection cannot be closed to make space, and may wait long for memory
 * (clients/web/http/memory_limit.h). */
static bool has_room_for_body(const struct connection_slot *seat)
{
    return seat->held_bytes <= SMALL_BODY_BYTES || seat->seats->held_bytes <= HELD_BYTES_MAX;
}

static bool has_room(const struct connection_slot *seat, enum connection_slot_state state)
{
    unsigned all = seat->seats->in_state[state], own = seat->peer->in_state[state];

    if (state == CONNECTION_SLOT_WORKING)
        return all < WORKING_MAX && own < WORKING_PER_PEER_MAX && has_room_for_body(seat);
    if (state == CONNECTION_SLOT_AWAITING)
        return seat->state == state || (all < WAITERS_MAX && own < WAITERS_PER_PEER_MAX &&
                                        seat->held_bytes <= SMALL_BODY_BYTES);
    return state != CONNECTION_SLOT_STREAMING || (all < STREAMS_MAX && own < STREAMS_PER_PEER_MAX);
}

bool connection_slot_enter(struct connection_slot *seat, enum connection_slot_state state)
{
    pthread_mutex_lock(&seat->seats->lock);
    bool enters = !seat->ended && has_room(seat, state);
    if (enters) {
        count_out(seat);
        seat->state = state;
        seat->since_ms = clock_boot_ms();
        count_in(seat);
    }
    pthread_mutex_unlock(&seat->seats->lock);
    return enters;
}

void connection_slot_hold(struct connection_slot *seat, size_t bytes)
{
    struct connection_slots *s = seat->seats;

    pthread_mutex_lock(&s->lock);
    if (!seat->ended) {
        count_out(seat);
        seat->held_bytes = bytes;
        count_in(seat);
    }
    while (s->held_bytes > HELD_BYTES_MAX && end_one(s, seat, true))
        continue;
    pthread_mutex_unlock(&s->lock);
}

bool connection_slot_is_gone(const struct connection_slot *seat)
{
    struct pollfd p = {.fd = seat->fd, .events = POLLRDHUP};

    return poll(&p, 1, 0) > 0;
}
