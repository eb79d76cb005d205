/* TOML as trees of base/value.h. Pure; any thread.
 *
 * The reader takes TOML 1.0 without what a definition has no use for: floats, dates, octal and
 * binary numbers, arrays of tables, and NUL in a string. It refuses these, and all that is not
 * TOML. A byte order mark at the beginning is skipped. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_TOML_H
#define HOLDFAST_CLIENTS_DEFINITION_TOML_H

#include "base/bytes.h"
#include "base/value.h"

enum { TOML_DEPTH_MAX = 16 };

struct toml_node;

struct toml {
    struct value root;            /* A map; keys are in the order of the text. */
    const struct toml_node *keys; /* The list of all parsed keys, with their line numbers. */
};

/* The first error in a text. It quotes no value, which may be a secret. */
struct toml_error {
    unsigned line; /* The error's line number, counted from 1. */
    const char *cause, *remedy;
};

/* Parse the `len` bytes of `text` as TOML; results are allocated in the arena. Returns false and
 * fills `error` if the text is invalid. */
bool toml_read(const char *text, size_t len, struct arena *a, struct toml *ret,
               struct toml_error *error);
/* Get the line on which a key first appears. `key` must be the string pointer from the parsed tree;
 * any other pointer gives 0. */
unsigned toml_line_of_key(const struct toml *t, const char *key);

/* Append the map `root` as a document. The tree has only maps with texts as keys, arrays, texts,
 * integers and booleans. */
void toml_write(const struct value *root, struct bytes *out);
/* Append one TOML value, on a single line, as written after the "=". */
void toml_write_value(const struct value *v, struct bytes *out);

#endif
