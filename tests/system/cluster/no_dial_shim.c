/* A firewall for outgoing connections, preloaded into a node's processes (LD_PRELOAD). The node
 * cannot connect to an IPv4 port while the directory NO_DIAL_DIR has a file with that number. */
#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int fd, const struct sockaddr *to, socklen_t length)
{
    const char *dir = getenv("NO_DIAL_DIR");
    char path[PATH_MAX];

    if (to->sa_family == AF_INET && dir != NULL) {
        const struct sockaddr_in *address = (const void *)to;

        snprintf(path, sizeof path, "%s/%u", dir, (unsigned)ntohs(address->sin_port));
        if (access(path, F_OK) == 0) {
            errno = ENETUNREACH;
            return -1;
        }
    }
    return (int)syscall(SYS_connect, fd, to, length);
}
