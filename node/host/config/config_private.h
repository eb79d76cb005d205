/* Shared by config_keys.c, which knows the keys and reads their values, and config.c, which reads
 * the file and judges the whole. */
#ifndef HOLDFAST_NODE_HOST_CONFIG_CONFIG_PRIVATE_H
#define HOLDFAST_NODE_HOST_CONFIG_CONFIG_PRIVATE_H

#include <stdio.h>

#include "node/host/config/config.h"

enum { CONFIG_KEYS_MAX = 40 };

/* State of reading one file. */
struct loading {
    struct config *config;
    const char *path;
    FILE *file;
    FILE *errors;
    char *text; /* Buffer of getline() for the current line. */
    size_t text_size;
    unsigned line;
    bool unreadable;   /* The file is not text. This was reported, and the rest is not read. */
    bool in_peers;     /* The last key was `peers`, which indented lines may continue. */
    const char *given; /* The value as it stands in the file: see base/format/config_text.h. */
    unsigned error_count;
    unsigned seen[CONFIG_KEYS_MAX]; /* First line of `peers`, line of other keys; 0 if absent. */
};

/* Report an error in line `line`. If `line` is 0, the error is about the whole file. */
void config_complain(struct loading *l, unsigned line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Callback for inih; `user` is the struct loading. */
int config_on_key(void *user, const char *section, const char *name, const char *value);
/* Line in which a key was given; 0: it was not. */
unsigned config_line_of(const struct loading *l, const char *section, const char *name);
/* Report each required key that is missing. */
void config_check_required(struct loading *l);

/* Add the peer `text`: NAME=HOST:PORT with or without a role. Errors are reported for line `line`.
 * Modifies `text`. */
void config_add_peer(struct loading *l, unsigned line, char *text);
/* Times of the profile `name`; NULL: there is no such profile. */
const struct config_timing *config_profile(const char *name);

#endif
