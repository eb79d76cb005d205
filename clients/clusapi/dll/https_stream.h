/* The stream of net/client/stream.h through holdfast-web, and login_connect_to_address() for it.
 * The `folder` of a login is the path of a client file, which is read again for each connection.
 *
 * Each frame that is sent becomes a post, on a thread of Windows' pool. The answer to events.follow
 * goes on with notifications, so that post lives beside the later ones. A post that fails gives an
 * error frame, as holdfast-web does: RPC_S_SERVER_UNAVAILABLE only if the frame was not sent.
 *
 * Invariant: no caller waits beyond its deadline. That holds because callers never wait in WinHTTP,
 * but only for the inbox. A post that nobody waits for holds a reference to the stream, and exits
 * at its next step.
 *
 * Invariant: notifications arrive in order, and none is missing before the stream ends. That holds
 * because one post reads them all, and ends the stream when it exits for any reason. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_HTTPS_STREAM_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_HTTPS_STREAM_H

#include "base/value.h"

/* Get and clear the reason why this thread last rejected a server's certificate; NULL if it has
 * rejected none since the last call. The session treats such a server as merely unavailable, so
 * that the other nodes are tried. */
const char *https_take_certificate_error(struct arena *a);

#endif
