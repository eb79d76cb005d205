/* The last known addresses of host names, so that a daemon never depends on a name server.
 *
 * Each name is looked up in a thread of its own, one look-up at a time. A slow name server thus
 * holds up neither another name nor libuv's thread pool, which disk writes need. A look-up that is
 * slow or fails leaves the former addresses in use.
 *
 * Invariant: the lock is never held during a look-up or a file operation, so only
 * name_cache_load() can block. There is one cache in a process; do not use it both before and
 * after a fork. No libuv. Any thread. */
#ifndef HOLDFAST_NET_NAME_CACHE_H
#define HOLDFAST_NET_NAME_CACHE_H

#include <netdb.h>
#include <stdint.h>

enum { NAME_CACHE_POLL_MS = 5 };

/* Load DIR/names, and have resolve() use the cache from now on. With `writes`, keep the file up to
 * date. Call it before any other function. */
void name_cache_load(const char *dir, bool writes);
bool name_cache_is_loaded(void);

/* Start a background DNS look-up, unless `host` is numeric, in progress, or just resolved. */
void name_cache_refresh(const char *host);
/* Return whether to wait for `host`'s DNS look-up: nothing is cached, or it has just begun. */
bool name_cache_is_pending(const char *host);
/* Get the cached addresses of a host name or IP address; NULL: none. Use freeaddrinfo(). */
struct addrinfo *name_cache_get(const char *host, uint16_t port);
/* Get the first known address of `host` as text; "": none. */
void name_cache_get_first_address(const char *host, char *ret, size_t size);

#endif
