/* Tells who sends a request, and what that visitor may do. Any thread. */
#ifndef HOLDFAST_WEB_LOGIN_LOGIN_H
#define HOLDFAST_WEB_LOGIN_LOGIN_H

#include <stdbool.h>

struct exchange;

/* Each role may do all that the ones before it may. */
enum role { ROLE_NONE, ROLE_READ, ROLE_OPERATE, ROLE_FULL };

struct visitor {
    const char *name; /* Lives as long as the exchange. */
    enum role role;
};

const char *role_name(enum role role);
bool role_parse(const char *name, enum role *ret);

/* Set `x->visitor` from the headers and the certificate of the request; the body has not been read
 * yet. The function may also answer the request, which ends it. */
void login_identify(struct exchange *x);
/* Return whether the visitor has the role `needed`. If not, answer with 401 or 403. */
bool login_require(struct exchange *x, enum role needed);

#endif
