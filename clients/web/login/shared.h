/* The sessions that are valid on all nodes: one value each in the cluster's registry, named by the
 * digest of its cookie. Readers of the registry learn who has logged in, but cannot make the
 * cookie.
 *
 * Invariant: a session that was removed never becomes valid again. Its value is written once,
 * before the cookie leaves the node, and after that only deleted. A value gives no role: each node
 * checks the token or the account itself. Any thread; all functions block for a few seconds at
 * most. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_SHARED_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_SHARED_H

#include "clients/web/daemon/daemon_client.h"

struct shared_session {
    struct key_id id;
    uint64_t expires_ms; /* The expiry time since 1970; 0 if the value is damaged. */
    struct key_id token; /* The API token's digest; zero for a password login. */
    const char *account; /* The Unix account's name; "" for a login by token. */
    uint32_t uid;
    const char *peer; /* The IP address that has logged in. */
};

/* The status of this node's replica of the cluster state; all zero if the daemon is down. */
struct shared_replica {
    uint64_t index;
    bool can_share; /* The node has quorum, and all nodes know shared sessions. */
};
struct shared_replica shared_replica(struct daemon_link *link);

/* Read a login session from this node's replica, or linearizably if `fresh`; strings go into the
 * arena. Returns 0, ERROR_NOT_FOUND if the session is absent or expired, or the daemon's error. */
[[nodiscard]] uint32_t load_session(struct daemon_link *link, const struct key_id *id, bool fresh,
                                    struct arena *a, struct shared_session *ret);
/* List the login sessions in this node's replica, newest first, including expired ones. */
unsigned shared_sessions_list(struct daemon_link *link, struct arena *a,
                              struct shared_session **ret);

/* Add `s`, and remove the sessions that have expired or exceed the limits of sessions.h. These two
 * functions return whether a majority has stored the change. */
bool shared_session_add(struct daemon_link *link, const struct shared_session *s);
bool shared_session_remove(struct daemon_link *link, const struct key_id *id);

#endif
