#include "clients/web/core/web_user.h"

#include <string.h>

static const char *const role_names[] = {"none", "read", "operate", "full"};

const char *role_name(enum role role)
{
    return role_names[role];
}

bool role_parse(const char *name, enum role *ret)
{
    for (enum role role = ROLE_NONE; role <= ROLE_FULL; role++)
        if (strcmp(name, role_names[role]) == 0) {
            *ret = role;
            return true;
        }
    return false;
}

const char *web_user_kind_name(enum web_user_kind kind)
{
    static const char *const names[] = {"anonymous", "password", "token", "certificate"};

    return names[kind];
}
