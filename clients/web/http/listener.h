/* Listens, and hands each connection to clients/web/http/server.h once its first byte has come. That byte
 * tells TLS from plain HTTP, and a connection that stays silent costs no thread. Main thread only.
 * Failures are logged. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_LISTENER_H
#define HOLDFAST_CLIENTS_WEB_HTTP_LISTENER_H

#include "clients/web/config.h"
#include "clients/web/http/server.h"

struct door;

/* Listen on `[web] listen` and `plain`. Returns NULL on failure. */
struct door *door_new(const struct web_config *config);
void door_free(struct door *d);
/* Wait for callers, at most `timeout_ms` and only until `wake_fd` is readable, and let them in. */
void door_serve(struct door *d, struct http_server *server, int wake_fd, int timeout_ms);

#endif
