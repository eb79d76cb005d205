/* Finds the address at which another machine reaches this one. No libuv. Any thread. The functions
 * block for at most `timeout_ms` to look a name up, and send nothing. */
#ifndef HOLDFAST_NET_SOURCE_ADDRESS_H
#define HOLDFAST_NET_SOURCE_ADDRESS_H

#include "net/address.h"

/* Get the address, without a port, from which this machine sends to `other`. Returns false if
 * `other` cannot be resolved or there is no route to it. */
bool source_address_find(const struct address *other, unsigned timeout_ms, struct address *ret);

/* Return whether `a` is a name that works only on this machine, because it resolves only to
 * loopback addresses, such as 127.0.1.1. False for "localhost" and for addresses. */
bool name_resolves_only_to_loopback(const struct address *a, unsigned timeout_ms);

/* Get the errno with which listening at `a` would fail now: 0 if it would not, EADDRNOTAVAIL if
 * this machine lacks the address, ENOENT if the name cannot be resolved. */
int source_address_bind_error(const struct address *a, unsigned timeout_ms);

#endif
