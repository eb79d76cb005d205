/* Speaks HTTP on the connections that it is given, each in a thread of its own, and calls the
 * handlers of clients/web/routes.h. Main thread only. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_SERVER_H
#define HOLDFAST_CLIENTS_WEB_HTTP_SERVER_H

#include "clients/web/core/web.h"
#include "clients/web/http/certificate.h"
#include "clients/web/http/connection_limits.h"

enum http_kind {
    HTTP_TLS,
    HTTP_PLAIN,
    HTTP_MISDIRECTED, /* Plain HTTP on the port of HTTPS: the caller is only told the way. */
    HTTP_KIND_COUNT,
};

struct http_server;

/* All arguments are borrowed until http_server_free(). Returns NULL if threads or descriptors are
 * lacking. */
struct http_server *http_server_new(const struct web *web, struct connection_slots *seats,
                                    struct certificate *certificate);
/* End all connections, and wait for their handlers. */
void http_server_free(struct http_server *s);
/* Serve the connection `fd`, which is taken. */
void http_server_add(struct http_server *s, int fd, enum http_kind kind);

#endif
