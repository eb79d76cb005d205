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

/* A client IP address that has open connections. */
struct peer {
    struct peer *prev, *next;
    char address[INET6_ADDRSTRLEN];
    unsigned count;
    unsigned in_state[CONNECTION_SLOT_STREAMING + 1];
};

struct connection_slot {
    struct connection_slot *prev, *next;
    struct connection_slots *slots;
    struct peer *peer;
    int fd;
    enum connection_slot_state state;
    uint64_t since_ms;
    size_t held_bytes;
    bool is_shut_down; /* Closed: no longer counted, and soon freed by the connection's thread. */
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

static void add_slot_to_counts(struct connection_slot *slot)
{
    slot->slots->count++;
    slot->slots->in_state[slot->state]++;
    slot->peer->in_state[slot->state]++;
    slot->slots->held_bytes += slot->held_bytes;
}

static void remove_slot_from_counts(struct connection_slot *slot)
{
    slot->slots->count--;
    slot->slots->in_state[slot->state]--;
    slot->peer->in_state[slot->state]--;
    slot->slots->held_bytes -= slot->held_bytes;
}

static void slot_shut_down(struct connection_slot *slot)
{
    remove_slot_from_counts(slot);
    slot->is_shut_down = true;
    shutdown(slot->fd, SHUT_RDWR);
}

static bool slot_waits_for_client(const struct connection_slot *slot)
{
    return !slot->is_shut_down &&
           (slot->state == CONNECTION_SLOT_READING || slot->state == CONNECTION_SLOT_SENDING);
}

static unsigned count_waiting_connections(const struct peer *peer)
{
    return peer->in_state[CONNECTION_SLOT_READING] + peer->in_state[CONNECTION_SLOT_SENDING];
}

/* Close the longest-waiting connection of the address with the most waiting connections. With
 * `holding`, consider only those that hold memory. Returns false if there is none but `spared`. */
static bool evict_waiting_connection(struct connection_slots *s,
                                     const struct connection_slot *spared, bool holding)
{
    struct connection_slot *worst = NULL;

    for (struct connection_slot *slot = s->list; slot != NULL; slot = slot->next) {
        if (slot == spared || !slot_waits_for_client(slot) || (holding && slot->held_bytes == 0))
            continue;
        if (worst == NULL ||
            count_waiting_connections(slot->peer) > count_waiting_connections(worst->peer) ||
            (count_waiting_connections(slot->peer) == count_waiting_connections(worst->peer) &&
             slot->since_ms < worst->since_ms))
            worst = slot;
    }
    if (worst != NULL)
        slot_shut_down(worst);
    return worst != NULL;
}

void connection_slots_close_timed_out(struct connection_slots *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t now_ms = clock_boot_ms();
    for (struct connection_slot *slot = s->list; slot != NULL; slot = slot->next)
        if (slot_waits_for_client(slot) &&
            now_ms - slot->since_ms >
                (slot->state == CONNECTION_SLOT_READING ? READING_MS : SENDING_MS))
            slot_shut_down(slot);
    pthread_mutex_unlock(&s->lock);
}

bool connection_slots_close(struct connection_slots *s)
{
    pthread_mutex_lock(&s->lock);
    for (struct connection_slot *slot = s->list; slot != NULL; slot = slot->next)
        if (!slot->is_shut_down && slot->state == CONNECTION_SLOT_READING)
            slot_shut_down(slot);
    bool closed = s->count == 0;
    pthread_mutex_unlock(&s->lock);
    return closed;
}

static struct peer *find_or_add_client_peer(struct connection_slots *s, const char *address)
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
                   "some slot always waits for its caller");
    struct connection_slot *slot = xcalloc(1, sizeof *slot);

    pthread_mutex_lock(&s->lock);
    if (s->count >= CONNECTION_SLOTS_MAX)
        evict_waiting_connection(s, NULL, false);
    *slot =
        (struct connection_slot){.slots = s, .peer = find_or_add_client_peer(s, peer), .fd = fd};
    slot->since_ms = clock_boot_ms();
    slot->peer->count++;
    DL_APPEND(s->list, slot);
    add_slot_to_counts(slot);
    pthread_mutex_unlock(&s->lock);
    return slot;
}

static void release_peer_reference(struct connection_slots *s, struct peer *peer)
{
    if (--peer->count > 0)
        return;
    DL_DELETE(s->peers, peer);
    free(peer);
}

void connection_slot_release(struct connection_slot *slot)
{
    struct connection_slots *s = slot->slots;

    pthread_mutex_lock(&s->lock);
    if (!slot->is_shut_down)
        remove_slot_from_counts(slot);
    DL_DELETE(s->list, slot);
    release_peer_reference(s, slot->peer);
    pthread_mutex_unlock(&s->lock);
    free(slot);
}

const char *connection_slot_peer(const struct connection_slot *slot)
{
    return slot->peer->address;
}

/* Return whether the request body fits the memory limit. This is checked before the handler runs:
 * after that, the connection cannot be closed to free memory. */
static bool has_memory_for_body(const struct connection_slot *slot)
{
    return slot->held_bytes <= SMALL_BODY_BYTES || slot->slots->held_bytes <= HELD_BYTES_MAX;
}

static bool limits_allow_slot_state(const struct connection_slot *slot,
                                    enum connection_slot_state state)
{
    unsigned all = slot->slots->in_state[state], own = slot->peer->in_state[state];

    if (state == CONNECTION_SLOT_WORKING)
        return all < WORKING_MAX && own < WORKING_PER_PEER_MAX && has_memory_for_body(slot);
    if (state == CONNECTION_SLOT_AWAITING)
        return slot->state == state || (all < WAITERS_MAX && own < WAITERS_PER_PEER_MAX &&
                                        slot->held_bytes <= SMALL_BODY_BYTES);
    return state != CONNECTION_SLOT_STREAMING || (all < STREAMS_MAX && own < STREAMS_PER_PEER_MAX);
}

bool connection_slot_set_state(struct connection_slot *slot, enum connection_slot_state state)
{
    pthread_mutex_lock(&slot->slots->lock);
    bool enters = !slot->is_shut_down && limits_allow_slot_state(slot, state);
    if (enters) {
        remove_slot_from_counts(slot);
        slot->state = state;
        slot->since_ms = clock_boot_ms();
        add_slot_to_counts(slot);
    }
    pthread_mutex_unlock(&slot->slots->lock);
    return enters;
}

void connection_slot_set_body_bytes(struct connection_slot *slot, size_t bytes)
{
    struct connection_slots *s = slot->slots;

    pthread_mutex_lock(&s->lock);
    if (!slot->is_shut_down) {
        remove_slot_from_counts(slot);
        slot->held_bytes = bytes;
        add_slot_to_counts(slot);
    }
    while (s->held_bytes > HELD_BYTES_MAX && evict_waiting_connection(s, slot, true))
        continue;
    pthread_mutex_unlock(&s->lock);
}

bool connection_slot_is_closed(const struct connection_slot *slot)
{
    struct pollfd p = {.fd = slot->fd, .events = POLLRDHUP};

    return poll(&p, 1, 0) > 0;
}
