#include "clients/web/login/throttle.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

struct tries {
    struct in6_addr network;
    uint64_t until_ms;
    unsigned count;
};

struct throttle {
    pthread_mutex_t lock;
    struct tries all[THROTTLE_ADDRESSES_MAX];
    unsigned count;
};

struct throttle *throttle_new(void)
{
    struct throttle *t = xcalloc(1, sizeof *t);

    pthread_mutex_init(&t->lock, NULL);
    return t;
}

void throttle_free(struct throttle *t)
{
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* The key is an IPv6 /64 prefix, or an IPv4 address in the last bytes, which are zero for IPv6. */
static struct in6_addr get_throttle_key(const char *peer)
{
    struct in6_addr network = {0};

    if (inet_pton(AF_INET6, peer, &network) == 1)
        memset(&network.s6_addr[8], 0, 8);
    else
        inet_pton(AF_INET, peer, &network.s6_addr[12]);
    return network;
}

static struct tries *find_attempt_counter(struct throttle *t, const struct in6_addr *network)
{
    for (unsigned i = 0; i < t->count; i++)
        if (memcmp(&t->all[i].network, network, sizeof *network) == 0)
            return &t->all[i];
    return NULL;
}

static struct tries *add_counter(struct throttle *t, const struct in6_addr *network,
                                 uint64_t now_ms)
{
    struct tries *place = t->all;

    for (unsigned i = 1; i < t->count; i++)
        if (t->all[i].until_ms < place->until_ms)
            place = &t->all[i];
    if (t->count == 0 || (place->until_ms > now_ms && t->count < THROTTLE_ADDRESSES_MAX))
        place = &t->all[t->count++];
    *place = (struct tries){.network = *network};
    return place;
}

unsigned throttle_count_attempt(struct throttle *t, const char *peer, uint64_t now_ms)
{
    struct in6_addr network = get_throttle_key(peer);
    unsigned wait_s = 0;

    pthread_mutex_lock(&t->lock);
    struct tries *tries = find_attempt_counter(t, &network);
    if (tries == NULL)
        tries = add_counter(t, &network, now_ms);
    if (tries->until_ms <= now_ms || tries->count == 0)
        *tries = (struct tries){network, now_ms + THROTTLE_MS, 0};
    if (tries->count < THROTTLE_TRIES)
        tries->count++;
    else
        wait_s = (unsigned)((tries->until_ms - now_ms + 999) / 1000);
    pthread_mutex_unlock(&t->lock);
    return wait_s;
}

void throttle_refund_attempt(struct throttle *t, const char *peer)
{
    struct in6_addr network = get_throttle_key(peer);

    pthread_mutex_lock(&t->lock);
    struct tries *tries = find_attempt_counter(t, &network);
    if (tries != NULL && tries->count > 0)
        tries->count--;
    pthread_mutex_unlock(&t->lock);
}
