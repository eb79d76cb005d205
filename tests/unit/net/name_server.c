#include "tests/unit/net/name_server.h"

#include <netdb.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

int __real_getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **);
int __wrap_getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static const char *_Atomic next;

void name_server_answer(const char *address)
{
    next = address != NULL ? address : "";
}

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    if (host != NULL && strstr(host, ".test") != NULL && (hints->ai_flags & AI_NUMERICHOST) == 0) {
        while ((host = atomic_exchange(&next, NULL)) == NULL)
            usleep(1000);
        if (host[0] == '\0')
            return EAI_NONAME;
    }
    return __real_getaddrinfo(host, service, hints, ret);
}
