/* Finds the handler of a request. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ROUTES_H
#define HOLDFAST_CLIENTS_WEB_ROUTES_H

#include "clients/web/http/server.h"

/* Return whether the request asks for /health or /ready. Load balancers ask with any Host or none,
 * and often without TLS. These paths change nothing and need no login, so their origin is not
 * checked. */
bool routes_is_health_check(const struct exchange *x);

/* Check a request whose headers have come, before its body is read. Returns its route, or NULL if
 * the request has been answered. */
const struct route *routes_match_and_authorize(struct exchange *x);

#endif
