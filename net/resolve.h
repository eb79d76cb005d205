/* Turns host names into addresses, with a deadline. Private to net/. No libuv. */
#ifndef HOLDFAST_NET_RESOLVE_H
#define HOLDFAST_NET_RESOLVE_H

#include <netdb.h>
#include <stdint.h>

/* Look `host` up, waiting at most `timeout_ms`. Blocks. Returns NULL with the
 * list (for freeaddrinfo()) in *ret, or a constant text that says why not. Any
 * thread. */
const char *resolve(const char *host, uint16_t port, unsigned timeout_ms, struct addrinfo **ret);
/* Start a detached thread for a look-up. Returns false if that fails. */
bool resolve_start_thread(void *(*run)(void *data), void *data);

#endif
