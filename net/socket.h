/* Socket functions that both the blocking client and the loop's connections need. Private to net/.
 * No libuv. Any thread. */
#ifndef HOLDFAST_NET_SOCKET_H
#define HOLDFAST_NET_SOCKET_H

#include <netdb.h>
#include <stdint.h>
#include <sys/un.h>

/* The kernel's name for the path of a Unix socket. It has room for 107 bytes; a longer path is
 * named through its folder, which stays open until socket_path_close(). */
struct socket_path {
    struct sockaddr_un name;
    int folder; /* -1: not needed. */
};
/* Returns 0 or an error; ERROR_FILENAME_EXCED_RANGE if the last component alone is too long. */
[[nodiscard]] uint32_t socket_path_open(const char *path, struct socket_path *ret);
/* Call it once the socket is bound, or connect() has been called. Keeps errno. */
void socket_path_close(struct socket_path *p);

/* Get the addresses of `host` and `port` if `host` is an IPv4 or IPv6 literal, else NULL. Never
 * blocks. Free with freeaddrinfo(). */
struct addrinfo *socket_literal(const char *host, uint16_t port);

/* Set NODELAY, keepalive and, if not 0, TCP_USER_TIMEOUT. Errors are ignored. */
void socket_tune_tcp(int fd, unsigned user_timeout_ms);
/* Let the kernel keep at most `bytes` that it cannot send yet (0: the system's limit), and end the
 * connection if the peer acknowledges nothing for `timeout_ms`. Errors are ignored. */
void socket_limit_unsent(int fd, unsigned bytes, unsigned timeout_ms);

/* socket_address_text() formats an address; socket_peer_text() describes a socket's peer, for logs.
 * The caller frees the text. */
char *socket_address_text(const struct sockaddr *address, socklen_t len);
char *socket_peer_text(int fd);

/* Get the uid at the other end of a Unix socket; -1 for any other socket. */
long socket_peer_uid(int fd);
/* Get the process at the other end of a Unix socket, or the process that listened at that end.
 * Returns 0 for any other socket, or if that process is not visible to this one. */
long socket_peer_pid(int fd);
/* Get the groups at the other end of a Unix socket, the primary one first; the caller frees *ret.
 * Returns how many there are; 0 for any other socket. */
unsigned socket_peer_gids(int fd, uint32_t **ret);
bool socket_is_unix(int fd);

/* True if a TCP socket is connected to itself. A socket can connect to itself if it dials a port in
 * this machine's ephemeral range on which nobody listens (RFC 793, simultaneous open). The socket
 * then prevents the port's real owner from binding the port. */
bool socket_is_self_connected(int fd);

#endif
