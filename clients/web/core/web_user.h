/* The user who makes an HTTP request, and the user's role; see clients/web/login/login.h. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_WEB_USER_H
#define HOLDFAST_CLIENTS_WEB_CORE_WEB_USER_H

#include <stdint.h>

#include "base/key_id.h"

struct account;
struct value;

/* Access roles in ascending order: each includes the permissions of the lower roles. */
enum role { ROLE_NONE, ROLE_READ, ROLE_OPERATE, ROLE_FULL };

const char *role_name(enum role role);
bool role_parse(const char *name, enum role *ret);

enum web_user_kind { WEB_USER_ANONYMOUS, WEB_USER_PASSWORD, WEB_USER_TOKEN, WEB_USER_CERTIFICATE };

const char *web_user_kind_name(enum web_user_kind kind);

/* An HTTP request's user. All pointers stay valid until the handler returns. */
struct web_user {
    const char *name;
    enum role role;
    /* The names of the groups and sets that a user with ROLE_READ may operate; or NULL. */
    const struct value *operates;
    bool is_role_cached; /* The daemon could not be asked, so `operates` is unknown. */
    enum web_user_kind kind;
    const char *address;
    const struct account *account; /* The Unix account; only for a password login. */
    struct key_id key;             /* The certificate's key ID, or the token's digest. */
    const char *subject;           /* The certificate's subject, if the CA validates it. */
    /* Why the role is ROLE_NONE; status 0: the web user has not tried to log in. */
    struct login_refusal {
        unsigned status;
        uint32_t code;
        const char *why;
    } refusal;
};

#endif
