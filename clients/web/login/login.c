#include "clients/web/login/login.h"

#include <stdlib.h>
#include <strings.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "clients/web/core/config.h"
#include "clients/web/login/helper.h"
#include "clients/web/login/private.h"
#include "clients/web/login/role_cache.h"
#include "clients/web/login/session_records.h"
#include "clients/web/login/throttle.h"
#include "net/auth/api_token.h"
#include "net/tls/check_client_certificate.h"

const char *login_result_name(enum login_result result)
{
    static const char *const names[] = {"accepted", "refused", "throttled", "error"};

    return names[result];
}

uint64_t login_count_by_result(const struct web_login *l, enum login_result result)
{
    return l->counts[result];
}

struct web_login *web_login_new(const struct web_config *config)
{
    struct tls_authority *authority = NULL;

    if (config->client_certificates && config->authority != NULL &&
        (authority = tls_ca_list_load(config->authority)) == NULL) {
        log_error("login", "%s cannot be read, or holds no certificate", config->authority);
        return NULL;
    }
    struct web_login *l = xcalloc(1, sizeof *l);
    l->config = config;
    l->authority = authority;
    l->helper = helper_new(config->login_socket);
    l->sessions = sessions_new();
    l->roles = role_cache_new(config->data);
    l->cached = sessions_new();
    l->notes = session_records_new(config->data);
    l->cookies = throttle_new();
    l->passwords = throttle_new();
    l->tokens = throttle_new();
    l->certificates = throttle_new();
    l->refusals = throttle_new();
    return l;
}

void web_login_free(struct web_login *l)
{
    throttle_free(l->refusals);
    throttle_free(l->certificates);
    throttle_free(l->tokens);
    throttle_free(l->passwords);
    throttle_free(l->cookies);
    session_records_free(l->notes);
    sessions_free(l->cached);
    role_cache_free(l->roles);
    sessions_free(l->sessions);
    helper_free(l->helper);
    tls_ca_list_free(l->authority);
    free(l);
}

void web_login_start(struct web *web)
{
    if (pthread_create(&web->login->sweeper, NULL, session_sweeper_thread, web) != 0) {
        log_error("login", "cannot start a thread");
        log_exit(EXIT_FAILURE);
    }
}

void web_login_stop(struct web_login *l)
{
    pthread_join(l->sweeper, NULL);
}

/* ----------------------------------------------------------------- web users */

struct web_user *web_user_init(struct exchange *x, enum web_user_kind kind)
{
    const char *address = strchr(x->peer, ':') != NULL
                              ? arena_printf(x->arena, "[%s]:%u", x->peer, x->peer_port)
                              : arena_printf(x->arena, "%s:%u", x->peer, x->peer_port);

    x->user = (struct web_user){.name = "anonymous", .kind = kind, .address = address};
    return &x->user;
}

void web_user_refuse(struct web_user *v, unsigned status, uint32_t code, const char *why)
{
    v->role = ROLE_NONE;
    v->refusal = (struct login_refusal){status, code, why};
}

/* Unauthenticated clients can cause refusals, so log only a few a minute for each address. */
static void log_refusal(struct exchange *x, const char *why)
{
    if (throttle_count_attempt(x->web->login->refusals, x->peer, clock_boot_ms()) == 0)
        log_warn("login", "refused: %s from %s: %s", x->user.name, x->peer, why);
}

void login_record_failure(struct exchange *x, const char *why)
{
    const struct web_user *v = &x->user;
    enum login_result result = v->refusal.status == 429   ? LOGIN_THROTTLED
                               : v->refusal.status == 503 ? LOGIN_ERROR
                                                          : LOGIN_REFUSED;

    x->web->login->counts[result]++;
    if (result == LOGIN_REFUSED)
        log_warn("login", "failed: %s from %s by %s: %s", v->name, x->peer,
                 web_user_kind_name(v->kind), why);
    else
        log_refusal(x, why);
}

/* A token cannot be guessed, so a valid token is accepted even from a throttled address: the
 * throttle only limits the load on the daemon and the log. */
void login_by_token(struct exchange *x, const char *text)
{
    struct throttle *tokens = x->web->login->tokens;
    struct web_user *v = web_user_init(x, WEB_USER_TOKEN);
    bool is_token = api_token_digest(text, &v->key);

    if (is_token)
        web_user_authorize(x, false);
    else
        web_user_refuse(v, 401, ERROR_ACCESS_DENIED,
                        "this token was not issued by `holdfast token create`");
    if (v->role != ROLE_NONE)
        return;
    unsigned wait_s = throttle_count_attempt(tokens, x->peer, clock_boot_ms());
    if (wait_s == 0 && is_token)
        web_user_authorize(x, true);
    if (wait_s == 0 && (v->role != ROLE_NONE || v->refusal.status == 503))
        throttle_refund_attempt(tokens, x->peer);
    if (wait_s != 0 && v->refusal.status != 503) {
        web_user_refuse_as_throttled(x, wait_s);
        /* A program that retries quickly sees only this error, so name the real cause, too. */
        v->refusal.why = "this token is unknown or revoked, and there were too many failed logins "
                         "from this address: create a new token with `holdfast token create`";
    }
    if (v->role == ROLE_NONE)
        login_record_failure(x, v->refusal.why);
}

void web_user_refuse_as_throttled(struct exchange *x, unsigned wait_s)
{
    http_add_header(x, "Retry-After", arena_printf(x->arena, "%u", wait_s));
    web_user_refuse(&x->user, 429, ERROR_ACCESS_DENIED,
                    arena_printf(x->arena,
                                 "too many failed logins from this address: try again in "
                                 "%u s",
                                 wait_s));
}

/* Look up a client certificate's role; if it has none, retry after catching up with the leader.
 * Throttle that retry: anybody can make a certificate, and it takes seconds without quorum. */
static void authorize_certificate_user(struct exchange *x)
{
    web_user_authorize(x, false);
    if (x->user.role == ROLE_NONE &&
        throttle_count_attempt(x->web->login->certificates, x->peer, clock_boot_ms()) == 0)
        web_user_authorize(x, true);
}

static void identify_by_certificate(struct exchange *x)
{
    struct web_user *v = web_user_init(x, WEB_USER_CERTIFICATE);
    char *subject = NULL;
    const char *wrong =
        tls_client_certificates_check((const gnutls_datum_t *)x->certificates, x->certificate_count,
                                      x->web->login->authority, &v->key, &subject);

    if (subject != NULL)
        v->subject = arena_printf(x->arena, "%s", subject);
    free(subject);
    if (wrong == NULL)
        authorize_certificate_user(x);
    else
        web_user_refuse(v, 401, ERROR_ACCESS_DENIED, wrong);
    /* A browser may present a certificate meant for another site: let its user still log in. */
    if (v->refusal.status == 403)
        v->refusal.status = 401;
}

void login_authenticate_request(struct exchange *x)
{
    static const char BEARER[] = "Bearer ";
    const char *header = http_header(x, "Authorization");
    enum role anonymous = x->web->config->anonymous;
    struct login_refusal of_session = {0};

    if (header != NULL && strncasecmp(header, BEARER, strlen(BEARER)) == 0) {
        header += strlen(BEARER);
        login_by_token(x, header + strspn(header, " "));
        return;
    }
    if (authenticate_by_session_cookie(x, &of_session))
        return;
    if (x->certificate_count > 0) {
        identify_by_certificate(x);
        if (x->user.role != ROLE_NONE || anonymous == ROLE_NONE)
            return;
    }
    web_user_init(x, WEB_USER_ANONYMOUS)->role = anonymous;
    x->user.refusal = of_session;
}

bool login_require_role(struct exchange *x, enum role needed)
{
    const struct web_user *v = &x->user;
    struct login_refusal r = v->refusal;

    if (v->role >= needed)
        return true;
    const char *has = v->operates != NULL ? "operate for certain groups" : role_name(v->role);
    if (v->role != ROLE_NONE)
        r = (struct login_refusal){403, ERROR_ACCESS_DENIED,
                                   arena_printf(x->arena,
                                                "this request needs the role %s, and %s has %s",
                                                role_name(needed), v->name, has)};
    else if (r.status == 0)
        r = (struct login_refusal){401, ERROR_ACCESS_DENIED, "log in first"};
    if (v->role != ROLE_NONE) /* The daemon itself logs refusals of users without a role. */
        log_refusal(x, r.why);
    if (r.status == 401)
        http_add_header(x, "WWW-Authenticate", "Bearer realm=\"holdfast\"");
    http_problem(x, r.status, r.code, "%s", r.why);
    return false;
}
