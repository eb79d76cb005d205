/* Compares what must be equal on all nodes: some keys of their files, and their alert programs. */
#ifndef HOLDFAST_NODE_VALIDATE_AGREEMENT_H
#define HOLDFAST_NODE_VALIDATE_AGREEMENT_H

#include "node/validate/findings.h"

struct config;
struct validation;

/* One node's values. Both are NULL if it has not reported them, as with an older release. */
struct agreement {
    const char *settings; /* "\nKEY=VALUE" for each key. */
    const char *alerts;   /* "/NAME" for each program, and a last "/". */
};

/* Write the pairs `settings` and `alerts` for this machine. Blocks. */
void agreement_write(const struct config *file, struct sink *s);
/* Copy those pairs of `map` into `a`, if it has them. */
void agreement_read(struct agreement *to, const struct value *map, struct arena *a);
/* Add a finding for each node that differs from the others. Pure. */
void agreement_compare(struct validation *all);

#endif
