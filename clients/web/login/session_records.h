/* This node's private records about each cluster-wide login session (shared.h). They are also kept
 * in a file, since such a session outlasts a restart of holdfast-web. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_SESSION_RECORDS_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_SESSION_RECORDS_H

#include "base/key_id.h"

/* These values are stored in a file, and must not change. */
enum session_state {
    SESSION_UNSEEN,
    SESSION_ACCEPTED, /* The account existed here, with `stamp`, when the session was first seen. */
    SESSION_FOREIGN,  /* This machine lacked or refused the account. */
    SESSION_CLOSED,   /* The session was closed here, but the registry may still have it. */
};

struct session_record {
    struct key_id id;
    enum session_state state;
    uint64_t stamp; /* The digest of the account's password hash on this machine. */
    uint64_t expires_ms;
};

struct session_records;

struct session_records *session_records_new(const char *directory); /* Reads the file, if any. */
void session_records_free(struct session_records *n);

struct session_record session_records_get(struct session_records *n, const struct key_id *id);
/* Store a session's record. An existing record is replaced only if `note` closes the session. */
void session_records_put(struct session_records *n, struct session_record note);

#endif
