/* Identifies the caller on a connection, writes its logins and refusals to the audit log, and
 * disconnects it when it loses access. */
#include <unistd.h>

#include "api/calls.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/tls/tls.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"

enum { DISMISS_MS = 1000, DISMISS_POLL_MS = 10 };

void connection_identify(struct connection *c)
{
    struct author *who = &c->caller.author;
    const struct tls_peer *tls = c->caller.tls = rpc_conn_tls(c->rpc);

    who->node = c->api->config.self;
    if (rpc_conn_is_local(c->rpc)) {
        who->uid = (uint32_t)rpc_conn_uid(c->rpc);
        who->kind = who->uid == 0 || who->uid == geteuid() ? AUTHOR_ROOT : AUTHOR_UNIX;
        if (who->kind == AUTHOR_UNIX && who->uid == c->api->config.file->web_uid)
            who->kind = AUTHOR_WEB;
        if (who->kind == AUTHOR_UNIX)
            who->gid_count = rpc_conn_gids(c->rpc, &who->gids);
        return;
    }
    who->kind = tls != NULL ? AUTHOR_KEY : AUTHOR_PLAIN;
    who->address = c->caller.address;
    if (tls != NULL) {
        who->key = tls->key;
        who->subject = tls->subject;
    }
}

void audit_caller(struct api *a, const struct author *who, enum audit_log_kind kind,
                  const char *what, const char *outcome)
{
    struct author_text name = author_name(replica_cluster(a->config.replica), who);

    audit_log_add(a->audit_log,
                  &(struct audit_log_entry){kind, name.text, who->address, what, outcome});
}

void audit_request(const struct request *r, enum audit_log_kind kind, const char *outcome)
{
    audit_caller(r->api, &r->caller->author, kind, r->method->name, outcome);
}

void api_refuse(const struct request *r, uint32_t code, const char *why)
{
    if (code == ERROR_ACCESS_DENIED)
        audit_request(r, AUDIT_LOG_REFUSAL, why);
    if (r->rpc != NULL)
        rpc_reply_error(r->rpc, code, why);
}

static void audit_login(struct api *a, const struct author *who)
{
    static const char *const levels[] = {[ACCESS_NONE] = "no access",
                                         [ACCESS_READ] = "read access",
                                         [ACCESS_OPERATE] = "access to operate",
                                         [ACCESS_FULL] = "full access"};
    const struct cluster *c = replica_cluster(a->config.replica);
    const char *level = author_is_limited_operator(c, who) ? "access to operate certain groups"
                                                           : levels[cluster_access(c, who)];

    if (author_is_web_user(who))
        audit_caller(a, who, AUDIT_LOG_LOGIN, level, "through holdfast-web");
    else if (!key_id_is_none(&who->key))
        audit_caller(a, who, AUDIT_LOG_LOGIN, level, key_id_format_short(&who->key).text);
    else if (api_is_secured(a))
        audit_caller(a, who, AUDIT_LOG_LOGIN, level, "by uid and groups");
}

void connection_record_access(struct connection *c)
{
    struct api *a = c->api;
    const struct author *who = &c->caller.author;

    if (who->kind == AUTHOR_ROOT || who->kind == AUTHOR_WEB)
        return;
    recent_callers_record(&a->seen, who, &c->sighting, clock_boot_ms());
    if (!c->admitted)
        audit_login(a, who);
    c->admitted = true;
}

/* Close the connection if its calls are answered, or DISMISS_MS have passed. Returns whether it is
 * still open. A pending change may have been applied before the caller lost its permission. The
 * caller must get the change's result, and not mistake the disconnect for a failure. */
static bool close_unless_calls_pending(struct connection *c)
{
    struct message params;

    if (rpc_conn_unanswered(c->rpc) > 0 && clock_boot_ms() < c->dismissal.until_ms)
        return true;
    struct sink *s = message_begin_map(&params);
    sink_kv_uint(s, "code", c->dismissal.code);
    sink_kv_str(s, "name", error_name(c->dismissal.code));
    sink_kv_str(s, "message", c->dismissal.why);
    message_notify(c->rpc, "closing", &params);
    rpc_close_after_writes(c->rpc);
    c->dismissal.until_ms = 0;
    return false;
}

static void on_disconnect_timer(void *data)
{
    struct api *a = data;
    bool waits = false;

    for (struct connection *c = a->connections; c != NULL; c = c->next)
        waits = (c->dismissal.until_ms != 0 && close_unless_calls_pending(c)) || waits;
    if (!waits)
        loop_timer_stop(&a->dismiss_timer);
}

void connection_disconnect(struct connection *c, uint32_t code, const char *why)
{
    struct api *a = c->api;

    if (c->dismissal.why != NULL)
        return;
    stop_following_events(c);
    c->dismissal = (struct dismissal){code, xstrdup(why), clock_boot_ms() + DISMISS_MS};
    audit_caller(a, &c->caller.author, AUDIT_LOG_REFUSAL, "its open connection", why);
    if (close_unless_calls_pending(c) && !loop_timer_is_pending(&a->dismiss_timer))
        loop_timer_start(&a->dismiss_timer, on_disconnect_timer, DISMISS_POLL_MS, DISMISS_POLL_MS);
}
