/* Fetches the metadata of the types, such as OCF agents, that the steps of a dry run create and
 * that the state does not describe yet. resource.create does the same for itself. Loop thread. A
 * zeroed struct has none. */
#ifndef HOLDFAST_NODE_CALLS_WHATIF_TYPES_H
#define HOLDFAST_NODE_CALLS_WHATIF_TYPES_H

#include "base/value.h"
#include "node/calls/type_search.h"

enum { STEP_TYPES_MAX = 32 }; /* Further members are simulated as their family. */

struct step_types {
    /* The caller sets these. `steps` is an array as it came, and is borrowed. */
    struct api *api;
    const struct value *steps;
    uint64_t until_ms; /* By clock_boot_ms(): no search lasts longer. */
    void (*done)(void *data);
    void *data;

    struct {
        const char *asked;
        struct type_found found;
    } of[STEP_TYPES_MAX];
    unsigned count;
    struct arena arena; /* The caller releases it. */
};

/* Search, and call `done` exactly once; at once if there is nothing to search. */
void step_types_search(struct step_types *t);
/* Get what was found for `step`; NULL: nothing was searched. */
const struct type_found *step_types_found(const struct step_types *t, const struct value *step);

#endif
