/* Finds the handler of a request. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_ROUTES_H
#define HOLDFAST_CLIENTS_WEB_ROUTES_H

#include "clients/web/http/http.h"

struct route {
    const char *path; /* A path that ends with a slash stands for all that begin with it. */
    enum role needed; /* The least role; a handler may ask for more with login_require(). */
    void (*handle)(struct exchange *x);
    /* The answer is the same for all, and must not wait for the daemon or PAM to tell who asks. */
    bool is_public;
};

/* Return whether the request asks for /health or /ready. Load balancers ask with any Host or none,
 * and often without TLS. These paths change nothing and need no login, so no guard applies. */
bool routes_is_health_check(const struct exchange *x);

/* Judge a request whose headers have come, before its body is read. Returns its route, or NULL if
 * the request has been answered. */
const struct route *routes_admit(struct exchange *x);

#endif
