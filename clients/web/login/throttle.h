/* Lets each address have THROTTLE_TRIES tries within a minute of its first one. All IPv6 addresses
 * of one /64 count as one, since one machine has all of them. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_THROTTLE_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_THROTTLE_H

#include <stdint.h>

enum {
    THROTTLE_TRIES = 5,
    THROTTLE_MS = 60000,
    THROTTLE_ADDRESSES_MAX = 4096, /* Beyond that, the address that came first is forgotten. */
};

struct throttle;

struct throttle *throttle_new(void);
void throttle_free(struct throttle *t);

/* Count a try of the IP address `peer`, before it is made: tries at the same time count, too.
 * Returns 0; or, if it has no try left, the seconds until it has. */
unsigned throttle_take(struct throttle *t, const char *peer, uint64_t now_ms);
/* Take back the count of a try that has not failed. Earlier failures stay: otherwise the owner of
 * one account could guess at the others without limit. */
void throttle_refund(struct throttle *t, const char *peer);

#endif
