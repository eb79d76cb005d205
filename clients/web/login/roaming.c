/* Decides whether a cluster-wide login session (shared.h) is valid on this node.
 *
 * The registry decides whenever this node can read it. The cache is used only while the daemon is
 * down, or its replica is older than the one in which the session was seen. So a logout takes
 * effect here once the replica has applied it, like a revoked token; a change waits for the
 * replica. */
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log/log.h"
#include "clients/web/core/config.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/login/helper.h"
#include "clients/web/login/private.h"
#include "clients/web/login/session_records.h"
#include "clients/web/login/shared.h"
#include "clients/web/login/throttle.h"

enum { SWEEP_MS = 2000, REPLICATION_MS = 250 };

static uint64_t new_session_expiry_ms(void)
{
    return clock_wall_ms() + SESSION_S * UINT64_C(1000);
}

static enum session_state local_session_state(const struct web *web, const struct key_id *id)
{
    return session_records_get(web->login->notes, id).state;
}

/* Record, once, whether this machine has the session's account. Returns NULL, or an error text. */
static const char *record_local_account(const struct web *web, const struct shared_session *s,
                                        struct arena *a)
{
    struct helper_answer now;

    if (s->account[0] == '\0' || local_session_state(web, &s->id) != SESSION_UNSEEN)
        return NULL;
    const char *why = query_login_helper(web->login->helper, s->account, NULL, s->peer, a, &now);
    if (why != NULL)
        return why;
    /* Compare the uid, too: the same name may belong to another person, with a higher role. */
    bool is_same = now.refusal[0] == '\0' && now.account.uid == s->uid;
    session_records_put(web->login->notes,
                        (struct session_record){s->id, is_same ? SESSION_ACCEPTED : SESSION_FOREIGN,
                                                now.account.stamp, s->expires_ms});
    return NULL;
}

/* Cache a login session. The caller must have read it from the local replica of the registry. */
static void cache_session(const struct web *web, struct session *s)
{
    s->is_shared = true;
    s->seen_index = shared_replica(web->link).index;
    sessions_remove(web->login->cached, &s->id);
    sessions_add(web->login->cached, s);
}

static bool deny_login(struct login_refusal *ret, unsigned status, uint32_t code, const char *why)
{
    *ret = (struct login_refusal){status, code, why};
    return false;
}

/* Cache a login session that another node, or an earlier holdfast-web process, has begun. */
static bool cache_session_begun_elsewhere(struct exchange *x, const struct shared_session *s,
                                          struct session *ret, struct login_refusal *ret_refusal)
{
    const char *why = record_local_account(x->web, s, x->arena);
    struct session_record note = session_records_get(x->web->login->notes, &s->id);

    if (why != NULL)
        return deny_login(ret_refusal, 503, ERROR_NOT_READY,
                          arena_printf(x->arena, "the account cannot be checked: %s", why));
    if (note.state == SESSION_FOREIGN)
        return deny_login(
            ret_refusal, 401, ERROR_INVALID_HANDLE,
            arena_printf(x->arena,
                         "this address now leads to a node without a usable account %s "
                         "with uid %u. Create the same account on every node, or use a "
                         "token. Then log in again",
                         s->account, s->uid));
    *ret = (struct session){.id = s->id,
                            .begun_ms = clock_boot_ms(),
                            .kind = s->account[0] != '\0' ? WEB_USER_PASSWORD : WEB_USER_TOKEN,
                            .token = s->token,
                            .account = {.uid = s->uid, .stamp = note.stamp},
                            .expires_ms = s->expires_ms};
    snprintf(ret->account.name, sizeof ret->account.name, "%s", s->account);
    cache_session(x->web, ret);
    return true;
}

/* Read an unknown session again, linearizably: the user may just have logged in on another node.
 * Such reads can grow the Raft log, so a throttled client gets a delayed local read instead. */
static uint32_t reread_missing_session(struct exchange *x, const struct key_id *id,
                                       struct shared_session *ret)
{
    struct throttle *cookies = x->web->login->cookies;
    bool fresh = throttle_count_attempt(cookies, x->peer, clock_boot_ms()) == 0;

    if (!fresh)
        sleep_ms(REPLICATION_MS);
    uint32_t code = load_session(x->web->link, id, fresh, x->arena, ret);
    if (fresh && code != ERROR_NOT_FOUND)
        throttle_refund_attempt(cookies, x->peer);
    return code;
}

/* Returns ERROR_NOT_FOUND only if the replica is recent enough to prove the session's absence. */
static uint32_t read_session(struct exchange *x, const struct key_id *id,
                             const struct session *cached, struct shared_session *ret)
{
    struct daemon_link *link = x->web->link;
    struct shared_replica before = shared_replica(link);
    uint32_t code = load_session(link, id, false, x->arena, ret);

    if (code == 0 && before.can_share && strcmp(x->method, "GET") != 0)
        return load_session(link, id, true, x->arena, ret) == ERROR_NOT_FOUND ? ERROR_NOT_FOUND : 0;
    if (code != ERROR_NOT_FOUND || (cached != NULL && before.index >= cached->seen_index))
        return code;
    return before.can_share ? reread_missing_session(x, id, ret) : ERROR_CLUSTER_NO_QUORUM;
}

bool cluster_session_find(struct exchange *x, const struct key_id *id, struct session *ret,
                          struct login_refusal *ret_refusal)
{
    struct sessions *cached = x->web->login->cached;
    bool is_cached = sessions_get(cached, id, clock_boot_ms(), ret);
    struct shared_session s;

    if (local_session_state(x->web, id) == SESSION_CLOSED)
        return false;
    uint32_t code = read_session(x, id, is_cached ? ret : NULL, &s);
    if (code == 0)
        return is_cached || cache_session_begun_elsewhere(x, &s, ret, ret_refusal);
    if (code == ERROR_NOT_FOUND) {
        sessions_remove(cached, id);
        return false;
    }
    if (is_cached)
        return clock_wall_ms() < ret->expires_ms;
    return deny_login(ret_refusal, 401, ERROR_INVALID_HANDLE,
                      "this node cannot check your session, because it has no quorum or its daemon "
                      "does not answer. Log in again, or use another node");
}

bool cluster_session_is_valid(const struct web *web, const struct key_id *id)
{
    struct shared_session s;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    return local_session_state(web, id) != SESSION_CLOSED &&
           load_session(web->link, id, false, &a, &s) != ERROR_NOT_FOUND;
}

bool cluster_session_begin(struct exchange *x, struct session *s)
{
    struct shared_session shared = {s->id,           new_session_expiry_ms(), s->token,
                                    s->account.name, s->account.uid,          x->peer};

    if (!shared_session_add(x->web->link, &shared))
        return false;
    if (s->kind == WEB_USER_PASSWORD)
        session_records_put(
            x->web->login->notes,
            (struct session_record){s->id, SESSION_ACCEPTED, s->account.stamp, shared.expires_ms});
    s->expires_ms = shared.expires_ms;
    if (load_session(x->web->link, &s->id, true, x->arena, &shared) == 0)
        cache_session(x->web, s);
    return true;
}

enum roaming_closed cluster_session_close(struct exchange *x, const struct key_id *id)
{
    struct web_login *l = x->web->login;
    struct shared_session shared;
    struct session s;
    bool is_cached = sessions_get(l->cached, id, clock_boot_ms(), &s);
    uint32_t code = read_session(x, id, is_cached ? &s : NULL, &shared);

    /* An unknown cookie, which anybody can make up, must cause no write to disk or registry. */
    if (code != 0 && !is_cached)
        return code == ERROR_NOT_FOUND ? ROAMING_CLOSED : ROAMING_UNKNOWN;
    session_records_put(l->notes,
                        (struct session_record){*id, SESSION_CLOSED, 0, new_session_expiry_ms()});
    sessions_remove(l->cached, id);
    return shared_session_remove(x->web->link, id) ? ROAMING_CLOSED : ROAMING_CLOSED_HERE;
}

/* Returns false if holdfast-web is stopping. */
static bool sleep_unless_stopping(const struct web *web, unsigned ms)
{
    uint64_t now_ms = clock_boot_ms(), end_ms = now_ms + ms;
    struct change seen = {0};

    while (change_feed_wait(web->changes, (unsigned)(end_ms - now_ms), &seen))
        if ((now_ms = clock_boot_ms()) >= end_ms)
            return true;
    return false;
}

/* Drop cached sessions that the registry no longer has, or the cache would revive them while the
 * daemon is down. Sessions in `all` (empty if the daemon did not answer) need no lookup. */
static void drop_removed_sessions(const struct web *web, const struct shared_session *all,
                                  unsigned count, struct arena *a)
{
    struct sessions *cached = web->login->cached;
    struct key_id ids[SESSIONS_MAX];
    struct shared_session shared;
    struct session s;

    for (unsigned i = sessions_list_ids(cached, ids); i-- > 0 && sleep_unless_stopping(web, 0);) {
        unsigned at = 0;

        while (at < count && !key_id_equal(&all[at].id, &ids[i]))
            at++;
        if (at == count && sessions_get(cached, &ids[i], clock_boot_ms(), &s) &&
            s.seen_index != 0 && shared_replica(web->link).index >= s.seen_index &&
            load_session(web->link, &ids[i], false, a, &shared) == ERROR_NOT_FOUND) {
            sessions_remove(cached, &ids[i]);
            session_records_put(web->login->notes,
                                (struct session_record){s.id, SESSION_CLOSED, 0, s.expires_ms});
        }
    }
}

/* Close sessions whose account's password has changed on this machine. Include sessions used only
 * on other nodes: a node that was down at the login cannot detect the change. Each account is
 * checked once. */
static void close_sessions_with_changed_password(const struct web *web,
                                                 const struct shared_session *all, unsigned count,
                                                 struct arena *a)
{
    struct session_record *notes = arena_alloc(a, (count + 1) * sizeof *notes);
    struct helper_answer now;

    for (unsigned i = 0; i < count; i++)
        notes[i] = session_records_get(web->login->notes, &all[i].id);
    for (unsigned i = 0; i < count && sleep_unless_stopping(web, 0); i++) {
        if (notes[i].state != SESSION_ACCEPTED || all[i].expires_ms <= clock_wall_ms())
            continue;
        if (query_login_helper(web->login->helper, all[i].account, NULL, all[i].peer, a, &now) !=
            NULL)
            return;
        for (unsigned j = i; j < count && now.refusal[0] == '\0'; j++) {
            if (notes[j].state != SESSION_ACCEPTED || strcmp(all[j].account, all[i].account) != 0)
                continue;
            notes[j].state = SESSION_CLOSED; /* Also marks the session as checked in this pass. */
            if (notes[j].stamp == now.account.stamp)
                continue;
            session_records_put(web->login->notes, notes[j]);
            log_info("login", "session ended: %s: the password was changed or locked",
                     now.account.name);
        }
    }
}

/* A session's account is recorded soon after the login, not at the session's first request to this
 * node: otherwise a password change in between would go unnoticed. */
void *session_sweeper_thread(void *data)
{
    const struct web *web = data;
    uint64_t check_ms = 0;

    while (sleep_unless_stopping(web, SWEEP_MS)) {
        struct shared_session *all;
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        unsigned count = shared_sessions_list(web->link, &a, &all);
        bool helper_works = true;

        drop_removed_sessions(web, all, count, &a);
        if (clock_boot_ms() >= check_ms) {
            close_sessions_with_changed_password(web, all, count, &a);
            check_ms = clock_boot_ms() + web->config->recheck_s * UINT64_C(1000);
        }
        for (unsigned i = 0; i < count && sleep_unless_stopping(web, 0); i++) {
            if (local_session_state(web, &all[i].id) == SESSION_CLOSED)
                shared_session_remove(web->link, &all[i].id);
            else if (helper_works && all[i].expires_ms > clock_wall_ms())
                helper_works = record_local_account(web, &all[i], &a) == NULL;
        }
    }
    return NULL;
}
