/* A list of what a validation has found. Pure. */
#ifndef HOLDFAST_NODE_VALIDATE_FINDINGS_H
#define HOLDFAST_NODE_VALIDATE_FINDINGS_H

#include <stdio.h>

#include "node/explain/attention.h"

/* The fields of a Finding in api/reference.txt. Only `node` may be NULL. */
struct validation_finding {
    const char *reason;
    enum severity severity;
    const char *node, *object, *subject, *text, *fix;
};

enum { FINDINGS_PER_SEVERITY_MAX = 500 };

/* A zeroed struct is an empty list. */
struct findings {
    struct listed_finding *first;
    unsigned counts[SEVERITY_NOTICE + 1];
    uint64_t omitted;
    struct arena arena; /* Callers may use it for texts. */
};

/* Add a copy of `f` with the formatted text. Beyond the limit of its severity, only count it. */
void findings_add(struct findings *l, struct validation_finding f, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Get the finding for a check that has no result. */
struct validation_finding finding_not_checked(const char *node, const char *object,
                                              const char *subject);
/* Write the pairs `findings`, worst first, and `omitted`. */
void findings_write(struct findings *l, struct sink *s);
/* Read one item of `findings`, which may be malformed. The result borrows from it. */
struct validation_finding finding_read(const struct value *item);
/* Add what findings_write() has written to `map`, which may be malformed. */
void findings_read(struct findings *l, const struct value *map);
/* Print a line for each finding, as "PREFIX: SEVERITY: TEXT FIX". */
void findings_print(const struct findings *l, const char *prefix, FILE *to);
void findings_release(struct findings *l);

#endif
