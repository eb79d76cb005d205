/* A list of what a validation has found. Pure. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_FINDINGS_H
#define HOLDFAST_NODE_CALLS_VALIDATE_FINDINGS_H

#include <stdio.h>

#include "node/status/warnings/attention.h"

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
    struct arena arena; /* Callers may allocate strings here. */
};

/* Add a copy of the finding `f` with the formatted text; past its severity's limit, count it. */
void findings_add(struct findings *l, struct validation_finding f, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
struct validation_finding make_not_checked_finding(const char *node, const char *object,
                                                   const char *subject);
/* Write the fields `findings`, worst first, and `omitted`. */
void findings_write(struct findings *l, struct sink *s);
/* Parse one validation finding, which may be malformed. The result borrows from `item`. */
struct validation_finding finding_read(const struct value *item);
/* Add the findings that findings_write() has written to `map`, which may be malformed. */
void findings_read(struct findings *l, const struct value *map);
/* Print a line for each finding, as "PREFIX: SEVERITY: TEXT FIX". */
void findings_print(const struct findings *l, const char *prefix, FILE *to);
void findings_release(struct findings *l);

#endif
