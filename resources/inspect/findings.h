/* Collects the findings about one resource, and writes the most telling ones. Pure. */
#ifndef HOLDFAST_RESOURCES_INSPECT_FINDINGS_H
#define HOLDFAST_RESOURCES_INSPECT_FINDINGS_H

#include "base/value.h"

enum finding_kind { FINDING_UNFIT, FINDING_DIFFERS, FINDING_KIND_COUNT };

struct finding {
    enum finding_kind kind;
    const char *path; /* The path that an operator would accept; "" if there is none. */
    const char *text;
    const char *remedy; /* As in survey.h. */
    const char *topic;
    struct finding *next;
};

/* A zeroed struct with an arena is an empty list. */
struct findings {
    struct arena *a;
    const char *topic;     /* Of the findings that are added next, as in survey.h; NULL: "files". */
    struct finding *first; /* In the order of their addition. */
};

/* Add a finding without a remedy, unless the list has its text already, and return it. `path` must
 * live as long as the arena. */
[[gnu::format(printf, 4, 5)]] struct finding *findings_note(struct findings *all,
                                                            enum finding_kind kind,
                                                            const char *path, const char *format,
                                                            ...);
/* Write the array of survey.h. */
void findings_write_answer(const struct findings *all, struct sink *out);

#endif
