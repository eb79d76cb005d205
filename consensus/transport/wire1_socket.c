#include "consensus/transport/wire1_socket.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>

struct lent_socket lent_socket_of(uv_stream_t *stream)
{
    struct stat st;
    uv_os_fd_t fd;

    if (uv_fileno((uv_handle_t *)stream, &fd) != 0 || fstat(fd, &st) != 0)
        return (struct lent_socket){0};
    return (struct lent_socket){.fd = fd, .device = st.st_dev, .inode = st.st_ino};
}

bool lent_socket_is_open(const struct lent_socket *s)
{
    struct stat st;

    return s->inode != 0 && fstat(s->fd, &st) == 0 && st.st_dev == s->device &&
           st.st_ino == s->inode;
}

void lent_socket_end(struct lent_socket *s)
{
    if (lent_socket_is_open(s))
        shutdown(s->fd, SHUT_RDWR);
    s->inode = 0;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle);
}

void lent_socket_discard(uv_stream_t *stream)
{
    uv_close((uv_handle_t *)stream, on_closed);
}
