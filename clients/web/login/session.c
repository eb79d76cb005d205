/* /api/v1/session: logging in and out, and the cookie that names a session. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/log/log.h"
#include "base/text.h"
#include "clients/web/core/config.h"
#include "clients/web/login/helper.h"
#include "clients/web/login/private.h"
#include "clients/web/login/throttle.h"
#include "net/auth/api_token.h"

/* ------------------------------------------------------------------- cookie */

/* A browser sends the cookies of a host to all its ports. So the name has the node, and the port as
 * the browser knows it. The prefix keeps other hosts of the domain from setting the cookie. */
static const char *cookie_stem(struct exchange *x)
{
    struct address host = {0};

    address_parse(http_header(x, "Host"), 443, &host);
    return arena_printf(x->arena, "%sholdfast-%u-", x->tls ? "__Host-" : "", host.port);
}

static const char *cookie_name(struct exchange *x)
{
    const char *node = x->web->config->node;

    return arena_printf(x->arena, "%s%08" PRIx32, cookie_stem(x),
                        (uint32_t)digest_bytes(node, strlen(node)));
}

bool session_is_elsewhere(struct exchange *x)
{
    const char *cookies = http_header(x, "Cookie");

    return cookies != NULL && strstr(cookies, cookie_stem(x)) != NULL &&
           http_cookie(x, cookie_name(x)) == NULL;
}

static void cookie_set(struct exchange *x, const char *value, unsigned seconds)
{
    http_add_header(x, "Set-Cookie",
                    arena_printf(x->arena,
                                 "%s=%s; Path=/; Max-Age=%u; Secure; HttpOnly; SameSite=Strict",
                                 cookie_name(x), value, seconds));
}

static bool session_find(struct exchange *x, struct session *ret)
{
    const char *cookie = http_cookie(x, cookie_name(x));
    struct key_id id;

    return cookie != NULL && bearer_digest(cookie, &id) &&
           sessions_get(x->web->login->sessions, &id, clock_boot_ms(), ret);
}

/* ------------------------------------------------------ a session that holds */

static void become_account(struct exchange *x, const struct account *account)
{
    struct visitor *v = visitor_begin(x, VISITOR_PASSWORD);

    v->account = memcpy(arena_alloc(x->arena, sizeof *account), account, sizeof *account);
    v->name = v->account->name;
}

/* Returns NULL if the session may go on with `now`, or why it may not. */
static const char *account_fault(const struct session *s, const struct helper_answer *now)
{
    if (now->refusal[0] != '\0')
        return now->refusal;
    if (now->account.uid != s->account.uid)
        return "the account's uid has changed";
    return now->account.stamp != s->account.stamp ? "the password was changed or locked" : NULL;
}

/* Make x->visitor the account of `s`, as it is now. Returns NULL, or why the session must close. */
static const char *identify_account(struct exchange *x, struct session *s)
{
    struct web_login *l = x->web->login;
    uint64_t now_ms = clock_boot_ms();
    const char *why = NULL;

    become_account(x, &s->account);
    if (now_ms >= s->checked_ms + l->config->recheck_s * UINT64_C(1000)) {
        struct helper_answer *now = arena_alloc(x->arena, sizeof *now);

        why = helper_ask(l->helper, s->account.name, NULL, x->peer, x->arena, now);
        if (why != NULL) {
            visitor_refuse(&x->visitor, 503, ERROR_NOT_READY,
                           arena_printf(x->arena, "the account cannot be checked: %s", why));
            return NULL;
        }
        if ((why = account_fault(s, now)) != NULL)
            return why;
        s->account = now->account;
        s->checked_ms = now_ms;
        sessions_update(l->sessions, s);
        x->visitor.account = &now->account;
    }
    visitor_check(x, true);
    return NULL;
}

/* Do as identify_account() does, for a session that was begun with a token. */
static const char *identify_token(struct exchange *x, const struct session *s)
{
    struct visitor *v = visitor_begin(x, VISITOR_TOKEN);

    v->key = s->token;
    visitor_check(x, true);
    return v->refusal.status == 401 ? v->refusal.why : NULL;
}

bool session_identify(struct exchange *x)
{
    struct session s;

    if (!session_find(x, &s))
        return false;
    const char *why = s.kind == VISITOR_TOKEN ? identify_token(x, &s) : identify_account(x, &s);
    if (why == NULL)
        return true;
    sessions_remove(x->web->login->sessions, &s.id);
    log_info("login", "session ended: %s from %s: %s", x->visitor.name, x->peer, why);
    return false;
}

/* --------------------------------------------------------------- logging in */

/* The web user never learns what was wrong, and the log gets no name that is no account's: people
 * type their password into the wrong field. */
static void refuse_password(struct exchange *x, const char *account, const char *why)
{
    x->visitor.name = account[0] != '\0' ? arena_printf(x->arena, "%s", account) : "somebody";
    visitor_refuse(&x->visitor, 401, ERROR_LOGON_FAILURE,
                   "the name or the password is wrong, or the account may not log in");
    login_note_failure(x, why);
}

static void login_by_password(struct exchange *x, const struct value *body)
{
    struct web_login *l = x->web->login;
    struct visitor *v = visitor_begin(x, VISITOR_PASSWORD);
    unsigned wait_s = throttle_take(l->passwords, x->peer, clock_boot_ms());
    const char *name, *password, *why;
    struct helper_answer answer;

    if (wait_s != 0) {
        visitor_throttle(x, wait_s);
    } else if (!value_get_str(body, "name", ACCOUNT_NAME_BYTES_MAX, &name) ||
               !name_is_valid(name) ||
               !value_get_str(body, "password", PASSWORD_BYTES_MAX, &password)) {
        refuse_password(x, "", "the name or the password is malformed, or too long");
        return;
    } else if ((why = helper_ask(l->helper, name, password, x->peer, x->arena, &answer)) != NULL) {
        /* The try counts if PAM has seen it: a guess that makes PAM slow must not be free. */
        if (why == HELPER_BUSY)
            throttle_return(l->passwords, x->peer);
        visitor_refuse(v, 503, ERROR_NOT_READY,
                       arena_printf(x->arena, "the password cannot be checked: %s", why));
    } else if (answer.refusal[0] != '\0') {
        refuse_password(x, answer.account.name, answer.refusal);
        return;
    } else {
        become_account(x, &answer.account);
        visitor_check(x, true);
    }
    if (v->role != ROLE_NONE)
        throttle_return(l->passwords, x->peer);
    else
        login_note_failure(x, v->refusal.why);
}

static void answer_visitor(struct exchange *x)
{
    struct bytes body = BYTES_INIT;
    struct json_sink j;

    json_sink_init(&j, &body);
    sink_map(&j.sink, 4);
    sink_kv_str(&j.sink, "name", x->visitor.name);
    sink_kv_str(&j.sink, "role", role_name(x->visitor.role));
    sink_kv_str(&j.sink, "kind", visitor_kind_name(x->visitor.kind));
    sink_kv_str(&j.sink, "node", x->web->config->node);
    bytes_append(&body, "\n", 1);
    http_answer_bytes(x, 200, "application/json", &body);
}

static void session_begin(struct exchange *x)
{
    struct web_login *l = x->web->login;
    const struct visitor *v = &x->visitor;
    struct session s = {.kind = v->kind, .token = v->key, .begun_ms = clock_boot_ms()}, former;
    struct bearer cookie;

    if (bearer_make(&cookie) != 0 || !bearer_digest(cookie.text, &s.id)) {
        http_problem(x, 500, ERROR_INTERNAL_ERROR, "cannot generate a session cookie");
        return;
    }
    if (session_find(x, &former))
        sessions_remove(l->sessions, &former.id);
    if (v->kind == VISITOR_PASSWORD)
        s.account = *v->account;
    s.checked_ms = s.begun_ms;
    sessions_add(l->sessions, &s);
    l->counts[LOGIN_ACCEPTED]++;
    log_info("login", "logged in: %s from %s by %s: role %s", v->name, x->peer,
             visitor_kind_name(v->kind), role_name(v->role));
    cookie_set(x, cookie.text, SESSION_S);
    answer_visitor(x);
}

static void log_in(struct exchange *x)
{
    const struct value *body = http_body_json(x);
    const char *token;

    if (body == NULL)
        return;
    if (value_get_str(body, "token", SIZE_MAX, &token)) {
        login_by_token(x, token);
    } else if (value_get(body, "name") != NULL && value_get(body, "password") != NULL) {
        login_by_password(x, body);
    } else {
        http_problem(x, 400, ERROR_INVALID_PARAMETER, "send `name` and `password`, or `token`");
        return;
    }
    if (login_require(x, ROLE_READ))
        session_begin(x);
}

static void log_out(struct exchange *x)
{
    struct session s;

    if (session_find(x, &s)) {
        sessions_remove(x->web->login->sessions, &s.id);
        log_info("login", "logged out: %s from %s", x->visitor.name, x->peer);
    }
    cookie_set(x, "", 0);
    http_answer(x, 204, NULL, NULL, 0);
}

void login_handle_session(struct exchange *x)
{
    if (strcmp(x->method, "POST") == 0) {
        log_in(x);
    } else if (strcmp(x->method, "DELETE") == 0) {
        log_out(x);
    } else if (strcmp(x->method, "GET") != 0) {
        http_add_header(x, "Allow", "GET, HEAD, POST, DELETE");
        http_problem(x, 405, ERROR_NOT_SUPPORTED,
                     "the session endpoint accepts only GET, POST and DELETE");
    } else if (login_require(x, ROLE_READ)) {
        answer_visitor(x);
    }
}
