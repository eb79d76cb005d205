/* Finds secrets by their form: those that the cluster does not store, such as tokens, and those
 * that nobody has declared, such as a password in a command line. Pure; linear in the text. */
#ifndef HOLDFAST_NODE_REPORT_PATTERNS_H
#define HOLDFAST_NODE_REPORT_PATTERNS_H

#include "base/secret.h"

/* Return whether a variable, option or attribute of this name is likely to hold a secret. */
bool patterns_name_is_secret(const char *name, size_t len);
/* Flag tokens, PEM keys, password hashes, long digests, the logins and paths of URLs, and values
 * after a secret name. A NUL must follow the text. No match reaches across a NUL. */
void patterns_find_secrets(struct secret_marks *m);

#endif
