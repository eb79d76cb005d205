#include "net/name_cache.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/file.h"
#include "net/resolve.h"
#include "net/socket.h"

enum {
    NAMES_MAX = 128,
    ADDRESSES_MAX = 8,
    ADDRESS_BYTES = 64, /* Fits an IPv6 address with its scope, as text. */
    PATIENCE_MS = 30,
    FRESH_MS = 1000,
};

struct addresses {
    unsigned count;
    char items[ADDRESSES_MAX][ADDRESS_BYTES];
};

struct name {
    char host[256]; /* Constant while a resolver thread runs (`is_asked`). */
    struct addresses known;
    uint64_t asked_ms;
    bool is_asked;
    bool is_confirmed; /* The last look-up has succeeded. */
};

static struct {
    pthread_mutex_t lock;
    struct name names[NAMES_MAX];
    unsigned count;
    bool is_recalled, is_unsaved, is_saving;
    char path[PATH_MAX]; /* The cache's file; "": the cache is not saved. */
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER};

static struct name *name_find(const char *host)
{
    for (unsigned i = 0; i < cache.count; i++)
        if (strcmp(cache.names[i].host, host) == 0)
            return &cache.names[i];
    return NULL;
}

/* Find or add a host name. A full cache evicts the name that was looked up least recently. */
static struct name *name_find_or_add(const char *host)
{
    struct name *n = name_find(host);

    if (n != NULL)
        return n;
    if (cache.count < NAMES_MAX)
        n = &cache.names[cache.count++];
    else
        for (struct name *old = cache.names; old < cache.names + NAMES_MAX; old++)
            if (!old->is_asked && (n == NULL || old->asked_ms < n->asked_ms))
                n = old;
    if (n != NULL) {
        memset(n, 0, sizeof *n);
        snprintf(n->host, sizeof n->host, "%s", host);
    }
    return n;
}

static bool address_set_contains(const struct addresses *a, const char *address)
{
    for (unsigned i = 0; i < a->count; i++)
        if (strcmp(a->items[i], address) == 0)
            return true;
    return false;
}

static void addresses_add(struct addresses *a, const char *address)
{
    if (a->count < ADDRESSES_MAX && !address_set_contains(a, address))
        snprintf(a->items[a->count++], ADDRESS_BYTES, "%s", address);
}

/* Compare two sets of IP addresses, ignoring their order, which name servers rotate. */
static bool addresses_equal(const struct addresses *a, const struct addresses *b)
{
    for (unsigned i = 0; i < a->count; i++)
        if (!address_set_contains(b, a->items[i]))
            return false;
    return a->count == b->count;
}

static bool host_is_numeric(const char *host)
{
    struct addrinfo *literal = socket_literal(host, 0);

    if (literal == NULL)
        return false;
    freeaddrinfo(literal);
    return true;
}

void name_cache_load(const char *dir, bool writes)
{
    char host[256], address[ADDRESS_BYTES];

    snprintf(cache.path, sizeof cache.path, "%s/names", dir);
    FILE *file = fopen(cache.path, "re");
    while (file != NULL && fscanf(file, "%63s %255s", address, host) == 2) {
        struct name *n = host_is_numeric(address) ? name_find_or_add(host) : NULL;

        if (n != NULL)
            addresses_add(&n->known, address);
    }
    if (file != NULL)
        fclose(file);
    if (!writes)
        cache.path[0] = '\0';
    cache.is_recalled = true;
}

bool name_cache_is_loaded(void)
{
    return cache.is_recalled;
}

/* Write the DNS cache to its file; the caller holds the lock. One thread writes at a time, and
 * repeats if others change the cache meanwhile. After a failure the next look-up tries again. */
static void save_cache(void)
{
    const struct file_options options = {.suffix = ".new", .durability = FILE_SYNC_DIRECTORY};

    for (bool saved = true; saved && cache.is_unsaved && !cache.is_saving;) {
        [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

        for (const struct name *n = cache.names; n < cache.names + cache.count; n++)
            for (unsigned i = 0; i < n->known.count; i++)
                bytes_printf(&text, "%s %s\n", n->known.items[i], n->host);
        cache.is_unsaved = false;
        cache.is_saving = true;
        pthread_mutex_unlock(&cache.lock);
        saved = cache.path[0] == '\0' || file_replace(cache.path, text.data, text.len, options);
        pthread_mutex_lock(&cache.lock);
        cache.is_saving = false;
        cache.is_unsaved |= !saved;
    }
}

/* Container engines drop the name of a stopped container, and give its address to another one.
 * EAI_NONAME alone proves nothing: with some NSS modules it also stands for a dead name server. */
static bool is_address_reassigned(const struct name *gone)
{
    for (const struct name *n = cache.names; n < cache.names + cache.count; n++)
        if (n->is_confirmed && address_set_contains(&n->known, gone->known.items[0]))
            return true;
    return false;
}

static void *resolver_thread(void *data)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addresses found = {0};
    struct addrinfo *list = NULL;
    struct name *n = data;
    char address[ADDRESS_BYTES];
    int rc = getaddrinfo(n->host, NULL, &hints, &list);

    for (const struct addrinfo *i = rc == 0 ? list : NULL; i != NULL; i = i->ai_next)
        if (getnameinfo(i->ai_addr, i->ai_addrlen, address, sizeof address, NULL, 0,
                        NI_NUMERICHOST) == 0)
            addresses_add(&found, address);
    if (rc == 0)
        freeaddrinfo(list);
    pthread_mutex_lock(&cache.lock);
    n->is_asked = false;
    n->is_confirmed = found.count > 0;
    if ((n->is_confirmed || (rc == EAI_NONAME && is_address_reassigned(n))) &&
        !addresses_equal(&n->known, &found)) {
        n->known = found;
        cache.is_unsaved = true;
    }
    save_cache();
    pthread_mutex_unlock(&cache.lock);
    return NULL;
}

void name_cache_refresh(const char *host)
{
    uint64_t now_ms = clock_boot_ms();

    if (host_is_numeric(host))
        return;
    pthread_mutex_lock(&cache.lock);
    struct name *n = name_find_or_add(host);
    if (n != NULL && !n->is_asked &&
        (!n->is_confirmed || cache.is_unsaved || now_ms >= n->asked_ms + FRESH_MS)) {
        n->asked_ms = now_ms;
        n->is_asked = resolve_start_thread(resolver_thread, n);
    }
    pthread_mutex_unlock(&cache.lock);
}

bool name_cache_is_pending(const char *host)
{
    pthread_mutex_lock(&cache.lock);
    const struct name *n = name_find(host);
    bool is_pending = n != NULL && n->is_asked &&
                      (n->known.count == 0 || clock_boot_ms() < n->asked_ms + PATIENCE_MS);
    pthread_mutex_unlock(&cache.lock);
    return is_pending;
}

static struct addresses get_cached_addresses(const char *host)
{
    struct addresses known = {0};

    pthread_mutex_lock(&cache.lock);
    const struct name *n = name_find(host);
    if (n != NULL)
        known = n->known;
    pthread_mutex_unlock(&cache.lock);
    if (n == NULL && host_is_numeric(host))
        addresses_add(&known, host);
    return known;
}

struct addrinfo *name_cache_get(const char *host, uint16_t port)
{
    const struct addresses known = get_cached_addresses(host);
    struct addrinfo *list = NULL, **end = &list;

    /* glibc allocates each addrinfo separately, so freeaddrinfo() can free a joined list. */
    for (unsigned i = 0; i < known.count; i++)
        for (*end = socket_literal(known.items[i], port); *end != NULL;)
            end = &(*end)->ai_next;
    return list;
}

void name_cache_get_first_address(const char *host, char *ret, size_t size)
{
    const struct addresses known = get_cached_addresses(host);

    snprintf(ret, size, "%s", strlen(known.items[0]) < size ? known.items[0] : "");
}
