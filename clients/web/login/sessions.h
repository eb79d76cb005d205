/* The sessions of browsers, in memory. A session is found by the digest of its cookie, so the time
 * of a search reveals nothing about any cookie. Any thread; all functions copy. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_SESSIONS_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_SESSIONS_H

#include "clients/web/core/account.h"

enum {
    SESSION_S = 12 * 3600,
    /* At either limit, a new session evicts the oldest session: the same user's, or anybody's. */
    SESSIONS_PER_USER_MAX = 32,
    SESSIONS_MAX = 1024,
};

struct session {
    struct key_id id; /* The digest of the cookie. */
    uint64_t begun_ms;
    enum web_user_kind kind; /* WEB_USER_PASSWORD or WEB_USER_TOKEN. */
    struct key_id token;
    struct account account;
    uint64_t checked_ms; /* When PAM last checked `account`; 0: never. */
    bool is_shared;      /* The session is cluster-wide (shared.h); the next members are set. */
    uint64_t seen_index; /* A log index at which the login is known to be applied. */
    uint64_t expires_ms; /* When the session expires, in ms since 1970. */
};

struct sessions;

struct sessions *sessions_new(void);
void sessions_free(struct sessions *s);

void sessions_add(struct sessions *s, const struct session *session);
/* Get a login session by its ID. Returns false if the session is unknown or has expired. */
bool sessions_get(struct sessions *s, const struct key_id *id, uint64_t now_ms,
                  struct session *ret);
/* Replace the session that has the id of `session`, unless it was closed meanwhile. */
void sessions_update(struct sessions *s, const struct session *session);
void sessions_remove(struct sessions *s, const struct key_id *id);
unsigned sessions_list_ids(struct sessions *s, struct key_id ret[SESSIONS_MAX]);

#endif
