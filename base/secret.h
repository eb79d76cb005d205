/* Secrets, as all parts know them: their mask, how one names a file, and how they are struck out of
 * a text. docs/security.md has the rules. Pure; any thread. */
#ifndef HOLDFAST_BASE_SECRET_H
#define HOLDFAST_BASE_SECRET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SECRET_MASK "********"

enum {
    SECRET_NAME_BYTES_MAX = 100,
    /* A shorter line of a secret is not struck out: the gaps in known words would give it away. */
    SECRET_STRUCK_BYTES_MIN = 4,
};

/* Return whether a parameter of a fence agent may be shown. Each agent chooses its own names for
 * passwords, and a list of names that look secret would miss one some day. So only names that are
 * known to be harmless may be shown. */
bool secret_may_show(const char *name);
/* Get the path in the value "file:/path" of a secret; NULL if the value is the secret itself. A URL
 * ("file://...") is no such path. */
const char *secret_path(const char *value);
/* Return whether the first `len` bytes of `name` can name a file of $CREDENTIALS_DIRECTORY. */
bool secret_name_is_valid(const char *name, size_t len);

/* Replace each occurrence of `secret` in `text` by as many asterisks; an empty
 * secret changes nothing. */
void secret_strike(char *text, const char *secret);

/* A text from which several secrets are struck out. They may overlap, so all are marked first. */
struct secret_marks {
    char *text;
    size_t len;
    bool *marked; /* `len` of them, all false at first. */
};

/* Mark each occurrence of each line of `secret`, which may hold any bytes. Lines count alone, and
 * without blanks at their ends, because programs quote single lines of a key. */
void secret_mark(struct secret_marks *m, const char *secret, size_t len);
/* Replace each marked stretch by asterisks, at most as many as the mask has. Returns the text's
 * new length. Writes no NUL. */
size_t secret_strike_marked(struct secret_marks *m);

#endif
