#include "consensus/transport/wire1_socket.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>

struct wire1_socket wire1_socket_from_stream(uv_stream_t *stream)
{
    struct stat st;
    uv_os_fd_t fd;

    if (uv_fileno((uv_handle_t *)stream, &fd) != 0 || fstat(fd, &st) != 0)
        return (struct wire1_socket){0};
    return (struct wire1_socket){.fd = fd, .device = st.st_dev, .inode = st.st_ino};
}

bool wire1_socket_is_open(const struct wire1_socket *s)
{
    struct stat st;

    return s->inode != 0 && fstat(s->fd, &st) == 0 && st.st_dev == s->device &&
           st.st_ino == s->inode;
}

void wire1_socket_shutdown(struct wire1_socket *s)
{
    if (wire1_socket_is_open(s))
        shutdown(s->fd, SHUT_RDWR);
    s->inode = 0;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle);
}

void wire1_socket_discard(uv_stream_t *stream)
{
    uv_close((uv_handle_t *)stream, on_closed);
}
