/* Speaks HTTP on the connections that it is given, each in a thread of its own, and calls the
 * handlers of clients/web/routes.h. Main thread only. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_SERVER_H
#define HOLDFAST_CLIENTS_WEB_HTTP_SERVER_H

#include "clients/web/http/certificate.h"
#include "clients/web/http/connection_limits.h"
#include "clients/web/http/http.h"

enum http_kind {
    HTTP_TLS,
    HTTP_PLAIN,
    HTTP_MISDIRECTED, /* Plain HTTP on the port of HTTPS: the caller is only pointed to HTTPS. */
    HTTP_KIND_COUNT,
};

enum { ROUTE_TOKEN_BYTES = 46 }; /* The size of an API token as a MessagePack string. */

struct route {
    const char *path; /* The URL path; with a trailing slash it matches as a prefix. */
    enum role needed; /* The minimum role; a handler may require more with login_require_role(). */
    void (*handle)(struct exchange *x);
    /* The response is the same for all users, and must not wait for authentication. */
    bool is_public;
    /* Authenticates a request whose token is in the body; NULL for other routes. Called once, when
     * the body has ROUTE_TOKEN_BYTES or has ended. Sets the user's role, or sends an error. */
    void (*admit_body)(struct exchange *x, const struct bytes *body);
};

struct router { /* The functions of clients/web/routes.h. */
    bool (*is_health_check)(const struct exchange *x);
    const struct route *(*admit)(struct exchange *x);
};

struct http_server;

/* Create the HTTP server. All arguments are borrowed until http_server_free(). Returns NULL if
 * threads or descriptors have run out. */
struct http_server *http_server_new(const struct web *web, struct router router,
                                    struct connection_slots *slots,
                                    struct certificate *certificate);
/* Close all connections, and wait for their handlers. */
void http_server_free(struct http_server *s);
/* Serve HTTP on the connection `fd`. The server takes ownership of the descriptor. */
void http_server_add(struct http_server *s, int fd, enum http_kind kind);

#endif
