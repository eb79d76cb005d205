/* Shared by the files of clients/web/login/ only. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_PRIVATE_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "clients/web/http/http.h"
#include "clients/web/login/login.h"
#include "clients/web/login/sessions.h"

struct web_login {
    const struct web_config *config;
    struct tls_authority *authority; /* NULL: no certificate has a subject. */
    struct helper *helper;
    struct sessions *sessions; /* Those that are valid only on this node. */
    struct sessions *cached;   /* The shared ones that were used here. */
    struct session_notes *notes;
    pthread_t sweeper;
    struct role_cache *roles;
    /* Wrong tokens are counted apart: a program with an old one must not lock out the people on its
     * machine. `certificates` and `cookies` limit only the daemon's work, and `refusals` the lines
     * of the log.
     */
    struct throttle *passwords, *tokens, *certificates, *cookies, *refusals;
    _Atomic uint64_t counts[LOGIN_RESULT_COUNT];
};

/* login.c: make x->user a web user of this kind, who has no role yet. */
struct web_user *web_user_init(struct exchange *x, enum web_user_kind kind);
/* Take the web user's role away, and keep the reason for login_require(). */
void web_user_refuse(struct web_user *v, unsigned status, uint32_t code, const char *why);
/* Refuse x->user, whose address has no try left for `wait_s`. */
void web_user_throttle(struct exchange *x, unsigned wait_s);
/* Count the web user's refusal as a failed login, and log it. */
void login_note_failure(struct exchange *x, const char *why);

/* authorize.c: give x->user its name and role, or its refusal. If this node's daemon gives it no
 * role and `catches_up` is set, the daemon first catches up with the leader, and gives the
 * reason. */
void web_user_authorize(struct exchange *x, bool catches_up);

/* session.c: if the request has the cookie of a session that is still valid, make x->user its web
 * user, and return true. If the session may be valid on other nodes only, *ret_refusal says why. */
bool session_identify(struct exchange *x, struct login_refusal *ret_refusal);

/* roaming.c: get the shared session `id`. If that fails although the session may be valid on other
 * nodes, *ret_refusal says why. */
bool roaming_find(struct exchange *x, const struct key_id *id, struct session *ret,
                  struct login_refusal *ret_refusal);
/* Return false once this node knows that the session is closed or has expired. */
bool roaming_is_valid(const struct web *web, const struct key_id *id);
/* Share the new session `s`. After a failure the registry may yet get it: discard its cookie. */
bool roaming_begin(struct exchange *x, struct session *s);
enum roaming_closed {
    ROAMING_CLOSED,
    ROAMING_CLOSED_HERE, /* The other nodes follow when this one has quorum. */
    ROAMING_UNKNOWN,     /* This node cannot find out whether there is such a session. */
};
enum roaming_closed roaming_close(struct exchange *x, const struct key_id *id);
/* The thread that notes new sessions, and removes closed ones from the registry. `data` is the
 * struct web. It returns after changes_stop(). */
void *roaming_sweep(void *data);

#endif
