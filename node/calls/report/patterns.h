/* Finds secrets by their form: those that the cluster does not store, such as tokens, and those
 * that nobody has declared, such as a password in a command line. Pure; linear in the text. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_PATTERNS_H
#define HOLDFAST_NODE_CALLS_REPORT_PATTERNS_H

#include "base/secret.h"

bool patterns_name_is_secret(const char *name, size_t len);
/* Mark the secrets in a text: tokens, PEM keys, password hashes, long digests, the logins and paths
 * of URLs, and values of names like "password". A NUL must follow the text; no match spans one. */
void patterns_find_secrets(struct secret_marks *m);

#endif
