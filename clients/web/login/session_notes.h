/* What only this node knows about each shared session (shared.h). The notes are also in a file,
 * since a shared session outlasts a restart of holdfast-web. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_SESSION_NOTES_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_SESSION_NOTES_H

#include "base/key_id.h"

/* The numbers are in the file. */
enum session_state {
    SESSION_UNSEEN,
    SESSION_ACCEPTED, /* This machine had the account, with `stamp`, when it first saw the session.
                       */
    SESSION_FOREIGN,  /* This machine lacked or refused the account. */
    SESSION_CLOSED,   /* The session was closed here, but the registry may still have it. */
};

struct session_note {
    struct key_id id;
    enum session_state state;
    uint64_t stamp; /* As in struct account. It differs between machines. */
    uint64_t expires_ms;
};

struct session_notes;

struct session_notes *session_notes_new(const char *directory); /* Reads the file, if any. */
void session_notes_free(struct session_notes *n);

struct session_note session_notes_get(struct session_notes *n, const struct key_id *id);
/* The first note of a session stays, unless `note` closes the session. */
void session_notes_put(struct session_notes *n, struct session_note note);

#endif
