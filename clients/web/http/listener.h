/* Listens, and hands each connection to clients/web/http/server.h once its first byte has come.
 * That byte distinguishes TLS from plain HTTP, and a connection that stays silent costs no thread.
 * Main thread only. Failures are logged. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_LISTENER_H
#define HOLDFAST_CLIENTS_WEB_HTTP_LISTENER_H

#include "clients/web/core/config.h"
#include "clients/web/http/server.h"

struct http_listener;

/* Listen on `[web] listen` and `plain`. Returns NULL on failure. */
struct http_listener *http_listener_new(const struct web_config *config);
void http_listener_free(struct http_listener *d);
/* Accept connections. Waits at most `timeout_ms`, and only until `wake_fd` is readable. */
void http_listener_serve(struct http_listener *d, struct http_server *server, int wake_fd,
                         int timeout_ms);

#endif
