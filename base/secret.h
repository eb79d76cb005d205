/* Secrets, as all parts know them: their mask, how one names a file, and how they are struck out of
 * a text. docs/reference/security.md has the rules. Pure; any thread. */
#ifndef HOLDFAST_BASE_SECRET_H
#define HOLDFAST_BASE_SECRET_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define SECRET_MASK "********"

enum {
    SECRET_NAME_BYTES_MAX = 100,
    /* A shorter line of a secret is not struck out: the gaps in known words would give it away. */
    SECRET_STRUCK_BYTES_MIN = 4,
    SECRET_PIECE_BYTES_MAX = 64,
    /* A longer secret is searched for only as it is, which bounds the work. */
    SECRET_ESCAPED_BYTES_MAX = 1024,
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

/* Call `take` for each piece of `secret`, which may hold any bytes. Texts are searched for pieces.
 * A piece is a line without blanks at its ends, because programs quote single lines of a key. A
 * longer line gives several pieces of SECRET_PIECE_BYTES_MAX. So where a text was cut, all of a
 * secret is found but for fewer bytes than that. The usual escaped forms of a line give pieces,
 * too. A piece is valid only during `take`. */
void secret_pieces(const char *secret, size_t len,
                   void (*take)(const char *piece, size_t len, void *data), void *data);

/* A text from which several secrets are struck out. They may overlap, so all are marked first. */
struct secret_marks {
    const char *text;
    size_t len;
    bool *marked;    /* `len` of them, all false at first. */
    bool any_length; /* Also mark pieces below SECRET_STRUCK_BYTES_MIN. */
};

/* Mark each occurrence of each piece of `secret`. */
void secret_mark(struct secret_marks *m, const char *secret, size_t len);
/* Append the bytes from `from` to before `to`, with the mask in place of each marked stretch,
 * however long that is. A stretch that has begun before `from` gives nothing. Appends no NUL. */
void secret_strike_marked(const struct secret_marks *m, size_t from, size_t to, struct bytes *out);

#endif
