/* The web user behind a request, and that user's role. clients/web/login/login.h finds that out. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_WEB_USER_H
#define HOLDFAST_CLIENTS_WEB_CORE_WEB_USER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/key_id.h"

struct account;

/* Each role may do all that the ones before it may. */
enum role { ROLE_NONE, ROLE_READ, ROLE_OPERATE, ROLE_FULL };

const char *role_name(enum role role);
bool role_parse(const char *name, enum role *ret);

enum web_user_kind { WEB_USER_ANONYMOUS, WEB_USER_PASSWORD, WEB_USER_TOKEN, WEB_USER_CERTIFICATE };

const char *web_user_kind_name(enum web_user_kind kind);

/* All pointers live as long as the exchange. */
struct web_user {
    const char *name;
    enum role role;
    enum web_user_kind kind;
    const char *address;
    const struct account *account; /* WEB_USER_PASSWORD. */
    struct key_id key;             /* Of the certificate, or the digest of the token. */
    const char *subject;           /* Of the certificate, if the CA validates it. */
    /* Why the role is ROLE_NONE; status 0: the web user has not tried to log in. */
    struct login_refusal {
        unsigned status;
        uint32_t code;
        const char *why;
    } refusal;
};

#endif
