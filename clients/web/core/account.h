/* The questions of holdfast-web to its helper holdfast-web-login, and the answers.
 *
 * Each helper takes one question on a stream socket, answers, and exits. Both are plain structs:
 * the two programs come from one build, and the privileged one has nothing to parse. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_ACCOUNT_H
#define HOLDFAST_CLIENTS_WEB_CORE_ACCOUNT_H

#include <stddef.h>

#include "clients/web/core/web_user.h"

enum {
    ACCOUNT_NAME_BYTES_MAX = 64,
    ACCOUNT_GIDS_MAX = 1024,
    PASSWORD_BYTES_MAX = 511, /* PAM's limit. */
    HELPER_SECONDS = 15,      /* A helper kills itself after this time. */
    /* Raise this when a struct changes: an upgrade replaces the helper of a running server. */
    HELPER_VERSION = 1,
};

struct account {
    char name[ACCOUNT_NAME_BYTES_MAX + 1]; /* As the machine spells it. */
    uint32_t role;                         /* enum role: what its groups give. */
    uint32_t uid;
    uint32_t gid_count;
    uint32_t gids[ACCOUNT_GIDS_MAX];
    uint64_t stamp; /* Changes when its local password is changed or locked. */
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
    char refusal[160];      /* For the log; "": the account is accepted. */
    struct account account; /* With a refusal only its name, or "" if there is no such account. */
};

/* Read or write all of `len` bytes on a socket. Return false if it closes, fails or times out. */
bool account_receive(int fd, void *data, size_t len);
bool account_send(int fd, const void *data, size_t len);

#endif
