/* Parses the TCP and HTTP probes of a service. resources/os/probe.h runs them. */
#ifndef HOLDFAST_BASE_FORMAT_PROBE_PARSE_H
#define HOLDFAST_BASE_FORMAT_PROBE_PARSE_H

#include "base/value.h"

/* A clone instance's notice begins with this text until its health check has passed. The text is
 * replicated, and nodes of other releases recognize it, so it never changes. */
#define PROBE_AWAITED_NOTICE "its health check has not passed yet"

struct probe {
    const char *text; /* The probe as the user wrote it. */
    const char *host, *port;
    const char *request; /* NULL: a connection is enough. */
};

/* Parse PORT, HOST:PORT or [IPV6]:PORT; the host of a bare port is "localhost". Returns NULL, or an
 * error message. `ret` points into the arena and into `text`. Pure. */
const char *probe_parse_tcp(const char *text, struct arena *a, struct probe *ret);
/* Like probe_parse_tcp(), for http://HOST[:PORT][/PATH]. */
const char *probe_parse_http(const char *text, struct arena *a, struct probe *ret);
/* Validators for type_property.fault: get what is wrong with a probe, or NULL. */
const char *validate_tcp_probe(const char *text, struct arena *a);
const char *validate_http_probe(const char *text, struct arena *a);

#endif
