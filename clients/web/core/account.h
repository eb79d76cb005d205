/* The requests of holdfast-web to its PAM helper holdfast-web-login, and the replies.
 *
 * Each helper process takes one request on a stream socket, replies, and exits. Messages are plain
 * structs: both programs come from one build, and the privileged helper has nothing to parse. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_ACCOUNT_H
#define HOLDFAST_CLIENTS_WEB_CORE_ACCOUNT_H

#include <stddef.h>

#include "clients/web/core/web_user.h"

enum {
    ACCOUNT_NAME_BYTES_MAX = 64,
    ACCOUNT_GIDS_MAX = 1024,
    PASSWORD_BYTES_MAX = 511, /* PAM's limit. */
    HELPER_SECONDS = 15,      /* A login helper process kills itself after this time. */
    /* Raise this when a struct changes: an upgrade replaces the helper of a running server. */
    HELPER_VERSION = 1,
};

struct account {
    char name[ACCOUNT_NAME_BYTES_MAX + 1]; /* The user name as the system spells it. */
    uint32_t role;                         /* The enum role that the account's Unix groups grant. */
    uint32_t uid;
    uint32_t gid_count;
    uint32_t gids[ACCOUNT_GIDS_MAX];
    uint64_t stamp; /* A digest that changes when the local password is changed or locked. */
};

struct helper_question {
    uint32_t version;
    uint32_t has_password; /* 0: only ask whether the account may still be used. */
    char name[ACCOUNT_NAME_BYTES_MAX + 1];
    char password[PASSWORD_BYTES_MAX + 1];
    char host[64]; /* The web user's IP address. */
};

struct helper_answer {
    uint32_t version;
    char refusal[160];      /* The reason for a refusal, for the log; "" if accepted. */
    struct account account; /* After a refusal only the name is set; "" for an unknown account. */
};

/* Read or write all of `len` bytes on a socket. Return false if it closes, fails or times out. */
bool account_receive(int fd, void *data, size_t len);
bool account_send(int fd, const void *data, size_t len);

#endif
