/* Tells who sends a request, and what that visitor may do (docs/reference/web-login.md). Any
 * thread.
 *
 * holdfast-web only proves who a visitor is. The daemon says which role that gives, and enforces it
 * on each call: see login_assume(). The role here lets a request be refused before it is read, and
 * guards the answers that holdfast-web makes without a call for the visitor. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_LOGIN_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_LOGIN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/key_id.h"

struct account;
struct arena;
struct client;
struct exchange;
struct web_login;
struct web_config;

/* Each role may do all that the ones before it may. */
enum role { ROLE_NONE, ROLE_READ, ROLE_OPERATE, ROLE_FULL };

const char *role_name(enum role role);
bool role_parse(const char *name, enum role *ret);

enum visitor_kind { VISITOR_ANONYMOUS, VISITOR_PASSWORD, VISITOR_TOKEN, VISITOR_CERTIFICATE };

const char *visitor_kind_name(enum visitor_kind kind);

/* All pointers live as long as the exchange. */
struct visitor {
    const char *name;
    enum role role;
    enum visitor_kind kind;
    const char *address;
    const struct account *account; /* VISITOR_PASSWORD. */
    struct key_id key;             /* Of the certificate, or the digest of the token. */
    const char *subject;           /* Of the certificate, if the authority vouches for it. */
    /* Why the role is ROLE_NONE; status 0: the visitor has not tried to log in. */
    struct visitor_refusal {
        unsigned status;
        uint32_t code;
        const char *why;
    } refusal;
};

/* `config` is borrowed. Returns NULL, and logs why, if the authority cannot be read. */
struct web_login *web_login_new(const struct web_config *config);
void web_login_free(struct web_login *l);

/* Set `x->visitor` from the headers and the certificate of the request; the body has not been read
 * yet. May ask the daemon and PAM. */
void login_identify(struct exchange *x);
/* Return whether the visitor has the role `needed`. If not, answer with 401, 403 or 429; or with
 * 503 if nobody can tell the role now. */
bool login_require(struct exchange *x, enum role needed);
/* The handler of /api/v1/session. */
void login_handle_session(struct exchange *x);

/* Make the new connection `c` speak for `v`. Returns 0; or a code with its text in *ret_message (in
 * `a`), and then `c` must be closed, since it still has the rights of holdfast-web. */
uint32_t login_assume(struct client *c, const struct visitor *v, struct arena *a,
                      const char **ret_message);

enum login_result {
    LOGIN_ACCEPTED,  /* A session has begun. */
    LOGIN_REFUSED,   /* A wrong password or token, or a visitor without access. */
    LOGIN_THROTTLED, /* The address has failed too often. */
    LOGIN_ERROR,     /* The helper or the daemon could not be asked. */
    LOGIN_RESULT_COUNT
};

const char *login_result_name(enum login_result result); /* "accepted" */
/* Get how many logins have ended so since the start. */
uint64_t login_count(const struct web_login *l, enum login_result result);

#endif
