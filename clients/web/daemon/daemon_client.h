/* Calls to the daemon of this node (docs/api/calls.md), over its Unix socket. Any thread; all
 * functions block. */
#ifndef HOLDFAST_CLIENTS_WEB_DAEMON_DAEMON_CLIENT_H
#define HOLDFAST_CLIENTS_WEB_DAEMON_DAEMON_CLIENT_H

#include "clients/common/request.h"
#include "clients/web/core/web_user.h"

struct daemon_link;

/* A call timeout that outlasts the five seconds after which a read without quorum is refused. */
enum { LINK_READ_MS = 10000 };

struct daemon_link *daemon_link_new(const char *socket);
void daemon_link_free(struct daemon_link *l);

/* Connect to the daemon for `user`, or as holdfast-web itself if `user` is NULL. Returns 0 with a
 * client that the caller closes; or an error code with its text in *ret_message (in `a`):
 * RPC_S_SERVER_UNAVAILABLE (1722) if the daemon is gone or hangs. */
[[nodiscard]] uint32_t daemon_link_open(struct daemon_link *l, const struct web_user *user,
                                        struct arena *a, struct client **ret,
                                        const char **ret_message);

/* Mark the daemon as hanging, so that daemon_link_open() fails at once. The thread of change_feed.h
 * sets the mark, and uses daemon_link_force_connect() to connect anyway, as holdfast-web itself. */
void daemon_link_set_hanging(struct daemon_link *l, bool hanging);
[[nodiscard]] uint32_t daemon_link_force_connect(struct daemon_link *l, struct arena *a,
                                                 struct client **ret, const char **ret_message);

/* Make one API call on a new connection. The arguments are those of daemon_link_open() and
 * request_call(). */
[[nodiscard]] uint32_t daemon_link_call(struct daemon_link *l, const struct web_user *user,
                                        const char *method, const struct value *params,
                                        unsigned timeout_ms, struct arena *a,
                                        const struct value **ret_result, const char **ret_message);

/* Make the new connection `c` act as the web user `v`. Returns 0, with {name, kind, access} in
 * *ret_you. Otherwise returns a code with its text in *ret_message (in `a`), and then `c` must be
 * closed, since it still has the permissions of holdfast-web. */
[[nodiscard]] uint32_t daemon_link_impersonate(struct client *c, const struct web_user *v,
                                               struct arena *a, const struct value **ret_you,
                                               const char **ret_message);

#endif
