/* The sessions of browsers, in memory. A session is found by the digest of its cookie, so the time
 * of a search reveals nothing about any cookie. Any thread; all functions copy. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_SESSIONS_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_SESSIONS_H

#include "clients/web/core/account.h"

enum {
    SESSION_S = 12 * 3600,
    /* Beyond either limit a new session drops the oldest one: of its web user, or of all. */
    SESSIONS_PER_USER_MAX = 32,
    SESSIONS_MAX = 1024,
};

struct session {
    struct key_id id; /* The digest of the cookie. */
    uint64_t begun_ms;
    enum web_user_kind kind; /* WEB_USER_PASSWORD or WEB_USER_TOKEN. */
    struct key_id token;
    struct account account;
    uint64_t checked_ms; /* When the helper was last asked about `account`; 0: never. */
    bool is_shared;      /* This is a cached session of shared.h, with the following fields. */
    uint64_t seen_index; /* A replica with this index has applied the login. */
    uint64_t expires_ms; /* Since 1970. */
};

struct sessions;

struct sessions *sessions_new(void);
void sessions_free(struct sessions *s);

void sessions_add(struct sessions *s, const struct session *session);
/* Returns false if there is no such session, or its time is over. */
bool sessions_get(struct sessions *s, const struct key_id *id, uint64_t now_ms,
                  struct session *ret);
/* Replace the session that has the id of `session`, unless it was closed meanwhile. */
void sessions_update(struct sessions *s, const struct session *session);
void sessions_remove(struct sessions *s, const struct key_id *id);
/* Get the ids of all sessions, and return their number. */
unsigned sessions_ids(struct sessions *s, struct key_id ret[SESSIONS_MAX]);

#endif
