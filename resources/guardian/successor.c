#include "resources/guardian/successor.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "resources/guardian/cleanup/holds.h"

enum { WAIT_MS = 2000 }; /* Limit the wait: the old instance's guardian may be frozen, too. */

static bool make_new_instance_address(uint64_t identity, struct sockaddr_un *ret)
{
    char *dir = identity != 0 ? ensure_holds_directory() : NULL;

    if (dir == NULL)
        return false;
    *ret = (struct sockaddr_un){.sun_family = AF_UNIX};
    snprintf(ret->sun_path, sizeof ret->sun_path, "%s/%016" PRIx64 ".suspended", dir, identity);
    free(dir);
    return true;
}

static int open_socket(uint64_t identity, struct sockaddr_un *ret)
{
    return make_new_instance_address(identity, ret)
               ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)
               : -1;
}

int listen_for_new_instance(uint64_t identity)
{
    struct sockaddr_un address;
    int fd = open_socket(identity, &address);

    if (fd < 0)
        return -1;
    unlink(address.sun_path);
    if (bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, 1) == 0)
        return fd;
    close(fd);
    return -1;
}

void close_new_instance_listener(uint64_t identity, int fd)
{
    struct sockaddr_un address;

    if (fd < 0)
        return;
    if (make_new_instance_address(identity, &address))
        unlink(address.sun_path);
    close(fd);
}

/* The connection is never accepted. The kernel resets it when the listener is closed. */
void notify_suspended_instance(uint64_t identity)
{
    struct sockaddr_un address;
    struct pollfd reset = {.fd = open_socket(identity, &address), .events = POLLIN};

    if (reset.fd < 0)
        return;
    if (connect(reset.fd, (struct sockaddr *)&address, sizeof address) == 0)
        poll(&reset, 1, WAIT_MS);
    else if (errno == ECONNREFUSED) /* The socket is stale: its guardian was killed. */
        unlink(address.sun_path);
    close(reset.fd);
}
