/* Shared by the files of clients/web/login/ only. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_PRIVATE_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_PRIVATE_H

#include <stdatomic.h>

#include "clients/web/http/http.h"
#include "clients/web/login/login.h"
#include "clients/web/login/sessions.h"

struct web_login {
    const struct web_config *config;
    struct tls_authority *authority; /* NULL: no certificate has a subject. */
    struct helper *helper;
    struct sessions *sessions;
    struct role_cache *verdicts;
    /* Wrong tokens are counted apart: a program with an old one must not lock out the people on its
     * machine. `certificates` limits only the daemon's work, and `refusals` the lines of the log.
     */
    struct throttle *passwords, *tokens, *certificates, *refusals;
    _Atomic uint64_t counts[LOGIN_RESULT_COUNT];
};

/* login.c: make x->visitor a web user of this kind, who has no role yet. */
struct visitor *visitor_begin(struct exchange *x, enum visitor_kind kind);
/* Take the web user's role away, and keep the reason for login_require(). */
void visitor_refuse(struct visitor *v, unsigned status, uint32_t code, const char *why);
/* Refuse x->visitor, whose address has no try left for `wait_s`. */
void visitor_throttle(struct exchange *x, unsigned wait_s);
/* Count the web user's refusal as a failed login, and log it. */
void login_note_failure(struct exchange *x, const char *why);
/* Make x->visitor the holder of the token `text`, as a login. */
void login_by_token(struct exchange *x, const char *text);

/* authorize.c: give x->visitor its name and role, or its refusal. If this node's daemon gives it no
 * role and `patient` is set, the daemon catches up with the others, and says why. */
void visitor_check(struct exchange *x, bool patient);

/* session.c: if the request has the cookie of a session that still holds, make x->visitor its web
 * user, and return true. */
bool session_identify(struct exchange *x);
/* Return whether the browser has logged in at this address, but only to other nodes. */
bool session_is_elsewhere(struct exchange *x);

#endif
