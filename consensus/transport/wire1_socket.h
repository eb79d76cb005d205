/* COMPAT(level 2): a socket that was handed to raft_uv, and a way to close it anyway.
 *
 * raft_uv closes and frees its streams without notice, and the descriptor may then be used for
 * something else. So the socket's inode is noted beside the descriptor. Only the loop's thread
 * closes raft_uv's streams: if the inode is the same, the socket is. Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_WIRE1_SOCKET_H
#define HOLDFAST_CONSENSUS_TRANSPORT_WIRE1_SOCKET_H

#include <sys/types.h>
#include <uv.h>

struct wire1_socket {
    int fd;
    dev_t device;
    ino_t inode; /* 0: no socket. */
};

struct wire1_socket wire1_socket_from_stream(uv_stream_t *stream);
bool wire1_socket_is_open(const struct wire1_socket *s);
/* Shut the socket down, if it is still open. raft_uv closes it at its next read or write. */
void wire1_socket_shutdown(struct wire1_socket *s);
/* Close and free a stream that was taken from its RPC connection but never handed to raft_uv. */
void wire1_socket_discard(uv_stream_t *stream);

#endif
