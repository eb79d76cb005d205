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
    struct tls_authority *authority; /* The CA of client certificates; NULL: subjects are unused. */
    struct helper *helper;
    struct sessions *sessions; /* The sessions that are valid only on this node. */
    struct sessions *cached;   /* The cluster-wide sessions that were used on this node. */
    struct session_records *notes;
    pthread_t sweeper;
    struct role_cache *roles;
    /* Rate limits per address. Wrong tokens are counted separately, so that a program with an old
     * token does not lock out people on its machine. `certificates` and `cookies` limit only the
     * daemon's work, and `refusals` limits log lines. */
    struct throttle *passwords, *tokens, *certificates, *cookies, *refusals;
    _Atomic uint64_t counts[LOGIN_RESULT_COUNT];
};

/* login.c: make x->user a web user of this kind, who has no role yet. */
struct web_user *web_user_init(struct exchange *x, enum web_user_kind kind);
/* Take the web user's role away, and keep the reason for login_require_role(). */
void web_user_refuse(struct web_user *v, unsigned status, uint32_t code, const char *why);
/* Refuse x->user with 429: its address may not try to log in for `wait_s` seconds. */
void web_user_refuse_as_throttled(struct exchange *x, unsigned wait_s);
/* Count the web user's refusal as a failed login, and log it. */
void login_record_failure(struct exchange *x, const char *why);

/* authorize.c: set the name and role of x->user, or the reason for refusal. If the local daemon
 * grants no role and `catches_up` is set, the daemon catches up with the leader and checks
 * again. */
void web_user_authorize(struct exchange *x, bool catches_up);

/* session.c: if the request has the cookie of a valid session, set x->user to the session's user
 * and return true. If the session may be valid on other nodes only, *ret_refusal says why. */
bool authenticate_by_session_cookie(struct exchange *x, struct login_refusal *ret_refusal);

/* roaming.c: get the cluster-wide login session `id`. If the lookup fails although the session may
 * be valid on other nodes, *ret_refusal says why. */
bool cluster_session_find(struct exchange *x, const struct key_id *id, struct session *ret,
                          struct login_refusal *ret_refusal);
/* Return false once this node knows that the session is closed or has expired. */
bool cluster_session_is_valid(const struct web *web, const struct key_id *id);
/* Store a new session in the registry. A failed write may yet be applied: discard its cookie. */
bool cluster_session_begin(struct exchange *x, struct session *s);
enum roaming_closed {
    ROAMING_CLOSED,
    ROAMING_CLOSED_HERE, /* Other nodes close the session once this node has quorum. */
    ROAMING_UNKNOWN,     /* This node cannot find out whether there is such a session. */
};
enum roaming_closed cluster_session_close(struct exchange *x, const struct key_id *id);
/* The thread that records new login sessions, and removes closed ones from the registry. `data` is
 * the struct web. The thread exits after change_feed_stop(). */
void *session_sweeper_thread(void *data);

#endif
