/* identity.assume: holdfast-web says for which web user a connection speaks.
 *
 * Invariant: a connection on which this call has succeeded has served no other call, and each later
 * call is checked as the web user's alone. The call must be the first of its connection, so nothing
 * that was begun with the permissions of holdfast-web goes on; and permission_check_call() refuses
 * it to a web user, so there is no way back. docs/internals/identity.md has the whole argument. */
#include <stdlib.h>
#include <string.h>

#include "api/calls.h"
#include "base/error.h"
#include "node/calls/handlers.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/limits.h"
#include "node/calls/server/server.h"

static const char *copy_text_param(const struct value *params, const char *key, size_t max,
                                   struct arena *a)
{
    return arena_strdup(a, value_text_or(params, key, max, NULL));
}

static const char *parse_account(const struct value *params, struct arena *a, struct author *who)
{
    const struct value *list = value_get_array(params, "gids");
    uint32_t *gids;

    who->account = copy_text_param(params, "name", USER_NAME_BYTES_MAX, a);
    if (who->account == NULL || !value_get_u32(params, "uid", &who->uid))
        return "a login by password needs `uid`, and a `name` of at most 64 bytes";
    if (list == NULL || list->len == 0)
        return NULL;
    if (list->len > AUTHOR_GIDS_MAX)
        return "`gids` must have at most 1024 groups";
    who->gids = gids = arena_alloc(a, list->len * sizeof *gids);
    for (; who->gid_count < list->len; who->gid_count++) {
        const struct value *text = &list->items[who->gid_count];
        unsigned long long gid = strtoull(text->str, NULL, 10);

        if (text->len == 0 || strspn(text->str, "0123456789") != text->len || gid > UINT32_MAX)
            return "`gids` must list group ids as strings of digits";
        gids[who->gid_count] = (uint32_t)gid;
    }
    return NULL;
}

static const char *parse_key(const struct value *params, struct arena *a, struct author *who)
{
    if (!key_id_parse(value_text(params, "key"), &who->key) || key_id_is_none(&who->key))
        return "a token or a certificate needs `key`: sha256: and 64 hexadecimal digits";
    if (who->role != ACCESS_NONE)
        return "`role` is not allowed with a token or certificate: the access list decides";
    if (who->kind == AUTHOR_TOKEN || !param_is_given(params, "subject"))
        return NULL;
    who->subject = copy_text_param(params, "subject", AUTHOR_SUBJECT_BYTES_MAX, a);
    return who->subject == NULL ? "`subject` must have at most 1024 bytes" : NULL;
}

/* Parse the web user into `who`, allocating in the arena `a`. Returns NULL, or an error message. */
static const char *parse_web_user(const struct value *params, struct arena *a, struct author *who)
{
    for (enum author_kind kind = AUTHOR_ACCOUNT; kind < AUTHOR_KIND_END; kind++)
        if (value_is_str(value_get(params, "kind"), author_kind_name(kind)))
            who->kind = kind;
    if (!author_is_web_user(who))
        return "`kind` must be password, token, certificate or anonymous";
    if (param_is_given(params, "role") && !api_access_parse(value_get(params, "role"), &who->role))
        return "`role` must be none, read, operate or full";
    who->address = copy_text_param(params, "address", NAME_BYTES_MAX, a);
    if (who->kind == AUTHOR_ACCOUNT)
        return parse_account(params, a, who);
    return who->kind == AUTHOR_ANONYMOUS ? NULL : parse_key(params, a, who);
}

void serve_identity_assume(const struct request *r)
{
    struct connection *c = connection_of(r);
    struct author who = {.node = r->api->config.self};
    struct message result;

    if (c->calls > 1) {
        api_refuse(r, ERROR_ACCESS_DENIED,
                   "identity.assume must be the first call of a connection");
        return;
    }
    const char *fault = parse_web_user(r->params, &c->web_user, &who);
    if (fault != NULL) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, fault);
        return;
    }
    c->caller.author = who;
    c->caller.address = who.address;
    limits_update_priority(c);
    api_write_caller(r->api, &who, message_begin(&result));
    message_reply(r->rpc, &result);
}
