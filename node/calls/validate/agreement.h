/* Compares what must be equal on all nodes: some configuration keys, and the alert programs. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_AGREEMENT_H
#define HOLDFAST_NODE_CALLS_VALIDATE_AGREEMENT_H

#include "node/calls/validate/findings.h"

struct config;
struct validation;

/* One node's settings and alert programs. Both are NULL if it has not reported them. */
struct agreement {
    const char *settings; /* "\nKEY=VALUE" for each key. */
    const char *alerts;   /* "/NAME" for each program, and a last "/". */
};

/* Write this node's configuration values and alert programs as `settings` and `alerts`. Blocks. */
void write_settings_to_compare(const struct config *file, struct sink *s);
void read_settings_to_compare(struct agreement *to, const struct value *map, struct arena *a);
/* Add a finding for each node whose settings or alert programs differ from the others'. Pure. */
void compare_settings_of_all_nodes(struct validation *all);

#endif
