#include "clients/web/core/account.h"

#include <sys/socket.h>

/* holdfast-web and its login helper have no signal handlers, so a short read is a failure. */

bool account_receive(int fd, void *data, size_t len)
{
    return recv(fd, data, len, MSG_WAITALL) == (ssize_t)len;
}

bool account_send(int fd, const void *data, size_t len)
{
    return send(fd, data, len, MSG_NOSIGNAL) == (ssize_t)len;
}
