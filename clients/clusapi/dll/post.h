/* Posts a frame to holdfast-web with WinHTTP, and reads the answer (docs/api/wire.md).
 *
 * Invariant: the token is sent only to a server whose certificate the client file trusts. That
 * holds because the token is in the body and in no header, and each post checks the certificate of
 * its own connection between sending the two. WinHTTP opens connections as it likes, so a check of
 * an earlier post would prove nothing. It keeps no copy of a body that is written in this way, and
 * so cannot send that to another server.
 *
 * The functions block, and WinHTTP's time limits are only rough. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_POST_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_POST_H

#include "base/bytes.h"
#include "clients/clusapi/dll/client_file.h"

/* A connection to one holdfast-web. It is immutable while open, so several threads can use it. */
struct server {
    struct arena arena;
    struct client_file file;
    const wchar_t *host;
    const char *name; /* HOST:PORT, for messages. */
    void *session, *connection;
};

/* Prepare to post to `address`, with the client file at `path`. Nothing is sent yet. Returns 0, or
 * a code with *ret_why, which lives until server_close(). Call that in both cases. */
[[nodiscard]] uint32_t server_open(struct server *s, const char *path,
                                   const struct address *address, const char **ret_why);
void server_close(struct server *s);

/* One HTTP POST. Set the first two members, and zero the rest. After a function has returned false,
 * only post_release() may be called. */
struct post {
    const struct server *server;
    bool is_stream; /* The request is events.follow, whose answer goes on with notifications. */
    void *request;
    bool is_sent;      /* The server may have got the frame. */
    bool is_untrusted; /* The server's certificate is not one of the cluster's. */
    char *why;         /* Owned: why a function has returned false. */
};

/* Connect, and verify the server's certificate. Nothing secret is sent. */
bool post_connect_and_verify(struct post *p, const struct bytes *frame);
/* Send the token and the same `frame`, and wait until the answer begins. */
bool post_send(struct post *p, const struct bytes *frame);
/* Wait for more of the answer, and append it to `in`. Appends nothing at the answer's end. */
bool post_read(struct post *p, struct bytes *in);
void post_release(struct post *p);

#endif
