/* The REST endpoints for the access list that need more than one API call. */
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/format/scan.h"
#include "base/text.h"
#include "clients/web/core/account.h"
#include "clients/web/rest/request.h"
#include "net/auth/join_token.h"
#include "net/auth/proof.h"

enum { LOOKUP_BYTES = 64 << 10, MEMBERS_IN_TOKEN = 3 };

static bool parse_prefixed_id(const char *name, const char *prefix, uint64_t *ret)
{
    return scan_text(&name, prefix) && scan_u64(&name, ret) && name[0] == '\0';
}

static const char *lookup_account_name(struct arena *a, const char *name)
{
    char buffer[LOOKUP_BYTES];
    struct passwd user, *has_user = NULL;
    struct group group, *has_group = NULL;
    uint64_t id;

    if (parse_prefixed_id(name, "uid:", &id))
        getpwuid_r((uid_t)id, &user, buffer, sizeof buffer, &has_user);
    else if (parse_prefixed_id(name, "gid:", &id))
        getgrgid_r((gid_t)id, &group, buffer, sizeof buffer, &has_group);
    if (has_user != NULL)
        return arena_printf(a, "%s", user.pw_name);
    return has_group != NULL ? arena_printf(a, "%s", group.gr_name) : NULL;
}

static bool access_entry_applies_to_user(const struct value *entry, const struct web_user *v)
{
    const char *name = value_text(entry, "name");
    uint64_t id;

    if (v->kind != WEB_USER_PASSWORD)
        return value_is_str(value_get(entry, "key"), key_id_text(&v->key).text) ||
               (v->subject != NULL && scan_text(&name, "subject:") && name_equal(name, v->subject));
    for (unsigned i = 0; i < v->account->gid_count && parse_prefixed_id(name, "gid:", &id); i++)
        if (v->account->gids[i] == id)
            return true;
    return parse_prefixed_id(name, "uid:", &id) && id == v->account->uid;
}

void rest_read_access(struct rest *r)
{
    const struct web_user *v = &r->x->user;
    const struct value *list = rest_add_index_header(r) ? rest_call(r, "access.list", NULL) : NULL;
    enum role own = v->kind == WEB_USER_ANONYMOUS ? v->role : ROLE_NONE;

    if (list == NULL)
        return;
    struct value entries = TREE_ARRAY;
    VALUE_EACH (entry, value_get(list, "entries")) {
        const char *account = lookup_account_name(r->arena, value_text(entry, "name"));
        const struct value *more =
            TREE_OF(TREE_PAIR("account", tree_text(account)),
                    TREE_PAIR("yours", tree_bool(access_entry_applies_to_user(entry, v))));

        tree_append(r->arena, &entries, *tree_merge(r->arena, entry, more));
    }
    if (v->kind == WEB_USER_PASSWORD)
        own = (enum role)v->account->role;
    http_answer_json(r->x, 200,
                     tree_merge(r->arena, list,
                                TREE_OF(TREE_PAIR("entries", entries),
                                        TREE_PAIR("own_role", tree_text(role_name(own))))));
}

/* Get "uid:N" or "gid:N" for this machine's user or Unix group `name`; NULL if unknown. */
static const char *build_access_entry_name(struct arena *a, bool is_user, const char *name)
{
    char buffer[LOOKUP_BYTES];
    struct passwd user, *has_user = NULL;
    struct group group, *has_group = NULL;

    if (is_user)
        getpwnam_r(name, &user, buffer, sizeof buffer, &has_user);
    else
        getgrnam_r(name, &group, buffer, sizeof buffer, &has_group);
    if (has_user != NULL)
        return arena_printf(a, "uid:%u", (unsigned)user.pw_uid);
    return has_group != NULL ? arena_printf(a, "gid:%u", (unsigned)group.gr_gid) : NULL;
}

void rest_change_access(struct rest *r)
{
    const char *name = value_text(&r->params, "name");
    bool is_user = scan_text(&name, "uid:");

    /* A dry run by a read-only user must not reveal which accounts the machine has. */
    if ((is_user || scan_text(&name, "gid:")) && name[strspn(name, "0123456789")] != '\0' &&
        r->x->user.role == ROLE_FULL) {
        const char *entry = build_access_entry_name(r->arena, is_user, name);

        if (entry == NULL) {
            http_problem(
                r->x, 400, ERROR_INVALID_NAME,
                "this node has no %s %s: create it on every node first, or give its number",
                is_user ? "account" : "group", name);
            return;
        }
        r->params = *tree_merge(r->arena, &r->params, TREE_OF(TREE_PAIR("name", tree_text(entry))));
    }
    rest_serve_change(r);
}

/* Choose the nodes that the invited user contacts: those that are not down come first. */
static bool choose_invitation_nodes(struct rest *r, struct address_list *ret)
{
    const struct value *nodes = rest_call(r, "node.list", NULL);

    for (int down = 0; nodes != NULL && down <= 1; down++) {
        for (uint32_t i = 0; i < nodes->len && ret->count < MEMBERS_IN_TOKEN; i++) {
            const struct value *node = &nodes->items[i];
            const char *address = value_text(node, "client_address");

            if (address[0] == '\0')
                address = value_text(node, "address");
            if (value_is_str(value_get(node, "state"), "Down") == down &&
                address_parse(address, 0, &ret->items[ret->count]) == 0)
                ret->count++;
        }
    }
    return nodes != NULL;
}

static bool read_invitation(struct rest *r)
{
    const struct value *access = value_get(r->body, "access");
    const struct value *groups = value_get(r->body, "groups");
    const char *name;

    if (r->body->len != (groups != NULL ? 3U : 2U) ||
        !value_get_str(r->body, "name", SIZE_MAX, &name) ||
        !(value_is_str(access, "read") || value_is_str(access, "operate") ||
          value_is_str(access, "full")))
        return REST_REFUSE(r, "the body must have `name`, and `access` with read, operate or full; "
                              "`groups` may limit operate");
    tree_put(r->arena, &r->params, "name", tree_text(name));
    tree_put(r->arena, &r->params, "role", *access);
    if (groups != NULL)
        tree_put(r->arena, &r->params, "groups", *groups);
    return true;
}

static void add_invitation_keys(struct rest *r, const struct proof_keys *keys)
{
    const char *id = "";

    for (size_t i = 0; i < sizeof keys->id; i++)
        id = arena_printf(r->arena, "%s%02x", id, keys->id[i]);
    tree_put(r->arena, &r->params, "id", tree_text(id));
    tree_put(r->arena, &r->params, "guest_digest",
             (struct value){VALUE_BIN, PROOF_KEY_BYTES, .bin = keys->guest_digest});
    tree_put(r->arena, &r->params, "member_key",
             (struct value){VALUE_BIN, PROOF_KEY_BYTES, .bin = keys->member_key});
}

/* A retry replaces the invitation whose response was lost, so no Idempotency-Key is needed. */
void rest_invite_user(struct rest *r)
{
    struct proof_keys *keys = arena_alloc(r->arena, sizeof *keys);
    struct token token;

    if (!read_invitation(r))
        return;
    if (join_token_generate(&token) != 0 ||
        proof_derive_keys(token.secret, sizeof token.secret, keys) != 0) {
        http_problem(r->x, 500, ERROR_INTERNAL_ERROR, "cannot generate a token");
        return;
    }
    add_invitation_keys(r, keys);
    if (value_is_true(&r->options, "dry_run")) {
        rest_serve_change(r);
    } else if (choose_invitation_nodes(r, &token.members) &&
               rest_call(r, "invitation.create", &r->params) != NULL) {
        char *text = token_format(&token);

        http_answer_json(r->x, 200,
                         TREE_OF(TREE_PAIR("changed", tree_bool(true)),
                                 TREE_PAIR("id", tree_find(&r->params, "id")),
                                 TREE_PAIR("token", tree_text(text))));
        free(text);
    }
}
