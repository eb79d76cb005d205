#include "web/login/login.h"

#include "base/error.h"
#include "web/config.h"
#include "web/http.h"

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

void login_identify(struct exchange *x)
{
    x->visitor = (struct visitor){.name = "anonymous", .role = x->web->config->anonymous};
}

bool login_require(struct exchange *x, enum role needed)
{
    if (x->visitor.role >= needed)
        return true;
    if (x->visitor.role == ROLE_NONE)
        http_problem(x, 401, ERROR_ACCESS_DENIED, "log in first");
    else
        http_problem(x, 403, ERROR_ACCESS_DENIED, "this needs the role %s, and %s has %s",
                     role_name(needed), x->visitor.name, role_name(x->visitor.role));
    return false;
}
