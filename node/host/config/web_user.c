#include "node/host/config/web_user.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "base/log/log.h"
#include "node/host/config/config.h"

/* The overflow uid, which the kernel shows for users that a container does not map. */
enum { UNMAPPED_UID = 65534 };

static uint32_t look_up_uid(const char *name)
{
    if (name[strspn(name, "0123456789")] == '\0') {
        unsigned long long number = strtoull(name, NULL, 10);

        return number < UINT32_MAX ? (uint32_t)number : UNMAPPED_UID;
    }
    const struct passwd *user = getpwnam(name);
    return user != NULL ? user->pw_uid : UNMAPPED_UID;
}

void web_user_find(struct config *c)
{
    uint32_t uid = look_up_uid(c->web_user != NULL ? c->web_user : "holdfast-web");

    c->web_uid = uid != UNMAPPED_UID ? uid : 0;
    if (uid == UNMAPPED_UID && c->web_user != NULL)
        log_warn("api",
                 "web_user %s does not exist, or is nobody: holdfast-web can serve users only if "
                 "it runs as root or as the daemon's user",
                 c->web_user);
}
