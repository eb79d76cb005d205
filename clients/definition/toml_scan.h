/* The tokens of TOML: spaces, comments, strings, numbers. Private to the reader. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_TOML_SCAN_H
#define HOLDFAST_CLIENTS_DEFINITION_TOML_SCAN_H

#include "clients/definition/toml.h"

struct toml_scanner {
    const char *at; /* The position in a NUL-terminated copy of the text, without CRs. */
    unsigned line;
    struct arena *arena;
    struct toml_error *error;
};

/* Each function that returns false has filled `error`, except for toml_accept(). */
bool toml_scanner_init(struct toml_scanner *s, const char *text, size_t len, struct arena *a,
                       struct toml_error *error);
/* Record a syntax error at the current line. Returns false. */
bool toml_fail(struct toml_scanner *s, const char *cause, const char *remedy);

/* Consume `word` if it comes next, and return whether it did. */
bool toml_accept(struct toml_scanner *s, const char *word);
void toml_skip_spaces(struct toml_scanner *s);
void toml_skip_comment(struct toml_scanner *s);
void toml_skip_lines(struct toml_scanner *s);

bool toml_scan_key(struct toml_scanner *s, const char **ret);
bool toml_scan_scalar(struct toml_scanner *s, struct value *ret);

/* Get the length of the longest beginning of `text` that is a key without quotes. */
size_t toml_bare_key_length(const char *text);

#endif
