/* Identifies a web user to the daemon, which returns the user's role. */
#include "base/clock.h"
#include "base/error.h"
#include "clients/web/daemon/daemon_client.h"
#include "clients/web/login/private.h"
#include "clients/web/login/role_cache.h"

/* Read the user's role from the daemon's reply `you`. Returns the same codes as query_role(). */
static uint32_t read_role(const struct value *you, struct web_user *v, const char **ret_message)
{
    const char *access;

    if (!value_get_str(you, "access", SIZE_MAX, &access) || !role_parse(access, &v->role)) {
        *ret_message =
            "this node has had no quorum since it started, so it cannot check permissions: use "
            "another node, or start the other nodes. Root on this node can use `holdfast watch`";
        return ERROR_NOT_READY;
    }
    v->operates = value_get_array(you, "operates");
    if (v->kind != WEB_USER_PASSWORD)
        value_get_str(you, "name", SIZE_MAX, &v->name);
    *ret_message = "this user has no access to the cluster";
    return v->role != ROLE_NONE ? 0 : ERROR_ACCESS_DENIED;
}

/* Returns 0 with the user's role set, ERROR_ACCESS_DENIED, or the error that prevented a check. */
static uint32_t query_role(struct client *c, struct web_user *v, bool catches_up, struct arena *a,
                           const char **ret_message)
{
    const struct value *answer;
    uint32_t code = daemon_link_impersonate(c, v, a, &answer, ret_message);

    if (code != 0)
        return code;
    code = read_role(answer, v, ret_message);
    if (code == 0 || !catches_up)
        return code;
    /* The token may be too new for the local replica. Send a read: before the daemon denies access,
     * it catches up with the leader. Then look the role up again. */
    code = request_call(c, "cluster.time", STALE_READ, LINK_READ_MS, a, &answer, ret_message);
    if (code == 0)
        code = request_call(c, "identity.get", STALE_READ, LINK_READ_MS, a, &answer, ret_message);
    return code != 0 ? code : read_role(value_get(answer, "you"), v, ret_message);
}

/* Find a role while the daemon is unavailable. A role from an account's Unix groups applies unless
 * the daemon last refused the account. Other users get the role that the daemon last gave. */
static void use_cached_role(struct exchange *x)
{
    struct web_user *v = &x->user;
    struct cached_role last;
    bool is_known = role_cache_get(x->web->login->roles, v, clock_wall_ms() / 1000, &last);

    v->is_role_cached = true;
    v->role = is_known ? last.role : ROLE_NONE;
    if (v->kind != WEB_USER_PASSWORD && is_known)
        v->name = arena_printf(x->arena, "%s", last.name);
    if (v->kind == WEB_USER_PASSWORD && v->account->role != ROLE_NONE &&
        (!is_known || last.role != ROLE_NONE))
        v->role = v->account->role;
}

void web_user_authorize(struct exchange *x, bool catches_up)
{
    struct web_user *v = &x->user;
    const char *message = "";
    struct client *c;
    uint32_t code = daemon_link_open(x->web->link, NULL, x->arena, &c, &message);

    if (code == 0) {
        code = query_role(c, v, catches_up, x->arena, &message);
        client_close(c);
    }
    if (code == ERROR_ACCESS_DENIED)
        web_user_refuse(v, v->kind == WEB_USER_TOKEN ? 401 : 403, code, message);
    if (code == 0 || code == ERROR_ACCESS_DENIED) {
        role_cache_put(x->web->login->roles, v, clock_wall_ms() / 1000);
        return;
    }
    use_cached_role(x);
    if (v->role == ROLE_NONE)
        web_user_refuse(v, 503, code, message[0] != '\0' ? message : error_text(code));
}
