/* Limits each IP address to THROTTLE_TRIES attempts in the minute after its first. All IPv6
 * addresses of one /64 count as one, since one machine has all of them. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_THROTTLE_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_THROTTLE_H

#include <stdint.h>

enum {
    THROTTLE_TRIES = 5,
    THROTTLE_MS = 60000,
    THROTTLE_ADDRESSES_MAX = 4096, /* When the table is full, the oldest address is dropped. */
};

struct throttle;

struct throttle *throttle_new(void);
void throttle_free(struct throttle *t);

/* Count an attempt by the IP address `peer` in advance, so that concurrent attempts count, too.
 * Returns 0 if the attempt is allowed, or else the seconds to wait. */
unsigned throttle_count_attempt(struct throttle *t, const char *peer, uint64_t now_ms);
/* Stop counting an attempt that has not failed. Earlier failures stay: otherwise the owner of one
 * account could guess the passwords of others without limit. */
void throttle_refund_attempt(struct throttle *t, const char *peer);

#endif
