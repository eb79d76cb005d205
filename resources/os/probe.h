/* Asks a service over TCP or HTTP whether it works. */
#ifndef HOLDFAST_RESOURCES_PROBE_H
#define HOLDFAST_RESOURCES_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/value.h"

struct probe {
    const char *text; /* The probe as the user wrote it. */
    const char *host, *port;
    const char *request; /* NULL: a connection is enough. */
};

/* Read PORT, HOST:PORT or [IPV6]:PORT; the host of a bare port is "localhost". Returns NULL, or
 * what is wrong. `ret` lives in `a`, and borrows `text`. Pure. */
const char *probe_read_tcp(const char *text, struct arena *a, struct probe *ret);
/* Like probe_read_tcp(), for http://HOST[:PORT][/PATH]. */
const char *probe_read_http(const char *text, struct arena *a, struct probe *ret);

/* Connect, and send the request: its answer must have a status from 200 to 399. Returns false with
 * the reason in `why`. Blocks for `limit_ms`, and for as long as the look-up of the name takes:
 * never call it in the monitor or in a guardian. */
bool probe_run(const struct probe *p, uint32_t limit_ms, char *why, size_t size);

#endif
