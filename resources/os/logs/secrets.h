/* Lets a log be masked after its secrets have been changed or removed. A file beside the log,
 * `.FILE.fp`, has a fingerprint of each piece (base/secret.h) of each secret that the resource was
 * ever started with on this node. It is removed with the log.
 *
 * Invariant: the fingerprints of a secret are in the file before any process gets the secret. So a
 * reader that first takes the log's size, and then loads the file, knows all secrets up to there.
 *
 * A fingerprint does not give the piece back, but lets somebody try guesses: only Holdfast's user
 * may read the file. Blocks for as long as the disk takes. Any thread; no libuv. */
#ifndef HOLDFAST_RESOURCES_OS_LOGS_SECRETS_H
#define HOLDFAST_RESOURCES_OS_LOGS_SECRETS_H

#include "base/bytes.h"
#include "base/secret.h"
#include "resources/os/secret_values.h"

/* A set of fingerprints. A zeroed struct is empty. */
struct log_secrets {
    uint64_t salt[2];
    struct bytes prints; /* The fingerprints: a sorted array of distinct uint64_t. */
};

/* Add the fingerprints of the secrets `s` to the fingerprint file of the log at `path`. Returns 0
 * or an errno. Only one process at a time may call it for a log. */
int log_secrets_record(const char *path, const struct secrets *s);

/* Read the fingerprint file of the log at `path` into the empty `set`. Returns 0, also if there is
 * no such file, or an errno. */
int log_secrets_load(struct log_secrets *set, const char *path);
void log_secrets_add(struct log_secrets *set, const struct secrets *s);
void log_secrets_release(struct log_secrets *set);
/* Flag the bytes of the text in `m` that match a secret's fingerprint in any of `count` sets. It
 * takes one pass for each length of a piece, however many sets there are. */
void log_secrets_find_in_text(const struct log_secrets *sets, size_t count, struct secret_marks *m);

#endif
