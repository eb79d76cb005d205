/* Listens, and hands each connection to web/http_server.h once its first byte has come. That byte
 * tells TLS from plain HTTP, and a connection that stays silent costs no thread. Main thread only.
 * Failures are logged. */
#ifndef HOLDFAST_WEB_DOOR_H
#define HOLDFAST_WEB_DOOR_H

#include "web/config.h"
#include "web/http_server.h"

struct door;

/* Listen on `[web] listen` and `plain`. Returns NULL on failure. */
struct door *door_new(const struct web_config *config);
void door_free(struct door *d);
/* Wait for callers, at most `timeout_ms` and only until `wake_fd` is readable, and let them in. */
void door_serve(struct door *d, struct http_server *server, int wake_fd, int timeout_ms);

#endif
