#include "net/datagram/numeric_address.h"

#include "net/socket.h"

bool numeric_address_parse(const char *text, struct address *ret)
{
    if (text == NULL || address_parse(text, 0, ret) != 0 || ret->is_unix)
        return false;
    struct addrinfo *ai = socket_literal(ret->host, ret->port);
    if (ai == NULL)
        return false;
    bool good = getnameinfo(ai->ai_addr, ai->ai_addrlen, ret->host, sizeof ret->host, NULL, 0,
                            NI_NUMERICHOST) == 0;
    freeaddrinfo(ai);
    return good;
}
